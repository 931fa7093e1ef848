// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// Learns from polls when a command writes its restart files, and decides how
/// long a drain waits for the next write. Does no I/O.
///
/// A file is *busy* in a poll if it has changed or is open for writing. A write
/// ends with the first poll in which no file is busy. Files that have been busy
/// for half of the command's time, such as a log or a database, are left out.
class restart_writes {
public:
  using time_point = std::chrono::steady_clock::time_point;

  using duration = time_point::duration;

  /// Maximum wait for a command whose interval is not known.
  static constexpr std::chrono::minutes max_first_wait{15};

  static constexpr uint64_t max_awaited_writes = 3;

  explicit restart_writes(time_point started)
    : started_(started),
      last_write_(started) {}

  /// Records which files were busy in a poll.
  /// @returns Whether this is a good moment to stop the command: a write has
  ///          just ended, or the command writes all the time.
  bool record_poll(time_point now, const std::vector<std::string>& busy);

  /// Returns whether a periodic copy should wait for the end of a write.
  bool is_in_write(time_point now) const {
    return writing_since_ && !is_most_of_run(*writing_since_, now)
           && now < *writing_since_ + max_first_wait;
  }

  /// Like `is_in_write`, for a rank that is asked to pause for a copy. Ranks
  /// that write often are rarely all idle at once, so each delays a copy for at
  /// most `max_awaited_writes`.
  bool delays_gang(time_point now);

  /// Records that the rank begins a copy.
  void record_copy() {
    first_awaited_write_.reset();
  }

  /// Returns when a drain that begins *now* gives up waiting; at most *limit*.
  time_point end_of_wait(time_point now, time_point limit) const;

  /// Returns the expected time of the next write, if there is one.
  std::optional<time_point> next_write(time_point now) const;

private:
  struct busy_span {
    time_point first;
    time_point last;
  };

  /// Returns whether the time from *since* to *now* is at least a second, and
  /// at least half of the command's run time.
  bool is_most_of_run(time_point since, time_point now) const;

  duration interval() const;

  time_point started_;

  std::map<std::string, busy_span> busy_;

  /// Set during a write.
  std::optional<time_point> writing_since_;

  bool has_constantly_written_files_ = false;

  uint64_t writes_ = 0;

  /// The value of `writes_` when the rank first delayed its next copy.
  std::optional<uint64_t> first_awaited_write_;

  time_point last_write_;

  /// The times between the last three writes.
  std::array<duration, 2> gaps_{};
};

} // namespace coppice
