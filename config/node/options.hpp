// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/node/node_config.hpp"
#include "config/node/settings.hpp"
#include "runtime/error.hpp"

#include <filesystem>
#include <map>
#include <string>
#include <vector>

namespace coppice {

/// Description of an option, for help and tests.
struct option_info {
  std::string key;
  /// One sentence with unit, range and default.
  std::string text;
  /// Default as a user would write it; empty if there is none.
  std::string fallback;
};

/// Returns every option of a node in the order in which help shows them.
std::vector<option_info> option_list();

/// Returns the help text of all options.
std::string option_help();

/// Parsed command line of `coppice node`.
struct node_arguments {
  bool help = false;
  /// Whether to only check the configuration.
  bool check = false;
  /// Whether to regenerate the running node instead of starting one.
  bool reload = false;
  /// Config file; empty if none was given.
  std::filesystem::path config_file;
  std::vector<setting> overrides;
};

/// Parses what follows `coppice node`: `--config FILE`, `--help` and any option
/// as `--node.id=n2`. Does not check values.
/// @returns `invalid_argument` that names an option that is unknown, has no
///          value, or is given twice.
result<node_arguments> parse_node_arguments(const std::vector<std::string>& xs);

/// Reads a config file and applies *overrides* to it.
/// @param file The config file; empty to use only *overrides*.
/// @param overrides Options from the command line; they win over the file.
/// @returns `invalid_argument` with one line that names file, line and key if
///          anything is malformed, out of range, or contradicts something else;
///          `system_failure` if the file cannot be read.
result<node_config> load(const std::filesystem::path& file,
                         const std::vector<setting>& overrides);

/// Like `load`, but checks only the single values, and reads no saved managers.
result<node_config> load_unchecked(const std::filesystem::path& file,
                                   const std::vector<setting>& overrides);

/// Returns the values of all options in *x*, by key.
std::map<std::string, std::string> settings_of(const node_config& x);

/// Checks for options that are missing or contradict each other. `load` has
/// done this already.
result<> validate(const node_config& x);

} // namespace coppice
