// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/worker/environments/build_line.hpp"
#include "files/environments/environment_shelf.hpp"
#include "files/file_access.hpp"
#include "runtime/os/command_rights.hpp"
#include "runtime/task/attempt_key.hpp"

namespace coppice {

/// Gets the environment of one attempt or instance ready. For a thread of its
/// own.
struct preparation {
  proto::Environment what;
  /// Those with the same owner share it: a product, or a service.
  std::string owner;
  secret_list secrets;
  command_rights rights;
  /// Gets the output of the build.
  std::filesystem::path log_file;
  std::shared_ptr<environment_shelf> shelf;
  command_runner runner;
  /// Without hash, build and wait.
  environment_shelf::order order{};
  /// Offers the cluster a digest, or none, and returns the one that holds, or
  /// none.
  std::function<result<std::string>(const std::string&)> settle{};

  /// Sets `settle` and the rest of `order` for an attempt. *how* must outlive
  /// them.
  void serve(const attempt_key& key, const file_access& how);

  /// Returns the folder of the environment.
  result<std::filesystem::path> run(const file_access& how);
};

} // namespace coppice
