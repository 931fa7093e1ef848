// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <string>
#include <string_view>

// Writes TOML. A text stays one value or comment, whatever it contains.

namespace coppice {

/// Returns *text* as a TOML string, with as few escapes as possible.
/// @pre *text* is valid UTF-8.
std::string toml_string(std::string_view text);

/// Returns *name* as a TOML key, quoted if need be.
/// @pre *name* is valid UTF-8.
std::string toml_key(std::string_view name);

/// Returns *text* as one line of comment, with its line end. Bytes that TOML
/// does not allow there are shown as `\x1B`.
std::string toml_comment(std::string_view text);

} // namespace coppice
