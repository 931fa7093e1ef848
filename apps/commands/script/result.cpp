// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/commands/script/progress_line.hpp"
#include "runtime/progress/result_text.hpp"

#include <cstddef>
#include <string>

namespace coppice {

namespace {

exit_code report_result(context& ctx, const std::string& text) {
  // Send even a result that is too large, so that the node records it as lost.
  if (auto code = write_protocol_line(ctx, result_protocol_line(text));
      code != exit_code::success)
    return code;
  if (text.size() <= max_result)
    return exit_code::success;
  ctx.complain("the result is lost: " + std::string{result_too_large});
  return exit_code::usage;
}

result<action> prepare_result(const arguments& args) {
  if (args.words.empty())
    return usage_error("the text is missing");
  auto text = args.words.front();
  for (size_t i = 1; i < args.words.size(); ++i)
    text += " " + args.words[i];
  return action{[text](context& ctx) { return report_result(ctx, text); }};
}

} // namespace

const command result_command_info{
  .name = "result",
  .brief = "report the task's result",
  .synopsis = "TEXT...",
  .text
  = "The result is stored with the task, and replaces any earlier result. It\n"
    "can have several lines, and is limited to 16 KiB.\n"
    "\n"
    "Example: coppice result 42 rows in /srv/out.csv\n",
  .declare = nullptr,
  .prepare = prepare_result,
  .remote = false,
};

} // namespace coppice
