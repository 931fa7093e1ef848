// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// How one option of a task is written, for `coppice run`, jobs, `[defaults]`
/// and triggers. It also has a row in `option_fields`.
struct task_option {
  enum class shape : uint8_t {
    single,
    /// A list in a file; repeated on the command line.
    list,
    /// A table in a file; repeated as NAME=VALUE on the command line.
    table,
    /// True or false in a file; without a value on the command line.
    flag,
  };

  /// The key in definition files. The command line uses `-` instead of `_`.
  const char* key;
  /// Placeholder for the value in the help text: `TIME`.
  const char* value_name;
  const char* brief;
  /// Parses one value and sets it, or adds it.
  /// @returns `invalid_argument` with a message that begins with the value.
  result<> (*assign)(proto::TaskSpec&, const std::string& value);
  shape form = shape::single;
  /// The option applies only to commands and scripts.
  bool is_for_commands = false;

  /// Returns the option's name on the command line, without the leading dashes.
  std::string flag() const;
};

const std::vector<task_option>& task_option_table();

/// Removes from *x* the labels and pools inherited from *defaults* that its own
/// labels and pools contradict.
/// @pre The labels and pools of *x* begin with those of *defaults*.
void drop_overridden_defaults(const proto::TaskSpec& defaults,
                              proto::TaskSpec& x);

/// Parses a priority, -9 to 9.
result<int32_t> parse_priority(std::string_view text);

} // namespace coppice
