// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"
#include "runtime/os/unique_fd.hpp"

#include <atomic>
#include <cstdint>
#include <mutex>
#include <thread>
#include <unordered_map>

namespace coppice {

/// Copies the output of commands from their pipes to their log files. If a
/// command wrote to the file directly, `>/dev/stderr` would truncate the log.
///
/// Copying runs in a separate thread, so that a hanging disk cannot delay a
/// kill.
class log_pump {
public:
  /// Starts the thread, and resumes the logs inherited across the launcher's
  /// exec.
  explicit log_pump(const proto::LauncherEstate& estate);

  log_pump(const log_pump&) = delete;

  log_pump& operator=(const log_pump&) = delete;

  /// Copies what is left in the pipes.
  ~log_pump();

  /// Copies the non-blocking *pipe* to *file* until the pipe has no writers.
  void add(uint64_t id, unique_fd pipe, unique_fd file);

  /// Returns whether all that a command has written so far is in its file.
  bool is_drained(uint64_t id) const;

  /// Stops the thread, and saves the descriptors in *out* so they survive an
  /// exec.
  void save_for_exec(proto::LauncherEstate& out);

  /// Undoes `save_for_exec`: marks the descriptors close-on-exec, and starts
  /// the thread.
  void resume_without_exec();

private:
  struct line {
    unique_fd pipe;
    unique_fd file;
    bool has_failed = false;
  };

  using entry = std::pair<const uint64_t, line>;

  void stop();

  void run();

  /// Copies up to one buffer from a pipe to its file.
  /// @returns The result of `read`.
  ssize_t copy(entry& x);

  void remove(entry& x);

  void set_inheritable(bool is_inherited) const;

  /// An epoll instance for all pipes and `alarm_`.
  unique_fd pipes_;

  /// An eventfd that ends the thread.
  unique_fd alarm_;

  /// Guards the map, not its elements. Never held during a write.
  mutable std::mutex mutex_;

  /// Keyed by command id. An id can occur twice, because a stray process can
  /// keep a pipe open until the id is reused.
  std::unordered_multimap<uint64_t, line> lines_;

  /// The entry being copied: its data may have left the pipe but not reached
  /// the file.
  std::atomic<const line*> busy_{nullptr};

  std::thread thread_;
};

} // namespace coppice
