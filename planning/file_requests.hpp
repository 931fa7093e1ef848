// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "proto/command.pb.h"
#include "runtime/error.hpp"
#include "storage/tables/table_view.hpp"

#include <chrono>
#include <cstdint>
#include <optional>

// What leaders do with requests about files.

namespace coppice {

/// The options `files.*` of the manager that leads the group "files".
struct file_policy {
  uint64_t max_tree_bytes = uint64_t{256} << 20;
  uint64_t max_own_bytes = uint64_t{10} << 30;
  std::chrono::milliseconds grace{600'000};
  /// Where new chunks belong, if not with the managers.
  std::optional<proto::Bucket> bucket{};
};

/// Returns whether *x* needs a command.
bool changes_files(const proto::Request& x);

/// Returns the command for a request that changes files.
/// @returns `invalid_argument` if an object is too large, or not what its id
///          says.
result<proto::Command> command_for_files(proto::Request x,
                                         const file_policy& policy);

/// Returns the reply to a request whose command has had this outcome.
result<proto::Reply> reply_for_files(const proto::Outcome& x,
                                     const file_policy& policy);

/// Answers a request that changes nothing.
result<proto::Reply> query_files(const table_view& view,
                                 const proto::Request& x);

} // namespace coppice
