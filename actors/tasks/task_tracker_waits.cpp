// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the TASK_TRACKER that holds requests until tasks have ended.

#include "actors/replies.hpp"
#include "actors/tasks/task_reads.hpp"
#include "actors/tasks/task_tracker.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/task/task_state.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

task_tracker_state::~task_tracker_state() {
  refuse_waits();
  answer_changes(caf::actor_clock::time_point::max());
  for (auto& [place, x] : changes.proposed)
    changes.requests.push_back(x);
  for (auto& x : changes.requests)
    x.promise.deliver(refusal(ec::deadline_exceeded,
                              "the leader of " + options.group + " changes"));
}

caf::result<proto::Reply> task_tracker_state::get(proto::GetRequest& x) {
  if (x.wait_ms() == 0 || !lead.ready
      || waits_for_ends.size() >= options.max_waits)
    return get_reply(*store, x, live_amendment(), &history.limits());
  auto open = parse_ids(x.ids());
  auto can_wait = open && store->read([&](const table_view& view, uint64_t) {
    end_waits<end_wait>::drop_ended(view, open.value());
  });
  if (!can_wait || open.value().empty())
    return get_reply(*store, x, live_amendment(), &history.limits());
  // The request has passed its read barrier, so a later reply is at least as up
  // to date.
  auto promise = self->make_response_promise<proto::Reply>();
  auto timeout
    = std::min(std::chrono::milliseconds{x.wait_ms()}, longest_get_wait);
  self->delayed_send(
    self, timeout, atom::overdue::value,
    waits_for_ends.add(std::move(open.value()), {std::move(x), promise}));
  return promise;
}

void task_tracker_state::schedule_wait_review() {
  if (waits_for_ends.request_review())
    self->send(self, atom::review::value);
}

void task_tracker_state::review_waits() {
  if (!waits_for_ends.begin_review())
    return;
  auto complete = store->read([&](const table_view& view, uint64_t) {
    return waits_for_ends.find_complete(view);
  });
  // If the tables cannot be read, the replies report that when the waits time
  // out.
  if (complete)
    for (auto number : complete.value())
      answer_wait(number);
}

void task_tracker_state::answer_wait(uint64_t number) {
  if (auto x = waits_for_ends.take(number))
    x->promise.deliver(
      get_reply(*store, x->request, live_amendment(), &history.limits()));
}

void task_tracker_state::refuse_waits() {
  for (auto& x : waits_for_ends.take_all())
    x.promise.deliver(
      refusal(ec::not_leader, "the leader of " + options.group + " changes"));
}

} // namespace coppice
