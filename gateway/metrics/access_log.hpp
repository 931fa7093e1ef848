// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string_view>

namespace coppice::api {

/// Limits of an `access_log`.
struct access_log_limits {
  /// Maximum size of the lines that wait for the disk. More are dropped.
  size_t waiting_bytes = size_t{4} << 20;
  /// Pause after each write, in which lines are collected for the next.
  std::chrono::milliseconds pause{50};
  /// How long the destructor waits for the last lines to be written.
  std::chrono::milliseconds last_write{1'000};
};

/// Appends lines to a file on a separate thread. If the disk is slow, full or
/// failing, lines are dropped and counted, and the node logs a warning. Log
/// rotation is detected without a signal.
class access_log {
public:
  // -- constructors, destructors, and assignment operators --------------------

  explicit access_log(std::filesystem::path file,
                      const access_log_limits& limits = {});

  ~access_log();

  access_log(const access_log&) = delete;

  access_log& operator=(const access_log&) = delete;

  // -- modifiers --------------------------------------------------------------

  /// Never waits for the disk.
  /// @param line Ends with its only line end.
  void add(std::string_view line);

  // -- properties -------------------------------------------------------------

  /// Returns the number of lines that were not written, and will not be.
  uint64_t dropped() const noexcept;

private:
  struct writer;

  /// Shared with the thread, which may outlive this object if the disk hangs.
  std::shared_ptr<writer> writer_;
};

} // namespace coppice::api
