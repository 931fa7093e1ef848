// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/cluster.pb.h"
#include "runtime/error.hpp"
#include "runtime/task/attempt_ref.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

namespace coppice {

/// Size of the chunks in which checkpoints travel: a larger message would delay
/// the heartbeats of the connection.
inline constexpr size_t checkpoint_chunk_bytes = size_t{256} << 10;

/// A checkpoint that is being sent to the manager, one chunk at a time.
class checkpoint_upload {
public:
  // -- constructors, destructors, and assignment operators --------------------

  /// @param version Number of the checkpoint in its attempt, from 1.
  checkpoint_upload(attempt_key key, uint32_t version, std::string bytes,
                    proto::Progress progress);

  /// For a checkpoint that is in the store of files.
  checkpoint_upload(attempt_key key, uint32_t version, proto::StoredTree tree,
                    proto::Progress progress);

  // -- modifiers --------------------------------------------------------------

  /// Records that the chunk was stored.
  /// @returns Whether it was the last one, so that the checkpoint is durable.
  bool stored();

  /// Starts over: how much of the earlier transfer arrived is unknown.
  void restart(uint32_t version);

  // -- properties -------------------------------------------------------------

  /// Returns the chunk to send.
  proto::CheckpointCommand chunk() const;

private:
  // -- member variables -------------------------------------------------------

  attempt_key key_;

  uint32_t version_;

  std::string bytes_;

  proto::StoredTree tree_;

  proto::Progress progress_;

  /// Number of chunks that are stored.
  uint32_t stored_ = 0;
};

/// A checkpoint that is being fetched from the manager, one chunk at a time.
class checkpoint_download {
public:
  // -- constructors, destructors, and assignment operators --------------------

  /// @returns `invalid_argument` if *head* cannot belong to a checkpoint.
  static result<checkpoint_download> start(proto::CheckpointHead head);

  // -- modifiers --------------------------------------------------------------

  /// Adds the chunk that `next` named.
  /// @returns `corrupt_store` if it contradicts the head.
  result<> add(const std::string& chunk);

  /// Returns the whole checkpoint.
  /// @pre `complete()`
  std::string take();

  // -- properties -------------------------------------------------------------

  const proto::CheckpointHead& head() const {
    return head_;
  }

  /// Returns the number of the next chunk to request.
  uint32_t next() const {
    return loaded_;
  }

  bool complete() const {
    return loaded_ == head_.chunks();
  }

private:
  explicit checkpoint_download(proto::CheckpointHead head);

  // -- member variables -------------------------------------------------------

  proto::CheckpointHead head_;

  std::string bytes_;

  /// Number of chunks that have arrived.
  uint32_t loaded_ = 0;
};

} // namespace coppice
