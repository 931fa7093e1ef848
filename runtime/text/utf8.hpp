// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace coppice {

/// A character of a text.
struct utf8_character {
  /// Unicode code point.
  uint32_t point = 0;
  /// Size in bytes; 0 if there is no character.
  size_t size = 0;
};

/// Returns the first character of *x* if it is valid UTF-8.
utf8_character first_utf8(std::string_view x) noexcept;

/// Returns the offset of the first byte of *x* that is not valid UTF-8, or the
/// size of *x* if there is none.
size_t first_invalid_utf8(std::string_view x) noexcept;

/// Returns whether *x* is valid UTF-8 by the strict rules of RFC 3629: no
/// overlong forms, no surrogates, nothing above U+10FFFF.
bool is_valid_utf8(std::string_view x) noexcept;

/// Returns *x* with U+FFFD for each byte that is not part of a valid sequence.
std::string to_valid_utf8(std::string_view x);

/// Returns the longest prefix of *x* that has at most *max_size* bytes and does
/// not split a character.
/// @pre *x* is valid UTF-8.
std::string_view utf8_prefix(std::string_view x, size_t max_size) noexcept;

/// Returns `to_valid_utf8(x)`, truncated to whole characters of at most
/// *max_size* bytes. Reads no more of a long text than it needs.
std::string clean_utf8(std::string_view x, size_t max_size);

} // namespace coppice
