// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/spec/environment.hpp"

namespace coppice {

/// Asks a registry for the digest of an image. Blocks for up to a minute.
/// @param login USER:PASSWORD, or empty.
/// @returns `unreachable` if waiting may help; otherwise `invalid_argument`.
result<std::string> find_digest(const image_name& x, const std::string& login);

/// Checks that the registry has an image, and that a download may begin.
/// Blocks and fails like `find_digest`.
result<> check_before_pull(const image_name& x, const std::string& login);

/// Decides whether a download has failed because of the registry or the
/// network. If so, `check_before_pull` delays the next one.
/// @param output The end of what the tool has printed.
bool is_pull_interrupted(const image_name& x, const std::string& login,
                         const std::string& output);

} // namespace coppice
