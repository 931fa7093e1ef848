// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the TRIGGER_SCHEDULER for triggers that a node starts by itself.

#include "actors/triggers/trigger_scheduler.hpp"
#include "planning/runs/run_ends.hpp"
#include "planning/triggers/schedule_edits.hpp"
#include "runtime/flow/flow_start.hpp"
#include "runtime/os/log.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/trigger/firing.hpp"
#include "storage/rows/definition_tables.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace coppice {

namespace {

/// Time without an answer after which a node considers itself cut off.
constexpr auto claim_patience = std::chrono::seconds{2};

/// Maximum number of runs of a trigger that are checked.
constexpr uint32_t recent_runs = 100;

/// Maximum number of firings reported at a time.
constexpr size_t max_told = 100;

} // namespace

caf::result<proto::Reply>
trigger_scheduler_state::on_mirror(const proto::FollowReply& x) {
  proto::Command command;
  auto& copy = *command.mutable_definition();
  auto may_change = store->read([&](const table_view& view, uint64_t) {
    copy = mirror_command(view, x);
    add_schedule_edits(view, planner, options.clock(), copy, x);
    // A node that was away starts nothing until it has the changes.
    return !options.place().is_ready
           || has_handled(view, event_handover{view, copy});
  });
  if (!may_change)
    return refusal(may_change.error());
  if (!may_change.value())
    return refusal(ec::not_leader,
                   "earlier events have yet to start; try again");
  auto answer = [this] {
    proto::Reply reply;
    auto& out = *reply.mutable_mirror();
    planner.troubles().add_waits(out);
    auto known = store->read([&](const table_view& view, uint64_t) {
      out.set_followed_event(get_count(view, definition_count::followed_event));
      auto all = get_firings(view, "");
      all.resize(std::min(all.size(), max_told));
      for (auto& firing : all)
        *out.add_firings() = std::move(firing);
    });
    return known ? reply : refusal(known.error());
  };
  if (copy.ByteSizeLong() == 0)
    return answer();
  auto promise = self->make_response_promise<proto::Reply>();
  auto asked = copy;
  ++mirroring;
  self->request(replicator, caf::infinite, std::move(command))
    .then(
      [this, asked, answer, promise](const proto::Outcome& outcome) mutable {
        --mirroring;
        auto& why = outcome.has_error() ? outcome.error()
                                        : outcome.definition().error();
        if (why.code() != 0) {
          promise.deliver(refusal(to_error(why)));
          return;
        }
        on_changed(asked);
        promise.deliver(answer());
        on_review();
      },
      [this, promise](const caf::error& why) mutable {
        --mirroring;
        promise.deliver(refusal(to_error(unknown_outcome(why))));
      });
  return promise;
}

void trigger_scheduler_state::claim(std::vector<due_run> runs) {
  if (runs.empty())
    return;
  auto node = options.place().node;
  proto::Request request;
  request.mutable_follow()->set_node(node);
  for (auto& x : runs)
    *request.mutable_follow()->add_firings()
      = to_firing(x, node, proto::LEASED);
  auto asked = std::make_shared<std::vector<due_run>>(std::move(runs));
  // Other triggers can start in the meantime.
  self->request(options.cluster, claim_patience, std::move(request))
    .then(
      [this, asked](const proto::Reply& x) {
        if (!x.has_error())
          return claimed(*asked, x.follow());
        // The cluster was reached and refused, so it is asked again.
        for (auto& run : *asked)
          planner.settled(run, {run_fate::refused, x.error().message()}, now());
      },
      [this, asked](const caf::error&) { claimed(*asked, {}); });
}

void trigger_scheduler_state::claimed(const std::vector<due_run>& runs,
                                      const proto::FollowReply& said) {
  std::vector<due_run> ready;
  std::vector<due_run> late;
  auto services = options.place().services;
  auto contains = [](auto& places, uint32_t i) {
    return std::find(places.begin(), places.end(), i) != places.end();
  };
  for (uint32_t i = 0; i < runs.size(); ++i) {
    if (contains(said.doubtful(), i)) {
      planner.settled(
        runs[i],
        {run_fate::refused,
         "a disconnected node may have started it; 'coppice events' names it"},
        now());
      continue;
    }
    auto is_ours = !contains(said.taken(), i);
    if (is_ours && is_still_here(runs[i].trigger, services)) {
      ready.push_back(runs[i]);
      continue;
    }
    planner.settled(runs[i], {}, now());
    if (is_ours)
      late.push_back(runs[i]);
  }
  withdraw(late);
  if (!ready.empty())
    submit(std::move(ready));
}

bool trigger_scheduler_state::is_still_here(
  const std::string& trigger, const std::set<std::string>& services) const {
  auto row = store->read([&](const table_view& view, uint64_t) {
    return get_trigger(view, trigger);
  });
  return row && row.value()
         && services.contains(service_of(trigger_in(*row.value())));
}

void trigger_scheduler_state::withdraw(const std::vector<due_run>& runs) {
  if (runs.empty())
    return;
  proto::Request request;
  auto node = options.place().node;
  request.mutable_follow()->set_node(node);
  for (auto& x : runs)
    *request.mutable_follow()->add_firings()
      = to_firing(x, node, proto::WAITING);
  self->request(options.cluster, caf::infinite, std::move(request))
    .then([](const proto::Reply&) { /* The next owner may start them. */ },
          [](const caf::error&) { /* It is cut off: nobody will. */ });
}

caf::result<proto::Reply>
trigger_scheduler_state::note_ends(const proto::EndedRequest& x) {
  proto::Command command;
  auto node = options.place().node;
  for (auto& run : x.runs()) {
    if (run.trigger().empty())
      continue;
    auto& out = *command.mutable_definition()->add_put_firings();
    out.set_trigger(run.trigger());
    out.set_node(node);
    out.set_key(run.key());
    out.set_due_ms(run.scheduled_ms());
    out.set_run(run.id());
    out.set_state(run.state());
    out.set_note(note_of_end(run));
  }
  proto::Reply done;
  done.mutable_ended();
  if (!command.has_definition())
    return done;
  auto promise = self->make_response_promise<proto::Reply>();
  self->request(replicator, caf::infinite, std::move(command))
    .then(
      [promise, done](const proto::Outcome& outcome) mutable {
        promise.deliver(outcome.has_error() ? refusal(to_error(outcome.error()))
                                            : done);
      },
      [promise](const caf::error& why) mutable {
        promise.deliver(refusal(to_error(unknown_outcome(why))));
      });
  return promise;
}

void trigger_scheduler_state::end_absent() {
  std::erase_if(ended,
                [this](auto& x) { return !planner.absent().contains(x); });
  for (auto& trigger : planner.absent()) {
    if (!ended.insert(trigger).second)
      continue;
    proto::Request request;
    auto& what = *request.mutable_list();
    what.set_product(product_of_flow(trigger));
    what.set_trigger(trigger);
    what.set_newest_first(true);
    what.set_limit(recent_runs);
    self->request(front, caf::infinite, std::move(request))
      .then(
        [this, trigger](const proto::Reply& runs) {
          proto::Request cancel;
          for (auto& run : runs.list().tasks())
            if (run.state() != proto::TASK_STATE_UNSPECIFIED
                && !has_ended(run.state()))
              cancel.mutable_cancel()->add_ids(run.id());
          if (runs.has_error())
            ended.erase(trigger); // The next review asks again.
          if (cancel.has_cancel())
            self->request(front, caf::infinite, std::move(cancel))
              .then(
                [](const proto::Reply&) { /* It ends in a moment. */ },
                [this, trigger](const caf::error&) { ended.erase(trigger); });
        },
        [this, trigger](const caf::error&) { ended.erase(trigger); });
  }
}

} // namespace coppice
