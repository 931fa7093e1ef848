// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/spec/environment.hpp"

namespace coppice {

/// Asks a registry for the digest of an image. Blocks for up to a minute.
/// @param login USER:PASSWORD, or empty.
/// @returns `unreachable` if waiting may help; otherwise `invalid_argument`.
result<std::string> find_digest(const image_name& x, const std::string& login);

} // namespace coppice
