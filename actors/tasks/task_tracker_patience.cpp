// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the TASK_TRACKER that waits for the commands of silent nodes.

#include "actors/tasks/task_tracker.hpp"
#include "runtime/health/patience.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/task/task_state.hpp"
#include "storage/query/task_query.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

using std::chrono::milliseconds;

void task_tracker_state::review_silences() {
  auto now = self->clock().now();
  if (now < next_silence_review || asks_for_room)
    return;
  next_silence_review
    = now + std::min<milliseconds>(options.lease / 10, std::chrono::seconds{1});
  auto before = std::exchange(awaited, {});
  std::vector<attempt_key> over;
  // Attempts that are given up if another worker has the capacity for them.
  std::vector<attempt_key> ripe;
  for (auto& key : book.silent()) {
    auto known = before.find(key);
    auto work = known != before.end() ? std::optional{known->second.work}
                                      : read_stake(key);
    if (!work)
      continue;
    auto& x = awaited[key] = weigh(key, *work);
    if (x.at_most.count() <= 0)
      over.push_back(key);
    else if (x.with_room.count() <= 0)
      ripe.push_back(key);
  }
  lose_patience(over);
  ask_for_room(std::move(ripe));
}

std::optional<stake> task_tracker_state::read_stake(const attempt_key& key) {
  auto read = store->read([&](const table_view& view, uint64_t) {
    return get_stake(view, key, wall_clock_ms() - state_now());
  });
  if (!read)
    log::error("{} cannot read the attempts of a silent node: {}",
               options.group, to_string(read.error()));
  return read ? read.value() : std::nullopt;
}

task_tracker_state::awaited_command
task_tracker_state::weigh(const attempt_key& key, const stake& work) const {
  auto& held = *book.find(key);
  auto& who = held.worker;
  const observed_silence seen{who.incarnation,
                              book.silence_of(key).value(),
                              held.adopted && !sessions.contains(who.node),
                              wall_clock_ms(),
                              cluster.time_at(self->clock().now()),
                              work.ends_with_node,
                              cluster.has_list()};
  const patience_limits limits{options.lease, options.patience,
                               options.down_after};
  auto counted = effective_silence(seen, cluster.find(who.node), limits);
  auto silent = std::max(seen.unheard, counted.length);
  auto work_at_risk = milliseconds{state_now() - work.since_ms} - silent;
  auto left = [&](bool gains) {
    return patience_for(work_at_risk, counted.node, gains, limits)
           - counted.length;
  };
  return {work, silent, left(work.has_try || cluster.is_in_fleet(who.node)),
          left(false)};
}

void task_tracker_state::ask_for_room(std::vector<attempt_key> ripe) {
  forget_placed();
  if (ripe.empty() || !scheduler)
    return;
  // Free capacity is scarce, so give it first to the attempts that would lose
  // the least work.
  std::ranges::sort(ripe, std::ranges::greater{}, [this](auto& key) {
    return awaited.at(key).work.since_ms;
  });
  room_question query;
  for (auto& [key, task_class] : displaced)
    query.classes.push_back(task_class);
  for (auto& key : ripe)
    query.classes.push_back(awaited.at(key).work.task_class);
  for (auto& [key, x] : awaited)
    query.silent.insert(book.find(key)->worker.node);
  asks_for_room = true;
  // No deadline: the JOB_SCHEDULER is in this process, and the request fails if
  // it ends.
  self->request(scheduler, caf::infinite, std::move(query))
    .then(
      [this, ripe](const room_answer& x) {
        asks_for_room = false;
        std::vector<attempt_key> over;
        for (size_t i = 0; i < ripe.size(); ++i)
          if (x.fits.at(x.fits.size() - ripe.size() + i))
            over.push_back(ripe[i]);
        lose_patience(over);
      },
      [this](const caf::error&) { asks_for_room = false; });
}

void task_tracker_state::forget_placed() {
  if (displaced.empty())
    return;
  auto read = store->read([this](const table_view& view, uint64_t) {
    std::erase_if(displaced, [&](auto& x) {
      auto row = get_task(view, x.first.task);
      return !row || row->attempt() != x.first.attempt || row->paused()
             || has_ended(row->state());
    });
  });
  if (!read)
    displaced.clear();
}

void task_tracker_state::lose_patience(const std::vector<attempt_key>& keys) {
  std::vector<lease_book::expiry> ended;
  for (auto& key : keys) {
    if (!book.silence_of(key))
      continue; // Its node has just come back.
    auto& x = awaited.at(key);
    auto is_long = x.silent >= std::chrono::seconds{1};
    book.lose_patience(
      key,
      is_long ? std::chrono::floor<std::chrono::seconds>(x.silent) : x.silent);
    displaced[key] = x.work.task_class;
    ended.push_back({key, book.find(key)->worker, proto::LEASE_EXPIRED, true});
  }
  expire(ended);
}

std::optional<std::string>
task_tracker_state::explain_wait(const attempt_key& key) const {
  auto i = awaited.find(key);
  if (i == awaited.end() || !book.silence_of(key))
    return std::nullopt;
  auto& x = i->second;
  return explain_patience(book.find(key)->worker.node, x.silent, x.with_room,
                          x.at_most);
}

} // namespace coppice
