// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/check/scrubber.hpp"

#include "runtime/os/log.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// The delay after a step is this many times the step's duration.
constexpr auto delay_per_step_time = 200;

/// Pause between two transactions that add checksums.
constexpr auto conversion_delay = std::chrono::milliseconds{50};

void report_compaction(const lmdb_env& file, const result<bool>& done) {
  if (done && done.value())
    log::info("'{}' was compacted", file.dir().string());
  else if (!done && done.error().code != ec::corrupt_store)
    log::warn("'{}' cannot be compacted: {}", file.dir().string(),
              done.error().message);
}

} // namespace

scrubber::scrubber(std::chrono::milliseconds min_step_delay)
  : min_step_delay_(min_step_delay),
    thread_([this] { run(); }) {
  // nop
}

scrubber::~scrubber() {
  {
    std::unique_lock guard{lock_};
    is_stopping_ = true;
  }
  wake_.notify_all();
  thread_.join();
}

void scrubber::watch(const std::string& group,
                     std::weak_ptr<lmdb_log_store> log,
                     std::weak_ptr<tables> store) {
  std::unique_lock guard{lock_};
  groups_[group] = {std::move(log), std::move(store)};
}

void scrubber::check_all(uint64_t number) {
  std::unique_lock guard{lock_};
  if (std::exchange(asked_, number) != number)
    wake_.notify_all();
}

void scrubber::run() {
  using clock = std::chrono::steady_clock;
  clock::duration rest = min_step_delay_;
  uint64_t started_check = 0;
  std::unique_lock guard{lock_};
  for (;;) {
    wake_.wait_for(guard, rest,
                   [&] { return is_stopping_ || asked_ != started_check; });
    if (is_stopping_)
      return;
    auto groups = groups_;
    // A pass also fails while a replica is being replaced, so it is repeated.
    started_check = asked_;
    auto is_asked = started_check != 0 && started_check != checked_;
    guard.unlock();
    auto start = clock::now();
    if (is_asked && pass(groups))
      checked_ = started_check;
    else if (step(groups))
      rest = conversion_delay;
    else
      rest = std::max<clock::duration>(
        min_step_delay_, (clock::now() - start) * delay_per_step_time);
    guard.lock();
  }
}

bool scrubber::step(const group_map& groups) {
  auto converts = false;
  // Returns whether the file should be compacted.
  auto scrub = [&](lmdb_env& file) {
    auto more = file.add_checksums();
    converts = converts || (more && more.value());
    if (converts)
      return false;
    auto& at = positions_[file.dir()];
    auto rest = file.check({at, quick_check_bytes});
    at = rest ? std::move(rest.value()) : check_position{};
    return rest && file.damage().rows().empty() && file.is_sparse();
  };
  for (auto& [group, x] : groups) {
    if (auto log = x.log.lock(); log && scrub(log->environment()))
      report_compaction(log->environment(), log->environment().compact());
    if (auto store = x.store.lock(); store && scrub(store->environment()))
      report_compaction(store->environment(), store->compact());
  }
  return converts;
}

bool scrubber::pass(const group_map& groups) const {
  return std::ranges::all_of(groups, [this](auto& x) {
    auto log = x.second.log.lock();
    auto store = x.second.store.lock();
    return log && store && is_whole(log->environment())
           && is_whole(store->environment()) && !log->damage()
           && !store->damage();
  });
}

bool scrubber::is_whole(lmdb_env& file) const {
  result<check_position> rest = check_position{};
  do
    rest = file.check({std::move(rest.value()), quick_check_bytes});
  while (rest && !rest.value().empty() && !is_stopping_);
  return rest && rest.value().empty() && !file.deletion();
}

} // namespace coppice
