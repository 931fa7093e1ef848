// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <sys/resource.h>

#include <csignal>

namespace coppice::test {

/// Limits the files that this process writes to *bytes*, for the lifetime of
/// this object.
class file_size_limit {
public:
  explicit file_size_limit(rlim_t bytes) {
    std::signal(SIGXFSZ, SIG_IGN);
    getrlimit(RLIMIT_FSIZE, &before_);
    rlimit now{bytes, before_.rlim_max};
    setrlimit(RLIMIT_FSIZE, &now);
  }

  ~file_size_limit() {
    setrlimit(RLIMIT_FSIZE, &before_);
  }

private:
  /// The limit that the destructor restores.
  rlimit before_{};
};

} // namespace coppice::test
