// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/error.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Definitions in a file, and the line of each key: a flow, triggers,
/// calendars, or all of these.
struct definition_file {
  std::string name;
  /// Definitions to put.
  proto::DefinitionCommand change;
  /// Lines by key, such as `jobs.post.after`.
  std::map<std::string, uint32_t> lines;

  /// What is probably a mistake, each with file, line and key.
  std::vector<std::string> warnings;

  /// The content of the file.
  std::string text;

  /// Returns *x* with file and line in front, if its text begins with a key.
  error locate(const error& x) const;

  /// Checks everything that needs no cluster.
  result<> check() const;

  /// Runs another check, and adds file and line to its error.
  /// @param test Its errors begin with a key. After an error it may be called
  ///             again, to find out whether the defaults have caused it.
  result<> check_with(
    const std::function<result<>(const proto::DefinitionCommand&)>& test) const;
};

/// Parses definitions in TOML.
/// @param name Name of the file in messages.
/// @returns `invalid_argument` with file, line and key of what is wrong.
result<definition_file> parse_definition_file(std::string_view text,
                                              const std::string& name);

} // namespace coppice
