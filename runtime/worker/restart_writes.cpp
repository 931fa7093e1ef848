// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/worker/restart_writes.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// A file that is idle for less than this counts as busy all the time.
constexpr std::chrono::seconds min_idle_time{1};

} // namespace

bool restart_writes::record_poll(time_point now,
                                 const std::vector<std::string>& busy) {
  auto is_writing = false;
  for (auto& path : busy) {
    auto& x = busy_.try_emplace(path, busy_span{now, now}).first->second;
    x.last = now;
    is_writing = is_writing || !is_most_of_run(x.first, now);
  }
  std::erase_if(busy_,
                [&](auto& x) { return now - x.second.last >= min_idle_time; });
  has_constantly_written_files_ = std::ranges::any_of(busy_, [&](auto& x) {
    return is_most_of_run(x.second.first, x.second.last);
  });
  if (is_writing) {
    writing_since_ = writing_since_.value_or(now);
    return is_most_of_run(*writing_since_, now);
  }
  if (!writing_since_)
    return has_constantly_written_files_ && writes_ < 2;
  writing_since_.reset();
  gaps_ = {gaps_[1], now - last_write_};
  last_write_ = now;
  ++writes_;
  return true;
}

bool restart_writes::delays_gang(time_point now) {
  if (!is_in_write(now))
    return false;
  first_awaited_write_ = first_awaited_write_.value_or(writes_);
  return writes_ < *first_awaited_write_ + max_awaited_writes;
}

restart_writes::time_point restart_writes::end_of_wait(time_point now,
                                                       time_point limit) const {
  auto give_up_at = last_write_ + 2 * interval();
  // A single write long ago was part of the command's start.
  auto has_no_interval
    = writes_ < 2 && !has_constantly_written_files_ && give_up_at <= now;
  if (writing_since_ || has_no_interval)
    return std::min(limit,
                    now + std::min<duration>(now - started_, max_first_wait));
  return last_write_ + interval() > limit ? now : std::min(limit, give_up_at);
}

std::optional<restart_writes::time_point>
restart_writes::next_write(time_point now) const {
  auto due = last_write_ + interval();
  return due > now && !writing_since_ ? std::optional{due} : std::nullopt;
}

bool restart_writes::is_most_of_run(time_point since, time_point now) const {
  return now - since >= min_idle_time && 2 * (now - since) >= now - started_;
}

restart_writes::duration restart_writes::interval() const {
  return std::max(gaps_[0], gaps_[1]);
}

} // namespace coppice
