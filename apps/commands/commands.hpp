// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"
#include "apps/client/client.hpp"
#include "runtime/error.hpp"

#include <string>
#include <vector>

namespace coppice {

/// A parsed command line.
struct invocation {
  const command* what = nullptr;
  /// Only print the help text.
  bool help = false;
  /// Print all of it, even if there is a short form.
  bool wants_all_help = false;
  client_options connection;
  action run;
};

/// Returns all commands but `node`, in the order in which help shows them.
const std::vector<command>& all_commands();

/// Parses a command line: the name of a command and its arguments.
/// @param args Without the name of the program.
/// @returns `invalid_argument` with a message of one line.
result<invocation> parse(const std::vector<std::string>& args);

/// Returns how a command without options reaches the cluster.
result<client_options> default_connection();

/// Returns the options of a command, except those for the connection.
std::vector<std::string> option_names(const command& x);

/// Renders the help text of *x*.
std::string command_help(const command& x);

/// Renders the list of all commands, `node` included.
std::string command_overview();

/// Runs the command line and returns the exit code of the process. The process
/// should then end at once: use `std::_Exit`, see `client`.
/// @param args Without the name of the program.
int run_command(std::vector<std::string> args);

} // namespace coppice
