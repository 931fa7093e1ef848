// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_access.hpp"
#include "runtime/os/secret_store.hpp"
#include "runtime/task/attempt_key.hpp"

#include <filesystem>
#include <functional>

// Copies the output of ended attempts to the store, and reads it from there.

namespace coppice {

/// Adds the *streams* and the *first_attempt* to a part of a log, as its node
/// would. It may shorten the part.
using log_describer = std::function<void(proto::LogReply&)>;

/// Uploads the end of *file* that the limits for logs allow, which may be
/// nothing, and attaches it to its attempt.
/// @param secrets What to mask; may be null.
/// @param describe Set if the command has separate streams.
/// @returns `conflict` if the cluster does not store logs yet.
result<> store_log(file_access how, const attempt_key& key,
                   const std::filesystem::path& file,
                   const secret_store* secrets,
                   const log_describer& describe = {});

/// Answers *what* as the attempt's node would.
result<proto::LogReply> read_stored_log(const file_access& how,
                                        const proto::StoredLog& log,
                                        const proto::LogRequest& what);

} // namespace coppice
