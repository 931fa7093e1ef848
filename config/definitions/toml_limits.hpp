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
  /// Maximum nesting of lists and inline tables, and maximum parts of a key.
  size_t depth = 16;
  /// Maximum number of keys, sections and list items.
  size_t entries = 2'000'000;
  /// Maximum number of dots in keys, plus `[[sections]]`. For each of them, the
  /// parser searches a list of all tables that the earlier ones created.
  size_t dots = 500'000;
};

/// Where a text exceeds one of the `toml_limits`, and the message for that.
struct toml_excess {
  size_t offset = 0;
  std::string what;
};

/// Finds the first place where *text* exceeds a limit, in one pass. The text
/// need not be valid TOML.
std::optional<toml_excess> find_toml_excess(std::string_view text,
                                            const toml_limits& limits = {});

} // namespace coppice
