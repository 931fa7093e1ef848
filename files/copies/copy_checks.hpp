// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace coppice {

/// Lets the attempts of a worker share their walks through a read-only input,
/// as one sync serves many writers. Thread-safe.
class copy_checks {
public:
  using walker = std::function<std::string()>;

  /// Returns the result of a walk through *copy* that began after this call.
  std::string walk(const std::string& copy, const walker& f);

  /// Returns the result of the last walk through *copy*, if that was slow and
  /// is recent; otherwise an empty string.
  std::string recent(const std::string& copy);

private:
  using clock = std::chrono::steady_clock;

  struct walks {
    uint64_t begun = 0;
    uint64_t ended = 0;
    /// A thread walks, or is about to.
    bool is_busy = false;
    std::string result;
    clock::time_point ended_at;
    /// How long the last walk took; 0 if it was quick.
    clock::duration cost{0};
  };

  std::mutex lock_;
  std::condition_variable has_ended_;
  std::map<std::string, std::shared_ptr<walks>> by_copy_;
};

} // namespace coppice
