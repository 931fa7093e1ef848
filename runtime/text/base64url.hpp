// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <string>
#include <string_view>

namespace coppice {

std::string to_base64(std::string_view x);

/// Encodes *x* without padding.
std::string to_base64url(std::string_view x);

/// @pre *x* has only letters, digits, '-' and '_'.
std::string from_base64url(std::string x);

} // namespace coppice
