// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// Name of the component that writes the folders of commands.
inline constexpr const char* commands_writer = "commands";

/// Collects what a node's components report about the health of its disk. It
/// stays readable while those components hang on the disk. Thread-safe; the
/// caller passes in the time.
class disk_watch {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// The disk counts as slow if `slow_write_count` writes in a row each take
  /// longer than `slow_write_time`.
  static constexpr auto slow_write_time = std::chrono::milliseconds{100};
  /// The disk counts as slow after this many slow writes in a row.
  static constexpr uint32_t slow_write_count = 5;

  /// The disk counts as hung if one write takes this long.
  static constexpr auto hung_write_time = std::chrono::seconds{3};

  /// How long the disk must work after a failure before its manager `is_fit` to
  /// lead again.
  static constexpr auto probation = std::chrono::seconds{30};

  // -- modifiers --------------------------------------------------------------

  /// Records that the component *who* may block on the disk until `end_write`.
  void begin_write(const std::string& who, time_point now);

  /// @param has_written Whether *who* has synced anything since `begin_write`.
  void end_write(const std::string& who, bool has_written, time_point now);

  /// Records why the writes of *who* fail; empty: they succeed.
  void set_failure(const std::string& who, std::string why, time_point now);

  /// Records the damage that has stopped the replica of *group*; empty if the
  /// replica is intact.
  void set_damage(const std::string& group, std::string why);

  void set_damaged_chunks(bool x);

  /// Records whether less than `storage.reserve` is free.
  void set_short_of_space(bool x);

  /// Records which managers lag behind in a group that this manager leads.
  void set_lagging(const std::string& group, std::vector<std::string> names);

  /// Records what would keep this manager from rebuilding its replicas from the
  /// other managers; empty if nothing would.
  void set_obstacle(std::string why);

  /// Records whether this manager has discarded its replicas, and is not yet a
  /// voter again in all groups.
  void set_catching_up(bool x);

  // -- properties -------------------------------------------------------------

  /// Returns whether this manager should lead groups that others could lead.
  bool is_fit(time_point now) const;

  /// Returns whether any write fails or hangs.
  bool fails(time_point now) const;

  bool is_failing(const std::string& who) const;

  proto::DiskSpace::Health health(time_point now) const;

  /// Returns a warning if the disk fails or is slow, and one for each lagging
  /// manager.
  std::vector<std::string> troubles(time_point now) const;

  /// Returns the damage of *group*, or by default of any; empty if none.
  std::string damage(const std::string& group = {}) const;

  std::vector<std::string> lagging() const;

  /// Returns why this manager cannot rebuild its replicas; empty if it can.
  std::string obstacle(time_point now) const;

  bool is_catching_up() const;

private:
  /// What one component or group has reported.
  struct part {
    std::optional<time_point> writes_since;
    uint32_t slow_in_a_row = 0;
    std::string failure;
    std::string damage;
    std::vector<std::string> lagging;
  };

  // These functions require that the caller holds the lock.

  std::string failure(time_point now) const;

  bool is_slow() const;

  bool has_damage() const;

  mutable std::mutex lock_;

  std::map<std::string, part> parts_;

  time_point probation_end_ = time_point::min();

  bool has_damaged_chunks_ = false;
  bool is_short_of_space_ = false;

  bool is_catching_up_ = false;

  std::string rebuild_obstacle_;
};

} // namespace coppice
