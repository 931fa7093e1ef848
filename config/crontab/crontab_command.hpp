// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Variables of a crontab that apply to an entry.
using crontab_variables = std::map<std::string, std::string, std::less<>>;

/// Returns the value of a variable; empty if there is none.
std::string_view value_of(const crontab_variables& x, std::string_view name);

/// A command as cron splits it at each `%`.
struct command_input {
  /// Command for the shell.
  std::string command;
  /// Standard input of the command.
  std::string input;
  /// Whether a `%` without a backslash ended the command.
  bool is_cut = false;
};

/// Ends a command at the first `%` without a backslash; each further one ends a
/// line of the input. `\%` is a percent sign, and `\\` in a command a
/// backslash.
command_input split_at_percent(std::string_view written);

/// Returns a command in which each `%` is a percent sign, as most users mean
/// it.
std::string keep_percent(std::string_view written);

/// What cron would run.
struct crontab_job {
  command_input text;
  /// User who runs it; empty for the user of the node.
  std::string user;
  const crontab_variables& variables;
};

/// Returns whether cron mails the output of the commands to anybody.
bool is_mailed(const crontab_variables& x);

/// Returns the arguments of a program that does what cron does with a job. It
/// needs the variables from `environment_of`.
std::vector<std::string> words_of(const crontab_job& x);

/// Returns the variables that the words of a job need.
crontab_variables environment_of(const crontab_job& x);

} // namespace coppice
