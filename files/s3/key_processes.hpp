// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/s3/protocol.hpp"

#include <cstdint>
#include <map>
#include <mutex>
#include <string>

namespace coppice::s3 {

/// Runs the `credential_process` of a key file, and caches the keys that it
/// prints. Thread-safe.
class key_processes {
public:
  static key_processes& all();

  /// Returns *x* with the keys from its process, if it has one. Blocks.
  /// @param now_ms Unix time.
  result<access_keys> complete(access_keys x, int64_t now_ms);

private:
  struct printed_keys {
    access_keys keys;
    int64_t expires_ms = 0;
    int64_t renew_ms = 0;
  };

  static result<printed_keys> run(const std::string& command);

  std::mutex lock_;
  std::map<std::string, printed_keys> by_command_;
};

} // namespace coppice::s3
