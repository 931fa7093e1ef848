// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <cstdint>
#include <deque>
#include <vector>

namespace coppice {

/// One end of a session: delivers frames once and in order, although batches
/// may be lost, repeated, or overtake each other.
class frame_stream {
public:
  void send(proto::AttachFrame x) {
    unconfirmed_.push_back(std::move(x));
  }

  /// Handles a batch from the other end.
  /// @returns Its frames that are new.
  std::vector<proto::AttachFrame> receive(const proto::FrameBatch& x);

  /// Returns the first frames that the other end has not confirmed.
  proto::FrameBatch next_batch() const;

  /// Returns a batch without frames, which only acknowledges received ones.
  proto::FrameBatch receipt() const;

  bool has_unconfirmed() const {
    return !unconfirmed_.empty();
  }

private:
  std::deque<proto::AttachFrame> unconfirmed_;

  uint64_t confirmed_ = 0;

  uint64_t received_ = 0;
};

} // namespace coppice
