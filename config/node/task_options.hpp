// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"
#include "runtime/spec/option_tables.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace coppice {

/// Returns the rows of `option_fields` that `coppice run`, jobs, `[defaults]`
/// and triggers take as options, in the order of the help.
std::span<const option_field> task_option_table();

/// Returns the option's name on the command line, without the leading dashes.
std::string flag_name(const option_field& option);

/// Returns whether only commands and scripts have the option, or the option
/// that it requires.
bool is_for_commands(const option_field& option);

/// Parses one value of an option and sets it, or adds it.
/// @returns `invalid_argument` with a message that begins with the value.
result<> assign_option(const option_field& option, const std::string& text,
                       proto::TaskSpec& to);

/// Returns a line with tabs for each option, from which
/// scripts/reference/generate.py makes the reference and the Python table.
std::string export_task_options();

/// Removes from *x* the labels and pools inherited from *defaults* that its own
/// labels and pools contradict.
/// @pre The labels and pools of *x* begin with those of *defaults*.
void drop_overridden_defaults(const proto::TaskSpec& defaults,
                              proto::TaskSpec& x);

/// Parses a priority, -9 to 9.
result<int32_t> parse_priority(std::string_view text);

} // namespace coppice
