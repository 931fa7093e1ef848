// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/cluster.pb.h"
#include "runtime/error.hpp"
#include "runtime/worker/checkpoint_transfer.hpp"
#include "runtime/worker/run_event.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace coppice {

/// The checkpoints of one attempt on their way from and to the manager: first
/// the one that it resumes from, then those that it saves. At most one chunk is
/// in flight.
class checkpoint_transfers {
public:
  explicit checkpoint_transfers(const attempt_key& key) : key_(key) {}

  // -- the checkpoint that the attempt resumes from ---------------------------

  /// Records the checkpoint of an assignment, which may be empty.
  void resume_from(const proto::CheckpointHead& head);

  /// Begins the download, unless there is no checkpoint or it is in the file
  /// store.
  /// @returns `invalid_argument` if the head makes no sense.
  result<> begin_download();

  /// Returns the request for the next chunk, if one is due.
  std::optional<proto::LoadCheckpoint> take_load_request();

  /// Adds the reply to `take_load_request`. The last chunk or an error ends the
  /// download.
  result<> add_chunk(const proto::CheckpointChunk& chunk);

  /// Moves the downloaded checkpoint out; later calls return nothing.
  std::optional<std::string> take_bytes();

  /// Returns the checkpoint to resume from, followed by the previous checkpoint
  /// if that is kept as a fallback.
  std::vector<proto::CheckpointHead> heads() const;

  /// Returns the size of the checkpoint to resume from; -1 if the attempt
  /// starts from scratch.
  int64_t resumed_bytes() const {
    return resumed_bytes_;
  }

  void set_resumed_bytes(int64_t x) {
    resumed_bytes_ = x;
  }

  // -- the checkpoints that it saves ------------------------------------------

  /// Begins an upload. During another upload, *x* waits, and replaces any
  /// checkpoint that waits already.
  /// @pre `!is_downloading()`
  void save(run_checkpoint x);

  /// Records why a checkpoint that is newer than all uploads could not be
  /// saved.
  void record_save_failure(const std::string& why) {
    last_save_failure_ = why;
  }

  /// Returns why the newest checkpoint could not be saved; empty if it was
  /// passed to `save`.
  const std::string& last_save_failure() const {
    return last_save_failure_;
  }

  /// Returns the next chunk to send, if one is due.
  std::optional<proto::CheckpointCommand> take_chunk();

  /// Records that the manager has stored the chunk.
  /// @returns Whether the checkpoint is durable.
  bool confirm_chunk();

  /// Returns whether the current upload repeats a checkpoint from before an
  /// adoption; see `run_checkpoint::is_replay`.
  bool is_replay() const {
    return is_replay_;
  }

  /// Ends the current upload, and starts uploading the queued checkpoint, if
  /// any.
  void end_upload();

  /// Ends the current upload, and discards the queued checkpoint.
  void cancel_uploads();

  /// Makes later checkpoints use version numbers above *version*.
  void continue_after(uint32_t version);

  /// Returns whether the attempt is known to save checkpoints.
  bool has_saved() const {
    return version_ > 0 || resumed_bytes_ >= 0;
  }

  // -- both directions --------------------------------------------------------

  /// Marks the chunk in flight to be sent or requested again.
  void retry_chunk() {
    is_in_flight_ = false;
  }

  /// Switches to the attempt that has taken over the command. An upload starts
  /// over.
  void renumber(const attempt_key& key);

  /// Prepares for a new connection. An upload starts over, because nobody knows
  /// how much of it has arrived.
  void restart();

  bool is_downloading() const {
    return std::holds_alternative<checkpoint_download>(transfer_);
  }

  bool is_uploading() const {
    return std::holds_alternative<checkpoint_upload>(transfer_);
  }

private:
  using idle = std::monostate;

  void begin_upload(run_checkpoint x);

  attempt_key key_;

  std::variant<idle, checkpoint_download, checkpoint_upload> transfer_;

  bool is_in_flight_ = false;

  bool is_replay_ = false;

  /// Describes the checkpoint of the current upload.
  std::optional<proto::CheckpointInfo> info_;

  std::optional<proto::CheckpointHead> head_;

  std::optional<std::string> bytes_;

  int64_t resumed_bytes_ = -1;

  /// The checkpoint that waits for the current upload.
  std::optional<run_checkpoint> next_;

  std::string last_save_failure_;

  /// Number of the last upload.
  uint32_t version_ = 0;
};

} // namespace coppice
