// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace coppice {

/// Maximum size of a definition file.
inline constexpr size_t max_toml_bytes = size_t{64} << 20;

/// Limits that bound the stack, memory and time of the TOML parser.
struct toml_limits {
  /// Levels of lists and inline tables, and parts of one key.
  size_t depth = 16;
  /// Keys, sections and list items.
  size_t entries = 2'000'000;
  /// Dots in keys, and `[[sections]]`. For each, the parser searches a list of
  /// the tables that the earlier ones made.
  size_t dots = 500'000;
};

/// A limit that a text exceeds.
struct toml_excess {
  size_t offset = 0;
  std::string what;
};

/// Finds the first place where *text* exceeds a limit, in one pass. The text
/// need not be valid TOML.
std::optional<toml_excess> find_toml_excess(std::string_view text,
                                            const toml_limits& limits = {});

} // namespace coppice
