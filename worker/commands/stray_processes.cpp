// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "worker/commands/stray_processes.hpp"

#include "runtime/os/launch_id.hpp"
#include "runtime/text/strings.hpp"

#include <signal.h>
#include <unistd.h>

#include <cstdlib>
#include <system_error>

namespace coppice {

namespace fs = std::filesystem;

void kill_stray_processes(const fs::path& attempts,
                          const std::set<std::string>& names) {
  std::set<pid_t> killed{::getpid()};
  // Repeat until a pass finds no new process, because the processes may fork
  // meanwhile.
  for (size_t before = 0; before < killed.size();) {
    before = killed.size();
    std::error_code err;
    for (fs::directory_iterator i{"/proc", err}, end; !err && i != end;
         i.increment(err)) {
      auto pid
        = leading_number<pid_t>(i->path().filename().native()).value_or(0);
      const fs::path folder
        = pid > 0 ? variable_of(pid, attempt_folder_variable) : "";
      // In a container, the same path may be another node's.
      if (std::error_code ignored;
          names.contains(folder.filename())
          && fs::equivalent(i->path() / "root"
                              / folder.parent_path().relative_path(),
                            attempts, ignored)
          && killed.insert(pid).second)
        ::kill(pid, SIGKILL);
    }
  }
}

} // namespace coppice
