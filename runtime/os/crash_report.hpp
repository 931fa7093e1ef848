// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// Tells the keeper which code was running in the thread that ended the process.

#include "proto/command.pb.h"

#include <string>

namespace coppice {

/// Marks this thread as running users' code, for the lifetime of the object. If
/// the thread crashes or calls `exit` meanwhile, the keeper learns the culprit.
class user_call {
public:
  explicit user_call(const proto::CodeFault& culprit);

  ~user_call();

  user_call(const user_call&) = delete;

  user_call& operator=(const user_call&) = delete;

private:
  /// Encoded in advance, because a signal handler must not allocate.
  std::string report_;

  const std::string* outer_ = nullptr;
};

/// Makes this process write a `CodeFault` to *fd* if it crashes in a
/// `user_call`. Signals for which the program has a handler are left to that.
/// @pre The process has one thread.
void report_crashes_to(int fd);

/// Reports why this process is about to exit, if users' code is not the cause.
void report_exit(const std::string& why);

} // namespace coppice
