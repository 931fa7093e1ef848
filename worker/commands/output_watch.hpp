// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/os/secret_store.hpp"

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <optional>

namespace coppice {

/// Reads the tail of a running attempt's output, so that the managers have it
/// if the node dies. Blocks on the disk.
class output_watch {
public:
  using time_point = std::chrono::steady_clock::time_point;

  explicit output_watch(std::filesystem::path file,
                        secret_store_ptr secrets = nullptr)
    : file_(std::move(file)),
      secrets_(std::move(secrets)) {}

  /// Returns the tail if the output has grown and a report is due: at most once
  /// a second, and less often for an attempt that never stops writing.
  std::optional<proto::OutputEnd> news(time_point now);

  /// Returns the current tail; empty if there is no output.
  proto::OutputEnd read() const;

  /// Returns when the output last grew, Unix time in milliseconds.
  int64_t written_ms() const;

private:
  std::filesystem::path file_;
  secret_store_ptr secrets_;
  uint64_t size_ = 0;
  /// Number of consecutive checks that found new output.
  uint32_t streak_ = 0;
  time_point next_check_at_{};
};

} // namespace coppice
