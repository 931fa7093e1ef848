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

namespace {

/// Removes ended tasks from the back of *open*, up to the first task that has
/// not ended. So a check usually reads one row, however many tasks a client
/// waits for.
void drop_ended(const table_view& view, std::vector<task_id>& open) {
  for (; !open.empty(); open.pop_back())
    if (auto row = get_task(view, open.back());
        !row || !has_ended(row->state()))
      return;
}

} // namespace

task_tracker_state::~task_tracker_state() {
  refuse_waits();
  answer_changes(caf::actor_clock::time_point::max());
  for (auto& x : changes.requests)
    x.promise.deliver(refusal(ec::deadline_exceeded,
                              "the leader of " + options.group + " changes"));
}

caf::result<proto::Reply> task_tracker_state::get(proto::GetRequest& x) {
  if (x.wait_ms() == 0 || !lead.ready
      || waits_for_ends.size() >= options.max_waits)
    return get_reply(*store, x, live_amendment(), options.history.keep);
  auto open = parse_ids(x.ids());
  auto can_wait = open && store->read([&](const table_view& view, uint64_t) {
    drop_ended(view, open.value());
  });
  if (!can_wait || open.value().empty())
    return get_reply(*store, x, live_amendment(), options.history.keep);
  // The request has passed its read barrier, so a later reply is at least as up
  // to date.
  auto promise = self->make_response_promise<proto::Reply>();
  self->delayed_send(
    self, std::min(std::chrono::milliseconds{x.wait_ms()}, longest_get_wait),
    atom::overdue::value, ++last_wait);
  waits_for_ends.emplace(
    last_wait, end_wait{std::move(x), std::move(open.value()), promise});
  return promise;
}

void task_tracker_state::schedule_wait_review() {
  if (!waits_for_ends.empty() && !std::exchange(reviews_waits, true))
    self->send(self, atom::review::value);
}

void task_tracker_state::review_waits() {
  reviews_waits = false;
  if (waits_for_ends.empty())
    return;
  std::vector<uint64_t> over;
  // If the tables cannot be read, the replies report that when the waits time
  // out.
  static_cast<void>(store->read([&](const table_view& view, uint64_t) {
    for (auto& [number, x] : waits_for_ends) {
      drop_ended(view, x.open);
      if (x.open.empty())
        over.push_back(number);
    }
  }));
  for (auto number : over)
    answer_wait(number);
}

void task_tracker_state::answer_wait(uint64_t number) {
  if (auto x = waits_for_ends.extract(number))
    x.mapped().promise.deliver(get_reply(
      *store, x.mapped().request, live_amendment(), options.history.keep));
}

void task_tracker_state::refuse_waits() {
  for (auto& [number, x] : std::exchange(waits_for_ends, {}))
    x.promise.deliver(
      refusal(ec::not_leader, "the leader of " + options.group + " changes"));
}

} // namespace coppice
