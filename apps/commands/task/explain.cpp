// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/job_names.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render.hpp"
#include "apps/render/text.hpp"

namespace po = boost::program_options;

namespace coppice {

namespace {

void declare_explain(po::options_description& x) {
  x.add_options()("json", "print one JSON object");
}

exit_code explain(context& ctx, const std::string& id, bool json) {
  proto::Request request;
  request.mutable_explain()->set_id(id);
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  auto& x = reply.explain();
  if (json) {
    ctx.out << to_json(x) << "\n";
    return exit_code::success;
  }
  ctx.out << id << " " << state_verb(x.task().state()) << " "
          << render_standing(x.task(), now_ms()) << "\n";
  for (auto& line : x.lines())
    ctx.out << "  " << printable(line) << "\n";
  return exit_code::success;
}

result<action> prepare_explain(const arguments& args) {
  COPPICE_TRY(task_ids(args, 1));
  COPPICE_TRY(expect_words(args, 1, 1, "a task id"));
  return with_tasks(args.words,
                    [json = args.has("json")](context& ctx, auto& found) {
                      return explain(ctx, found.front(), json);
                    });
}

} // namespace

const command explain_command_info{
  .name = "explain",
  .brief = "explain why a task is waiting, or what it is doing",
  .synopsis = "[options] ID",
  .text
  = "For a job or piece with 'reuse', it also says why that ran, or from\n"
    "where it was reused.\n"
    "\n"
    "Example: coppice explain 1.1.42\n"
    "         coppice explain 1.1.606/align/S1\n",
  .declare = declare_explain,
  .prepare = prepare_explain,
};

} // namespace coppice
