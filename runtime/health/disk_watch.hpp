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

/// The part that writes the folders of commands.
inline constexpr const char* commands_writer = "commands";

/// What the parts of a node know about its disk. Others can read it while those
/// parts hang on the disk. Thread-safe; time is an argument.
class disk_watch {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// The disk is slow if this many writes in a row each take longer.
  static constexpr auto slow_write = std::chrono::milliseconds{100};
  static constexpr uint32_t slow_writes = 5;

  /// It hangs if a write takes longer.
  static constexpr auto hung_write = std::chrono::seconds{3};

  /// How long it must work again before its manager is fit.
  static constexpr auto probation = std::chrono::seconds{30};

  // -- modifiers --------------------------------------------------------------

  /// Records that the part *who* may wait for the disk until `end_write`.
  void begin_write(const std::string& who, time_point now);

  /// @param has_written Whether it has synced anything meanwhile.
  void end_write(const std::string& who, bool has_written, time_point now);

  /// Records why the writes of *who* fail; empty: they succeed.
  void set_failure(const std::string& who, std::string why, time_point now);

  /// Records why a replica has stopped; empty: it is whole.
  void set_damage(const std::string& group, std::string why);

  void set_damaged_chunks(bool x);

  /// Records the managers that lag in a group that this one leads.
  void set_lagging(const std::string& group, std::vector<std::string> names);

  /// Records why this manager could not replace its groups; empty: it could.
  void set_obstacle(std::string why);

  /// Records whether it has replaced them, and lacks a vote in some of them.
  void set_catching_up(bool x);

  // -- properties -------------------------------------------------------------

  /// Returns whether this manager should lead groups that others could lead.
  bool is_fit(time_point now) const;

  /// Returns whether any write fails or hangs.
  bool fails(time_point now) const;

  bool is_failing(const std::string& who) const;

  proto::DiskSpace::Health health(time_point now) const;

  /// Returns a sentence on a failing or slow disk, and one on each lag.
  std::vector<std::string> troubles(time_point now) const;

  /// Returns the damage of *group*, or by default of any; empty if none.
  std::string damage(const std::string& group = {}) const;

  std::vector<std::string> lagging() const;

  std::string obstacle(time_point now) const;

  bool is_catching_up() const;

private:
  struct part {
    std::optional<time_point> writes_since;
    uint32_t slow_in_a_row = 0;
    std::string failure;
    std::string damage;
    std::vector<std::string> lagging;
  };

  // The caller of these holds the lock.

  std::string failure(time_point now) const;

  bool is_slow() const;

  bool has_damage() const;

  mutable std::mutex lock_;

  std::map<std::string, part> parts_;

  time_point fit_from_ = time_point::min();

  bool has_damaged_chunks_ = false;

  bool is_catching_up_ = false;

  std::string obstacle_;
};

} // namespace coppice
