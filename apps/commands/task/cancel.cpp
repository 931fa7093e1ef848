// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/task/cancel.hpp"

#include "apps/cli/change_tasks.hpp"
#include "apps/cli/command_list.hpp"
#include "apps/cli/task_pages.hpp"
#include "apps/render/render.hpp"
#include "storage/tables/formats.hpp"

namespace po = boost::program_options;

namespace coppice {

namespace {

using cancelled_item = proto::CancelReply::Item;

auto& ids_to_cancel(proto::Request& x) {
  return *x.mutable_cancel()->mutable_ids();
}

auto& items_cancelled(const proto::Reply& x) {
  return x.cancel().items();
}

const char* tell_cancelled(const cancelled_item& x) {
  return has_ended(x.state()) ? "cancelled" : "is being stopped by its node";
}

void declare_cancel(po::options_description& x) {
  declare_change(x);
  x.add_options()("now", "also cancel jobs with run_if = \"always\"")(
    "mine", "cancel all your unfinished tasks");
}

exit_code cancel_own_tasks(context& ctx,
                           const task_change<cancelled_item>& what, bool json) {
  auto request = unfinished_tasks();
  request.mutable_list()->set_mine(true);
  proto::Reply reply;
  auto code = exit_code::success;
  if (!ctx.expect_format({sharing_format, "owners"}, code)
      || !find_tasks(ctx, request, SIZE_MAX, reply, code))
    return code;
  std::vector<std::string> ids;
  for (auto& x : reply.list().tasks())
    ids.push_back(x.id());
  if (ids.empty())
    ctx.complain("you have no unfinished tasks");
  return change_tasks(ctx, what, ids, json);
}

result<action> prepare_cancel(const arguments& args) {
  task_change<cancelled_item> what{ids_to_cancel, items_cancelled,
                                   tell_cancelled};
  what.request.mutable_cancel()->set_now(args.has("now"));
  if (!args.has("mine"))
    return prepare_change<cancelled_item>(args, what);
  if (!args.words.empty())
    return usage_error("--mine takes no ids");
  return action{[what, json = args.has("json")](context& ctx) {
    return cancel_own_tasks(ctx, what, json);
  }};
}

} // namespace

exit_code cancel_tasks(context& ctx, const std::vector<std::string>& ids,
                       bool json) {
  return change_tasks<cancelled_item>(
    ctx, {ids_to_cancel, items_cancelled, tell_cancelled}, ids, json);
}

const command cancel_command_info{
  .name = "cancel",
  .brief = "cancel tasks",
  .synopsis = "[options] ID...",
  .text
  = "Cancels a waiting task at once. A running one is stopped by its node: a\n"
    "command gets SIGTERM, then SIGKILL after task.term_grace. When you\n"
    "cancel a run of a flow, its jobs with run_if = \"always\" still run.\n"
    "\n"
    "Example: coppice cancel 1.1.42 1.1.43\n",
  .declare = declare_cancel,
  .prepare = prepare_cancel,
};

} // namespace coppice
