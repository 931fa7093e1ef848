// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <map>
#include <string>
#include <string_view>
#include <vector>

// Command lines in the syntax of Slurm's commands, which is that of GNU getopt.

namespace coppice::slurm {

using words = std::vector<std::string>;

/// Environment variables, by name.
using variables = std::map<std::string, std::string, std::less<>>;

/// Splits *text* at any of *separators*, and leaves out empty parts.
words split_list(std::string_view text, std::string_view separators = ",");

std::string join_list(const words& xs, std::string_view separator = ",");

/// Returns the value of a variable, or *fallback* if it is not set.
std::string value_in(const variables& xs, std::string_view name,
                     std::string_view fallback = {});

/// The options of a command, as lists with blanks between the entries. An entry
/// is a name with its other spellings, such as `time|t=`. It ends with `=` if
/// the option needs a value, and with `?` if it may have one.
struct option_table {
  std::string supported;
  /// Options that are accepted and ignored, with a warning.
  std::string without_effect{};
  /// Options that are refused, because ignoring them would give wrong results.
  std::string unsupported{};
};

struct parsed_options {
  bool has(std::string_view name) const;

  /// Returns the last value of an option, or *fallback* if it was not given.
  std::string text(std::string_view name, std::string_view fallback = {}) const;

  /// Returns all values of an option, split at commas.
  words list(std::string_view name) const;

  void erase(std::string_view name);

  /// Adds options that take precedence over the present ones.
  void override_with(const parsed_options& x);

  /// Main names and values, in the order in which they were given.
  std::vector<std::pair<std::string, std::string>> given;
  /// The names of the given options that Coppice ignores.
  words without_effect;
  words arguments;
};

/// Parses *args*. A unique prefix of a long name is enough.
/// @param stops_at_argument All words after the first argument are arguments.
/// @returns `invalid_argument` for an unknown or unsupported option.
result<parsed_options> parse_options(const words& args,
                                     const option_table& table,
                                     bool stops_at_argument = false);

/// Returns one sentence that names the options without effect; empty if there
/// are none.
std::string describe_without_effect(words names);

/// Lists the options of *table*, for `--help`.
std::string describe_options(const option_table& table);

} // namespace coppice::slurm
