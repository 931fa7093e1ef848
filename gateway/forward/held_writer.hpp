// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/local/held_store.hpp"

#include <condition_variable>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

namespace coppice::forward {

/// Writes held requests in a thread of its own, so that nobody waits for a
/// disk: whatever comes during a write goes into the next transaction together.
///
/// Used by one thread, which must limit how much waits.
class held_writer {
public:
  // -- member types -----------------------------------------------------------

  /// Told whether the change is durable.
  using listener = std::function<void(const result<>&)>;

  /// Calls a function on the thread of the user.
  using poster = std::function<void(std::function<void()>)>;

  // -- constructors, destructors, and assignment operators --------------------

  held_writer(std::shared_ptr<held_store> store, poster post);

  /// Writes what waits.
  ~held_writer();

  held_writer(const held_writer&) = delete;
  held_writer& operator=(const held_writer&) = delete;

  // -- modifiers --------------------------------------------------------------

  /// Writes a request. If that fails, it is erased as soon as writing works
  /// again, since part of it may be there.
  void save(uint64_t number, proto::HeldRequest x, listener done);

  /// Cancels a request that is not being written yet; its listener is not
  /// called.
  /// @returns False if it is too late.
  bool take_back(uint64_t number);

  /// Records whether a request is being delivered.
  void mark(uint64_t number, bool delivered, listener done = {});

  /// Erases a request and its delivery mark, and retries until that works.
  /// Whatever waits to be written of it is dropped.
  void erase(uint64_t number, listener done = {});

private:
  struct entry {
    held_change change;
    std::vector<listener> listeners;
  };

  using batch = std::vector<entry>;

  /// Returns the waiting change of *number*, which will tell *done*.
  entry& waiting(uint64_t number, listener done);

  void run();

  /// Takes the changes for the next transaction.
  batch take_batch();

  void settle(batch& xs, const result<>& written);

  void tell(batch& xs, const result<>& written);

  std::shared_ptr<held_store> store_;

  poster post_;

  std::mutex mutex_;

  std::condition_variable changed_;

  // Guarded by the mutex.
  std::map<uint64_t, entry> waiting_;
  bool fresh_ = false;
  bool stopping_ = false;

  /// Whether the last transaction failed. Used by the thread only.
  bool failed_ = false;

  std::thread thread_;
};

} // namespace coppice::forward
