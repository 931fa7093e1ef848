// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/commands/script/progress_line.hpp"

namespace coppice {

namespace {

result<action> prepare_progress(const arguments& args) {
  if (args.words.empty())
    return usage_error("the percentage is missing");
  return protocol_action("progress " + protocol_text(args.words));
}

} // namespace

const command progress_command_info{
  .name = "progress",
  .brief = "report the task's progress",
  .synopsis = "PERCENT [TEXT...]",
  .text
  = "PERCENT is a number from 0 to 100. Put -- before a text that begins with\n"
    "a dash.\n"
    "\n"
    "Example: coppice progress 40 indexing the catalogue\n",
  .declare = nullptr,
  .prepare = prepare_progress,
  .remote = false,
};

} // namespace coppice
