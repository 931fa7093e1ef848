// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

namespace coppice {

/// Returns whether *c* is an ASCII letter.
constexpr bool is_plain_letter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

/// Returns whether *x* is a valid name: 1 to *most* ASCII letters, digits and
/// characters from *marks*.
constexpr bool is_name(std::string_view x, size_t most,
                       std::string_view marks = "._-") {
  return !x.empty() && x.size() <= most
         && std::all_of(x.begin(), x.end(), [marks](char c) {
              return is_plain_letter(c) || (c >= '0' && c <= '9')
                     || marks.find(c) != std::string_view::npos;
            });
}

} // namespace coppice
