// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "proto/task.pb.h"
#include "runtime/task/attempt_key.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

// What the function or command of an attempt reports to the EXECUTOR.

namespace coppice {

/// The code of the attempt has started.
struct run_started {
  /// Unix time in milliseconds.
  int64_t at_ms = 0;
  /// Its checkpoint is lost, so it starts from scratch.
  bool lacks_checkpoint = false;
  /// Absent unless it has the files of an earlier attempt.
  std::optional<proto::TakenOver> taken_over{};
};

/// The attempt has made progress.
struct run_progressed {
  proto::Progress progress;
};

/// The attempt has a checkpoint to keep for the next one.
struct run_checkpoint {
  std::string bytes;
  proto::Progress progress;
  /// Instead of *bytes*: it is in the store of files, and attached.
  std::optional<proto::StoredTree> tree{};
  /// The command has named it before it was adopted, maybe long ago. It is
  /// saved again, but is no answer to an eviction.
  bool is_replay = false;
  /// Only for a command.
  std::optional<proto::CheckpointInfo> info{};
};

/// The attempt waits for files, or no longer does.
struct run_transfers {
  /// For users; empty at the end.
  std::string what;
  /// Its command has ended, and this is the checkpoint that it has left.
  bool is_last_checkpoint = false;

  /// It does not wait: its command runs while this checkpoint is stored.
  bool is_background = false;

  /// Its outputs wait until the store has room.
  bool awaits_store = false;
};

/// The command has succeeded before any stop reached it, so moving the attempt
/// would only waste that. From here on, only a stop without grace moves it.
struct run_succeeded {};

/// Answers `ask_for_checkpoint`: the attempt is saved when it is stopped.
struct run_may_stop {};

/// A drain waits for the next restart files of the command, or no longer does.
struct run_delays_drain {
  /// For users; empty at the end.
  std::string what;
};

/// The command has just written its restart files.
struct run_wrote_restart_files {};

/// What a later attempt can use of a folder.
enum class folder_use : uint8_t {
  none,
  /// Only what the store has, too.
  saved_work,
  unsaved_work,
};

/// Nothing of the command runs, and this is what its folder is good for.
struct run_left_folder {
  folder_use use = folder_use::none;
};

/// The attempt is about to run out of memory.
struct run_worn {
  proto::Vital evidence;
};

/// The attempt has written more output.
struct run_wrote {
  proto::OutputEnd output;
};

/// The attempt has used more memory than ever.
struct run_used {
  uint64_t peak_bytes = 0;
};

/// What its command uses has changed.
struct run_measured {
  proto::LiveUsage usage;
};

/// A checkpoint of the attempt could not be read.
struct run_unsaved {
  std::string why;
};

/// The attempt has ended, and nothing of it runs.
struct run_ended {
  proto::FinishCommand::Item end;
};

/// What an attempt reports to the EXECUTOR.
struct run_event {
  using content = std::variant<run_started, run_progressed, run_checkpoint,
                               run_wrote, run_used, run_measured, run_unsaved,
                               run_transfers, run_succeeded, run_may_stop,
                               run_delays_drain, run_wrote_restart_files,
                               run_left_folder, run_worn, run_ended>;

  attempt_key key;
  content what;
};

} // namespace coppice
