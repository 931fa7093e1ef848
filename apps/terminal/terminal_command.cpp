// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/terminal/terminal_command.hpp"

#include "runtime/text/strings.hpp"

#include <iostream>

namespace coppice {

int run_terminal_command(const std::vector<std::string>& args) {
  if (args.size() == 2 && args[0] == "join")
    return join_terminal(args[1]);
  if (args.size() > 3 && args[0] == "serve")
    if (auto seconds = parse_number<uint32_t>(args[2]))
      return serve_terminal(args[1], std::chrono::seconds{*seconds},
                            {args.begin() + 3, args.end()});
  std::cerr << "coppice: only workers run 'terminal'; for a shell, use "
               "'coppice run -it'\n";
  return 2;
}

} // namespace coppice
