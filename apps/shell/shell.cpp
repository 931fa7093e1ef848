// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/part_path.hpp"
#include "apps/commands/commands.hpp"
#include "apps/render/text.hpp"
#include "apps/shell/line_editor.hpp"
#include "apps/shell/shell_words.hpp"

#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <iostream>
#include <optional>

extern char** environ;

namespace po = boost::program_options;

namespace coppice {

namespace {

constexpr auto own_help
  = "The shell also has:\n"
    "  ls [PATH]      list the parts of a node\n"
    "  cd [PATH]      go to a part; later paths are relative to it\n"
    "  connect NODE   go to another node\n"
    "  exit           leave the shell, like Ctrl-D\n";

constexpr std::array own_commands{"cd", "connect", "exit", "help", "ls"};

/// Commands that take the path of a part.
constexpr std::array with_part{"cd",    "ls",      "inspect", "top",
                               "trace", "restart", "kill",    "send"};

/// Commands that take the name of a node.
constexpr std::array with_node{"connect",    "drain",  "release", "tree",
                               "regenerate", "forget", "stop"};

template <class Names>
bool contains(const Names& names, std::string_view x) {
  return std::find(names.begin(), names.end(), x) != names.end();
}

/// Runs each command as a process of its own. So the shell can do whatever
/// `coppice` can, Ctrl-C ends only the command, and nothing of it remains.
class shell {
public:
  explicit shell(context& ctx) : ctx_(ctx), asker_(quick(ctx.connection())) {
    auto& x = ctx.connection();
    auto addresses = to_string(x.address);
    for (auto& other : x.others)
      addresses += "," + to_string(other);
    if (x.is_named)
      setenv("COPPICE_ADDRESS", addresses.c_str(), 1);
    program_ = std::filesystem::read_symlink("/proc/self/exe").string();
  }

  exit_code run_text(const std::string& text) {
    auto code = arrive();
    return code == exit_code::success ? run_all(text) : code;
  }

  /// Runs commands in order, up to the first that fails.
  exit_code run_all(const std::string& text) {
    auto commands = split_line(text);
    if (!commands) {
      ctx_.complain(commands.error().message);
      return exit_code::usage;
    }
    for (auto& command : commands.value())
      if (auto code = run(command); code != exit_code::success || ends_)
        return code;
    return exit_code::success;
  }

  exit_code run_input() {
    if (auto code = arrive(); code != exit_code::success)
      return code;
    for (std::string line; !ends_ && std::getline(std::cin, line);)
      if (auto code = run_all(line); code != exit_code::success)
        return code;
    return exit_code::success;
  }

  exit_code talk() {
    if (auto code = greet(); code != exit_code::success)
      return code;
    auto* home = std::getenv("HOME");
    line_editor editor{home ? std::string{home} + "/.coppice_history" : "",
                       [this](auto& before) { return complete(before); }};
    while (!ends_) {
      auto line = editor.read(place_.substr(1) + "> ");
      if (!line) {
        ctx_.out << "\n";
        break;
      }
      run_all(*line);
      ctx_.out.flush();
    }
    return exit_code::success;
  }

private:
  /// Completion must not keep users waiting.
  static client_options quick(client_options x) {
    x.patience = x.persistence = x.answer = std::chrono::milliseconds{1'000};
    return x;
  }

  /// Starts at the node that answers.
  exit_code arrive() {
    proto::Request request;
    request.mutable_tree();
    auto reply = COPPICE_TRY(ctx_.ask(std::move(request)));
    place_ = "/" + reply.tree().node();
    return exit_code::success;
  }

  exit_code greet() {
    auto code = arrive();
    if (code != exit_code::success)
      return code;
    ctx_.out
      << printable(place_.substr(1)) << "; you are "
      << printable(ctx_.connection().by)
      << ". Tab completes, 'help' explains, 'status' gives an overview.\n";
    return code;
  }

  exit_code run(shell_command words) {
    // Hints printed by other commands start with it.
    if (words.front() == "coppice" && words.size() > 1)
      words.erase(words.begin());
    auto& name = words.front();
    auto wants_help = words.size() == 2
                      && (name == "help" ? contains(own_commands, words[1])
                                         : words[1] == "--help"
                                             && contains(own_commands, name));
    if (wants_help) {
      ctx_.out << own_help;
      return exit_code::success;
    }
    if (name == "exit" || name == "quit") {
      ends_ = true;
      return exit_code::success;
    }
    if (name == "cd" || name == "connect")
      return go(words);
    if (name == "ls") {
      shell_command list{"top", "--once", "--list"};
      list.insert(list.end(), words.begin() + 1, words.end());
      return start(list);
    }
    auto code = start(words);
    if (name == "help" && words.size() == 1)
      ctx_.out << own_help;
    return code;
  }

  exit_code go(const shell_command& words) {
    if (words.size() > 2 || (words.size() == 1 && words[0] == "connect")) {
      ctx_.complain(words[0] + " takes one "
                    + (words[0] == "cd" ? "PATH" : "NODE"));
      return exit_code::usage;
    }
    auto word = words.size() == 1 ? "/" + resolve(place_, "").node : words[1];
    auto to
      = words[0] == "connect" ? resolve("/" + word) : resolve(place_, word);
    proto::Request request;
    request.mutable_tree()->set_node(to.node);
    auto reply = COPPICE_TRY(ctx_.ask(std::move(request)));
    if (!find_part(reply.tree().root(), to.parts)) {
      ctx_.complain("there is no " + to_string(to)
                    + "; 'tree' shows all parts");
      return exit_code::refused;
    }
    to.node = reply.tree().node();
    place_ = "/" + to_string(to);
    return exit_code::success;
  }

  /// Runs `coppice` with these words, and waits for it.
  exit_code start(const shell_command& words) {
    ctx_.out.flush();
    setenv(place_variable, place_.c_str(), 1);
    std::vector<char*> argv;
    auto own = program_;
    argv.push_back(own.data());
    auto copy = words;
    for (auto& x : copy)
      argv.push_back(x.data());
    argv.push_back(nullptr);
    posix_spawnattr_t how;
    posix_spawnattr_init(&how);
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGINT);
    posix_spawnattr_setsigdefault(&how, &signals);
    posix_spawnattr_setflags(&how, POSIX_SPAWN_SETSIGDEF);
    pid_t child = 0;
    auto failed = posix_spawn(&child, program_.c_str(), nullptr, &how,
                              argv.data(), environ);
    posix_spawnattr_destroy(&how);
    if (failed != 0) {
      ctx_.complain(program_ + ": " + std::strerror(failed));
      return exit_code::usage;
    }
    auto status = 0;
    while (waitpid(child, &status, 0) < 0 && errno == EINTR)
      ; // Ctrl-C is for the command.
    if (WIFSIGNALED(status))
      ctx_.out << "\n";
    return WIFEXITED(status) ? static_cast<exit_code>(WEXITSTATUS(status))
                             : exit_code::work_failed;
  }

  // -- completion -------------------------------------------------------------

  std::vector<std::string> complete(const std::string& before) {
    auto begin = before.rfind(';');
    auto text = before.substr(begin == std::string::npos ? 0 : begin + 1);
    auto words = split_line(text);
    if (!words || words.value().empty() || words.value()[0].size() == 1)
      if (text.empty() || text.back() != ' ' || !words || words.value().empty())
        return names();
    auto& line = words.value()[0];
    auto word = text.back() == ' ' ? std::string{} : line.back();
    if (word.starts_with("-"))
      return options(line.front());
    if (contains(with_part, line.front()))
      return parts(word);
    return contains(with_node, line.front()) ? nodes()
                                             : std::vector<std::string>{};
  }

  static std::vector<std::string> names() {
    std::vector<std::string> out{own_commands.begin(), own_commands.end()};
    for (auto& x : all_commands())
      if (x.remote)
        out.emplace_back(x.name);
    return out;
  }

  static std::vector<std::string> options(const std::string& name) {
    for (auto& x : all_commands())
      if (x.name == name)
        return option_names(x);
    return {};
  }

  std::vector<std::string> nodes() {
    proto::Request request;
    request.mutable_nodes();
    std::vector<std::string> out;
    if (auto reply = asker_.ask(std::move(request)))
      for (auto& x : reply.value().nodes().nodes())
        out.push_back(x.name());
    return out;
  }

  std::vector<std::string> parts(const std::string& word) {
    auto end = word.rfind('/');
    auto folder = end == std::string::npos ? "" : word.substr(0, end + 1);
    auto at = resolve(place_, folder);
    if (at.node.empty())
      return {};
    proto::Request request;
    request.mutable_tree()->set_node(at.node);
    request.mutable_tree()->set_patience_ms(500);
    auto reply = asker_.ask(std::move(request));
    if (!reply)
      return {};
    std::vector<std::string> out;
    if (auto* found = find_part(reply.value().tree().root(), at.parts))
      for (auto& x : found->parts())
        out.push_back(folder + x.name() + (x.parts().empty() ? "" : "/"));
    return out;
  }

  context& ctx_;
  /// For completion.
  client asker_;
  std::string program_;
  /// The current part, as an absolute path; empty: the node that answers.
  std::string place_;
  bool ends_ = false;
};

void declare_shell(po::options_description& x) {
  x.add_options()("command,c", text_value("TEXT"),
                  "run these commands, separated by semicolons, and exit");
}

result<action> prepare_shell(const arguments& args) {
  COPPICE_TRY(expect_words(args, 0, 0, ""));
  std::optional<std::string> text;
  if (args.has("command"))
    text = args.text("command");
  return action{[text](context& ctx) {
    shell x{ctx};
    if (text)
      return x.run_text(*text);
    return isatty(STDIN_FILENO) == 1 ? x.talk() : x.run_input();
  }};
}

} // namespace

const command shell_command_info{
  .name = "shell",
  .brief = "start an interactive shell",
  .synopsis = "[options]",
  .text
  = "The shell has all commands of 'coppice', and shows the parts of nodes as\n"
    "folders: 'cd worker/executor-0', 'ls', 'inspect .'. Tab completes\n"
    "commands, options, nodes and parts. Without a terminal, it reads\n"
    "commands from standard input, and stops at the first that fails, with\n"
    "its exit code.\n"
    "\n"
    "Example: coppice shell\n"
    "         coppice shell -c 'status; top --once'\n",
  .declare = declare_shell,
  .prepare = prepare_shell,
  .own_c = true,
};

} // namespace coppice
