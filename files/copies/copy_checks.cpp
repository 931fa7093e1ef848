// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/copies/copy_checks.hpp"

#include <thread>
#include <utility>

namespace coppice {

namespace {

/// A shorter walk costs little beside the start of a command.
constexpr auto min_slow_walk = std::chrono::milliseconds{2};

/// After a slow walk, the next one waits this many times as long, and so serves
/// more attempts.
constexpr int walk_delay_factor = 4;

/// A slow walk is recent for this many times as long as it took.
constexpr int recent_walk_factor = 10;

} // namespace

std::string copy_checks::walk(const std::string& copy, const walker& f) {
  std::unique_lock guard{lock_};
  std::erase_if(by_copy_, [now = clock::now()](auto& x) {
    return x.second.use_count() == 1
           && now >= x.second->ended_at + recent_walk_factor * x.second->cost;
  });
  auto x = by_copy_.try_emplace(copy, std::make_shared<walks>()).first->second;
  auto wanted = x->begun + 1;
  has_ended_.wait(guard, [&] { return x->ended >= wanted || !x->is_busy; });
  if (x->ended >= wanted)
    return x->result;
  x->is_busy = true;
  auto due = x->ended_at + walk_delay_factor * x->cost;
  guard.unlock();
  std::this_thread::sleep_until(due);
  guard.lock();
  ++x->begun;
  guard.unlock();
  auto began = clock::now();
  auto out = f();
  auto now = clock::now();
  guard.lock();
  *x = {
    x->begun, x->begun,
    false,    out,
    now,      now - began < min_slow_walk ? clock::duration{0} : now - began};
  has_ended_.notify_all();
  return out;
}

std::string copy_checks::recent(const std::string& copy) {
  const std::lock_guard guard{lock_};
  auto i = by_copy_.find(copy);
  if (i == by_copy_.end())
    return {};
  auto& x = *i->second;
  return clock::now() < x.ended_at + recent_walk_factor * x.cost ? x.result
                                                                 : "";
}

} // namespace coppice
