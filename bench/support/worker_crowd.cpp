// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "bench/support/worker_crowd.hpp"

#include "actors/worker/executor_options.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/worker/manager_session.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <mutex>
#include <optional>
#include <utility>
#include <variant>

namespace coppice::bench {

namespace {

using namespace std::chrono_literals;

using session_actor
  = worker_actor::extend<caf::reacts_to<atom::slots>,
                         caf::reacts_to<caf::flush_atom>,
                         caf::reacts_to<atom::tick, uint64_t>,
                         caf::reacts_to<caf::connect_atom, uint64_t>>;

/// What the sessions of one worker share.
struct simulated_worker {
  crowd* nodes = nullptr;
  std::shared_ptr<worker_crowd::counters> done;
  std::mutex mutex;
  std::vector<caf::actor_addr> sessions;
};

/// The part of an EXECUTOR that a manager can see.
struct session_state {
  explicit session_state(session_actor::pointer selfptr) : self(selfptr) {}

  void handle(auto f) {
    step.now = self->clock().now();
    step.boot_time = step.now.time_since_epoch();
    step.wall_ms = wall_clock_ms();
    f();
    for (size_t i = 0; i < step.actions.size(); ++i) {
      auto action = std::move(step.actions[i]);
      std::visit([this](auto& x) { this->perform(x); }, action);
    }
    step.actions.clear();
    if (is_dozing && !session->is_quiet())
      schedule_tick();
  }

  /// Ticks more slowly than an EXECUTOR, or this process would need more than
  /// a core for its timers. The manager gets the same messages.
  void schedule_tick() {
    is_dozing = session->is_quiet();
    self->delayed_send(self, is_dozing ? 10s : 1s, atom::tick::value, ++ticks);
  }

  template <class... Answer>
  void ask(const auto& to, auto on_answer, auto&&... xs) {
    auto if_current = [this, connection = session->connection()](auto f) {
      if (connection == session->connection())
        handle(f);
    };
    self
      ->request(to, caf::duration{executor_options{}.answer_timeout},
                std::forward<decltype(xs)>(xs)...)
      .then([=](Answer&... ys) { if_current([&] { on_answer(ys...); }); },
            [this, if_current](const caf::error&) {
              if_current([&] { session->on_failure(step, "no answer"); });
            });
  }

  void perform(worker_actions::schedule_search& x) {
    self->delayed_send(self, x.delay, caf::connect_atom::value,
                       session->connection());
  }

  void perform(worker_actions::send_hello& x) {
    auto on_welcome
      = [this, sent = step.boot_time](proto::Welcome& welcome,
                                      job_scheduler_actor& found_scheduler,
                                      task_tracker_actor& found_tracker) {
          scheduler = std::move(found_scheduler);
          tracker = std::move(found_tracker);
          session->on_welcome(step, welcome, sent);
        };
    directory = worker->nodes->manager();
    self->monitor(directory);
    ask<proto::Welcome, job_scheduler_actor, task_tracker_actor>(
      directory, on_welcome, std::move(x.request),
      caf::actor_cast<worker_actor>(self));
  }

  void perform(worker_actions::accept_manager&) {
    self->monitor(scheduler);
    self->monitor(tracker);
    is_counted = true;
    ++worker->done->connected;
  }

  void perform(worker_actions::disconnect&) {
    worker->done->connected -= std::exchange(is_counted, false) ? 1 : 0;
    directory = nullptr;
    scheduler = nullptr;
    tracker = nullptr;
  }

  void perform(worker_actions::send_report& x) {
    ++worker->done->sent;
    auto on_ack
      = [this, number = x.request.number(), sent = step.boot_time](
          proto::ReportAck& ack) { session->on_ack(step, number, ack, sent); };
    ask<proto::ReportAck>(tracker, on_ack, std::move(x.request));
  }

  void perform(worker_actions::send_pull& x) {
    ++worker->done->sent;
    self->send(scheduler, std::move(x.message),
               caf::actor_cast<worker_actor>(self));
  }

  void perform(worker_actions::start_run& x) {
    ++worker->done->started;
    runner->on_run_event(step, {x.key, run_started{step.wall_ms}});
  }

  void perform(worker_actions::stop_run& x) {
    ++worker->done->stopped;
    runner->on_run_event(step, {x.key, run_ended{}});
  }

  void perform(worker_actions::announce_slots&) {
    const std::lock_guard guard{worker->mutex};
    for (auto& x : worker->sessions)
      if (auto other = caf::actor_cast<session_actor>(x))
        self->send(other, atom::slots::value);
  }

  void perform(worker_actions::schedule_flush& x) {
    if (!std::exchange(is_flush_scheduled, true))
      self->delayed_send(self, x.delay, caf::flush_atom::value);
  }

  /// The other actions concern the worker's processes and disk.
  void perform(auto&) {}

  static constexpr const char* name = "session";

  session_actor::pointer self;
  std::shared_ptr<simulated_worker> worker;
  std::optional<attempt_runner> runner;
  std::optional<manager_session> session;
  worker_step step;
  directory_actor directory;
  job_scheduler_actor scheduler;
  task_tracker_actor tracker;
  /// Number of the last scheduled tick; earlier ones are ignored.
  uint64_t ticks = 0;
  bool is_dozing = false;
  bool is_flush_scheduled = false;
  bool is_counted = false;
};

session_actor::behavior_type
simulated_session(session_actor::stateful_pointer<session_state> self,
                  std::shared_ptr<simulated_worker> worker,
                  const executor_options& options) {
  auto* st = &self->state;
  st->worker = std::move(worker);
  options.pool->join();
  st->session.emplace(session_options_of(options),
                      st->runner.emplace(runner_options_of(options)));
  self->set_down_handler([st](const caf::down_msg& x) {
    if (x.source == st->directory || x.source == st->tracker)
      st->handle([&] { st->session->on_failure(st->step, "lost"); });
  });
  st->handle([st] { st->session->start(st->step, {}); });
  st->schedule_tick();
  return {
    [st](const proto::Assignments& x) {
      st->handle([&] { st->session->on_assignments(st->step, x); });
    },
    [st](const proto::StopAttempts& x) {
      st->handle([&] { st->runner->on_stop_orders(st->step, x); });
    },
    [](const proto::LogRequest&) { return proto::Reply{}; },
    [st](atom::slots) { st->handle([&] { st->runner->on_slots(st->step); }); },
    [st](caf::flush_atom) {
      st->is_flush_scheduled = false;
      st->handle([&] { st->session->on_flush(st->step); });
    },
    [st](atom::tick, uint64_t number) {
      if (number != st->ticks)
        return;
      st->handle([&] { st->session->on_tick(st->step); });
      st->schedule_tick();
    },
    [st](caf::connect_atom, uint64_t connection) {
      if (connection == st->session->connection())
        st->handle([&] { st->session->on_manager_found(st->step); });
    },
  };
}

} // namespace

worker_crowd::~worker_crowd() {
  for (auto& x : sessions_)
    caf::anon_send_exit(x, caf::exit_reason::kill);
}

void worker_crowd::add(size_t number, uint32_t slots,
                       const std::string& label) {
  auto worker = std::make_shared<simulated_worker>();
  worker->nodes = &nodes_;
  worker->done = done_;
  executor_options options;
  options.node = crowd::name_of(number);
  options.cluster = "coppice";
  options.incarnation = 1;
  options.slots = slots;
  options.labels = {label};
  options.pool = std::make_shared<slot_pool>(slots);
  const std::lock_guard guard{worker->mutex};
  for (options.shard = 0; options.shard < shards_; ++options.shard) {
    sessions_.push_back(caf::actor_cast<caf::actor>(
      nodes_.system().spawn(simulated_session, worker, options)));
    worker->sessions.push_back(sessions_.back().address());
  }
}

} // namespace coppice::bench
