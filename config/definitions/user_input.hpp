// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <cstddef>
#include <string>

namespace coppice {

/// Reads a file that a user named; "-" is the standard input.
/// @returns `invalid_argument` as soon as it exceeds *max_bytes*, or
///          `storage_failure` if it cannot be opened or read.
result<std::string> read_user_bytes(const std::string& file, size_t max_bytes);

/// Like `read_user_bytes`, but also converts the text to UTF-8.
result<std::string> read_user_input(const std::string& file, size_t max_bytes);

} // namespace coppice
