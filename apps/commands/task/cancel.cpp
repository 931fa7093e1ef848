// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/task/cancel.hpp"

#include "apps/cli/change_tasks.hpp"
#include "apps/cli/command_list.hpp"
#include "apps/render/render.hpp"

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
  x.add_options()("now", "also cancel jobs with run_if = \"always\"");
}

result<action> prepare_cancel(const arguments& args) {
  task_change<cancelled_item> what{ids_to_cancel, items_cancelled,
                                   tell_cancelled};
  what.request.mutable_cancel()->set_now(args.has("now"));
  return prepare_change<cancelled_item>(args, what);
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
