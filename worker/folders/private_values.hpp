// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The private values of an attempt are masked only in its own output, so that
// nobody can hide or probe the output of others. A file next to the log records
// them, because the log outlasts the spec and the node's process.

#pragma once

#include "proto/task.pb.h"
#include "runtime/os/secret_store.hpp"

namespace coppice {

/// Records the values to mask in *log_file*, if *exec* has any.
result<> save_private_values(const std::filesystem::path& log_file,
                             const proto::ExecPayload& exec);

/// Returns a store that masks the node's *secrets* and the recorded values.
secret_store_ptr masks_for_log(secret_store_ptr secrets,
                               const std::filesystem::path& log_file);

void remove_private_values(const std::filesystem::path& log_file);

} // namespace coppice
