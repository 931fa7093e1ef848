// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/step.pb.h"
#include "runtime/os/frame.hpp"

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace coppice::slurm {

/// One end of the messages between `srun` and a step on another node. Each
/// message arrives once and in order, however often the connection breaks.
/// Does no I/O.
class step_channel {
public:
  /// A sender stops reading its streams at this many unacknowledged bytes.
  static constexpr size_t window_bytes = size_t{1} << 20;

  void send(proto::StepFrame x);

  /// Begins a new connection, on which all unacknowledged messages are
  /// repeated.
  void reconnect();

  /// Returns the bytes to write to the connection. The caller erases those that
  /// it has written.
  std::string& output();

  /// Takes bytes from the connection.
  /// @returns `protocol_violation` if they are not the other end's frames.
  result<> receive(std::string_view bytes);

  /// Returns the oldest message that is not handled yet, or null. It is
  /// acknowledged only after `pop`, so a slow reader slows the sender down.
  proto::StepFrame* next() {
    return inbox_.empty() ? nullptr : &inbox_.front();
  }

  void pop() {
    inbox_.pop_front();
  }

  /// Returns the signals that have arrived. They pass input that nobody reads.
  std::vector<uint32_t> take_signals() {
    return std::exchange(signals_, {});
  }

  bool is_full() const {
    return unacknowledged_bytes_ >= window_bytes;
  }

  bool is_all_acknowledged() const {
    return unacknowledged_.empty();
  }

private:
  /// The encoded frames up to number `sent_`.
  std::deque<std::string> unacknowledged_;
  size_t unacknowledged_bytes_ = 0;
  uint64_t sent_ = 0;

  uint64_t received_ = 0;
  std::deque<proto::StepFrame> inbox_;
  std::vector<uint32_t> signals_;

  /// These belong to the current connection.
  frame_reader reader_;
  std::string output_;
  uint64_t acknowledged_ = 0;
};

} // namespace coppice::slurm
