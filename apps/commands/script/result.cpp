// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/commands/script/progress_line.hpp"

namespace coppice {

namespace {

result<action> prepare_result(const arguments& args) {
  if (args.words.empty())
    return usage_error("the text is missing");
  return protocol_action("result " + protocol_text(args.words));
}

} // namespace

const command result_command_info{
  .name = "result",
  .brief = "report the task's result",
  .synopsis = "TEXT...",
  .text = "The result is kept with the task; the last one counts.\n"
          "\n"
          "Example: coppice result 42 rows in /srv/out.csv\n",
  .declare = nullptr,
  .prepare = prepare_result,
  .remote = false,
};

} // namespace coppice
