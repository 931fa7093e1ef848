// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the EXECUTOR that talks to its manager.

#include "actors/worker/executor.hpp"
#include "runtime/group_name.hpp"

#include <caf/error.hpp>

#include <utility>

namespace coppice {

template <class... Answer, class Receiver, class F, class... Request>
void executor_state::ask(const Receiver& to, std::chrono::milliseconds timeout,
                         const char* failure, F on_answer, Request&&... xs) {
  auto if_current = [this, connection = session->connection()](auto f) {
    if (connection == session->connection())
      handle(f);
  };
  self->request(to, caf::duration{timeout}, std::forward<Request>(xs)...)
    .then([if_current,
           on_answer](Answer&... ys) { if_current([&] { on_answer(ys...); }); },
          [this, if_current, failure](caf::error& err) {
            if_current([&] {
              session->on_failure(
                step, failure + (": " + self->system().render(err)));
            });
          });
}

// -- connecting ---------------------------------------------------------------

void executor_state::perform(worker_actions::schedule_search& x) {
  if (x.delay.count() > 0)
    self->delayed_send(self, x.delay, caf::connect_atom::value,
                       session->connection());
  else
    self->send(self, caf::connect_atom::value, session->connection());
}

void executor_state::on_connect(uint64_t connection) {
  if (connection != session->connection())
    return;
  if (!options.is_registered())
    return step.add(worker_actions::schedule_search{registration_pause});
  auto on_found = [this](directory_actor& x) {
    manager.directory = std::move(x);
    self->monitor(manager.directory);
    session->on_manager_found(step);
  };
  ask<directory_actor>(options.finder, find_timeout,
                       "no manager can be reached", on_found,
                       caf::connect_atom::value, shard_group(options.shard));
}

void executor_state::perform(worker_actions::send_hello& x) {
  x.request.set_cluster_id(*options.cluster_id);
  auto on_welcome = [this, sent = step.boot_time](
                      proto::Welcome& welcome, job_scheduler_actor& scheduler,
                      task_tracker_actor& tracker) {
    if (!welcome.has_error() && (!scheduler || !tracker))
      return session->on_failure(step, "the manager's answer was incomplete");
    manager.scheduler = std::move(scheduler);
    manager.tracker = std::move(tracker);
    session->on_welcome(step, welcome, sent);
  };
  ask<proto::Welcome, job_scheduler_actor, task_tracker_actor>(
    manager.directory, options.answer_timeout, "the manager did not answer",
    on_welcome, std::move(x.request), caf::actor_cast<worker_actor>(self));
}

void executor_state::perform(worker_actions::accept_manager&) {
  self->monitor(manager.scheduler);
  self->monitor(manager.tracker);
}

void executor_state::on_down(const caf::down_msg& x) {
  if (x.source == manager.directory || x.source == manager.scheduler
      || x.source == manager.tracker)
    session->on_failure(step, "the connection was lost");
}

void executor_state::perform(worker_actions::disconnect&) {
  if (manager.directory)
    self->demonitor(manager.directory.address());
  if (manager.scheduler)
    self->demonitor(manager.scheduler.address());
  if (manager.tracker)
    self->demonitor(manager.tracker.address());
  manager = {};
}

// -- while connected ----------------------------------------------------------

void executor_state::perform(worker_actions::send_report& x) {
  auto on_ack
    = [this, number = x.request.number(), sent = step.boot_time](
        proto::ReportAck& ack) { session->on_ack(step, number, ack, sent); };
  ask<proto::ReportAck>(manager.tracker, options.answer_timeout,
                        "a report was not answered", on_ack,
                        std::move(x.request));
}

void executor_state::perform(worker_actions::send_pull& x) {
  self->send(manager.scheduler, std::move(x.message),
             caf::actor_cast<worker_actor>(self));
}

void executor_state::perform(worker_actions::load_chunk& x) {
  auto on_chunk = [this, key = to_attempt_key(x.request.ref())](
                    proto::CheckpointChunk& chunk) {
    runner->on_chunk_loaded(step, key, chunk);
  };
  ask<proto::CheckpointChunk>(manager.tracker, options.chunk_timeout,
                              "a checkpoint was not sent", on_chunk,
                              std::move(x.request));
}

void executor_state::perform(worker_actions::save_chunk& x) {
  auto on_saved = [this, key = x.key](proto::CheckpointOutcome& outcome) {
    session->on_chunk_saved(step, key, outcome);
  };
  ask<proto::CheckpointOutcome>(manager.tracker, options.chunk_timeout,
                                "a checkpoint was not stored", on_saved,
                                std::move(x.request));
}

} // namespace coppice
