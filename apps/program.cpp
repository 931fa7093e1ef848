// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/program.hpp"

#include "apps/check_command.hpp"
#include "apps/commands/commands.hpp"
#include "apps/keeper/init_process.hpp"
#include "apps/keeper/succession.hpp"
#include "apps/launcher/launcher.hpp"
#include "apps/node_command.hpp"
#include "apps/restore_command.hpp"
#include "apps/slurm/slurm_command.hpp"
#include "apps/terminal/terminal_command.hpp"
#include "config/node/task_options.hpp"

#include <fcntl.h>
#include <google/protobuf/stubs/logging.h>
#include <openssl/crypto.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <string_view>
#include <utility>

namespace coppice {

namespace {

/// Opens those of the descriptors 0, 1 and 2 that are closed: otherwise the
/// next file or socket would take their place, and be written to. Using them is
/// an error, except that messages to stderr are discarded.
void open_standard_descriptors() {
  constexpr int useless[] = {O_WRONLY, O_RDONLY, O_WRONLY};
  for (auto fd = 0; fd < 3; ++fd)
    if (fcntl(fd, F_GETFD) < 0)
      open("/dev/null", useless[fd]);
}

/// Skips the static destructors, because detached threads may still be running.
[[noreturn]] void exit_at_once(int code) {
  std::fflush(nullptr);
  std::_Exit(code);
}

} // namespace

int run_program(int argc, char** argv, node_code code) {
  open_standard_descriptors();
  // Whoever parses a message reports what is wrong with it.
  google::protobuf::SetLogHandler(nullptr);
  std::string_view word = argc > 1 ? argv[1] : "";
  if (auto name = std::filesystem::path{argv[0]}.filename().string();
      slurm::is_slurm_command(name)) {
    std::vector<std::string> args{argv, argv + argc};
    args[0] = name;
    exit_at_once(slurm::run_slurm_command(args));
  }
  // These commands have parsers of their own.
  std::string help = "--help";
  if (std::string_view about = argc == 3 && word == "help" ? argv[2] : "";
      about == "node" || about == "restore" || about == "check"
      || about == "slurm") {
    word = about;
    argv[2] = help.data();
  }
  if (word == "slurm")
    exit_at_once(slurm::run_slurm_command({argv + 2, argv + argc}));
  if (word == "terminal")
    exit_at_once(run_terminal_command({argv + 2, argv + argc}));
  if (word == "node") {
    // OpenSSL may be loaded by its first call. A node must not find out later
    // that this fails.
    OpenSSL_version_num();
    return run_below_init([&] {
      return run_node_command({find_program(argv[0]), {argv + 2, argv + argc}},
                              std::move(code));
    });
  }
  if (word == launcher_word)
    return run_launcher_command({argv + 2, argv + argc});
  if (word == "restore")
    return run_restore_command({argv + 2, argv + argc});
  if (word == "check")
    return run_check_command({argv + 2, argv + argc});
  if (word == "--version") {
    std::puts("coppice " COPPICE_VERSION);
    return 0;
  }
  // For scripts/reference/generate.py, so the help does not list it.
  if (word == "--export-task-options") {
    std::fputs(export_task_options().c_str(), stdout);
    return 0;
  }
  if (word.empty() || word == "--help" || word == "-h"
      || (word == "help" && argc == 2)) {
    std::fputs(command_overview().c_str(), word.empty() ? stderr : stdout);
    return word.empty() ? 2 : 0;
  }
  exit_at_once(run_command({argv + 1, argv + argc}));
}

} // namespace coppice
