// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/arguments.hpp"
#include "apps/client/client.hpp"
#include "runtime/error.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <ostream>
#include <string>

namespace coppice {

/// Exit code of a command's process.
enum class exit_code : int {
  success = 0,
  /// The work that the command waited for failed.
  work_failed = 1,
  usage = 2,
  /// Nobody answered, or the peer is not a Coppice manager.
  no_cluster = 3,
  /// The cluster refused the request.
  refused = 4,
};

/// A value, or the code with which the command should exit. The reason for a
/// failure has already been printed.
template <class T = void>
using cli_result = boost::outcome_v2::basic_result<T, exit_code, result_policy>;

/// Help text of the option `--stale`.
inline constexpr auto stale_help
  = "read the connected manager's local state, which may be out of date; works "
    "without a leader";

/// A terminal, or what is used in its place.
struct screen {
  bool is_terminal = false;
  size_t columns = 80;
  size_t rows = 24;
};

/// Called for each frame, because users resize their terminals.
using screen_probe = std::function<screen()>;

/// The environment of a running command.
class context {
public:
  context(client_options how, std::ostream& output, std::ostream& errors)
    : out(output),
      err(errors),
      how_(std::move(how)) {
    // nop
  }

  const client_options& connection() const noexcept {
    return how_;
  }

  /// Returns the client, which connects on the first request.
  client& cluster();

  /// Sends a request to the cluster. If there is no answer or it is a refusal,
  /// prints the reason and fails.
  cli_result<proto::Reply> ask(proto::Request request);

  /// Like `ask`, for an answer that has already arrived.
  cli_result<proto::Reply> take_reply(result<proto::Reply> answer);

  /// Reports that nobody answered, and what can be done.
  /// @returns `exit_code::no_cluster`.
  exit_code complain_of_silence(const error& why);

  /// Prints the age of an answer that may be stale.
  void note_age(const proto::Reply& reply);

  /// Prints an error, on one line.
  void complain(const std::string& what);

  std::ostream& out;
  std::ostream& err;
  screen_probe out_screen = [] { return screen{}; };
  screen_probe err_screen = [] { return screen{}; };

private:
  client_options how_;
  std::unique_ptr<client> client_;
};

/// A parsed command line, ready to run.
using action = std::function<exit_code(context&)>;

/// One command: its name, help text and parser. `commands.hpp` has the table of
/// all commands.
struct command {
  const char* name;
  /// A phrase for the list of commands.
  const char* brief;
  /// Arguments for the usage line, e.g. "[options] ID...".
  const char* synopsis;
  /// Paragraphs and examples for the help text.
  const char* text;
  /// Declares the options, except those that all commands have; may be null.
  void (*declare)(boost::program_options::options_description&);
  /// Parses the arguments.
  result<action> (*prepare)(const arguments&);
  /// Talks to a cluster; otherwise it is for scripts inside a task.
  bool remote = true;
  /// Everything after `--` is a command of its own.
  bool takes_command = false;
  /// `-c` is not short for `--connect`.
  bool own_c = false;
  /// What `--help` prints if the whole help is too long for one screen. The
  /// command then also has `--help-all`.
  const char* short_help = nullptr;
};

} // namespace coppice
