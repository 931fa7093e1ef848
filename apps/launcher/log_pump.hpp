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

/// Copies the output of commands from their pipes to their log files. With the
/// file itself as their output, `>/dev/stderr` would truncate it.
///
/// It has a thread of its own, so that a disk that hangs holds up no kill.
class log_pump {
public:
  /// Continues with what an earlier program has left.
  explicit log_pump(const proto::LauncherEstate& estate);

  log_pump(const log_pump&) = delete;

  log_pump& operator=(const log_pump&) = delete;

  /// Copies what is left in the pipes.
  ~log_pump();

  /// Copies until nobody can write to *pipe*, which must not block.
  void add(uint64_t id, unique_fd pipe, unique_fd file);

  /// Returns whether all that a command has written so far is in its file.
  bool is_drained(uint64_t id) const;

  /// Stops, and keeps its descriptors open for the next program.
  void bequeath(proto::LauncherEstate& out);

  /// Undoes `bequeath`: takes the descriptors back, and starts the thread.
  void keep_estate();

private:
  struct line {
    unique_fd pipe;
    unique_fd file;
    bool has_failed = false;
  };

  using entry = std::pair<const uint64_t, line>;

  void stop();

  void run();

  /// Copies one part.
  /// @returns What `read` has returned.
  ssize_t copy(entry& x);

  void remove(entry& x);

  void set_inheritable(bool is_inherited) const;

  /// An epoll instance.
  unique_fd pipes_;

  /// An eventfd that ends the thread.
  unique_fd alarm_;

  /// Guards the map, not its elements. Never held during a write.
  mutable std::mutex mutex_;

  /// By command. A stray process can keep a pipe open until the id is reused.
  std::unordered_multimap<uint64_t, line> lines_;

  /// The line whose data may be between its pipe and its file.
  std::atomic<const line*> busy_{nullptr};

  std::thread thread_;
};

} // namespace coppice
