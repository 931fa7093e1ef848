// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/task/cancel.hpp"

#include "apps/cli/change_tasks.hpp"
#include "apps/cli/command_list.hpp"
#include "apps/cli/task_pages.hpp"
#include "apps/render/render.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/text/utf8.hpp"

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
    "mine", "cancel all your unfinished tasks")(
    "owner", text_value("NAME"), "cancel all unfinished tasks of this person")(
    "product", text_value("NAME"),
    "cancel all unfinished tasks of this product; with --mine or --owner, only "
    "that person's");
}

/// Returns the request for the tasks that --mine, --owner and --product select.
result<proto::Request> read_selection(const arguments& args) {
  if (!args.words.empty())
    return usage_error(args.has("mine") ? "--mine takes no ids"
                                        : "--owner and --product take no ids");
  if (args.has("mine") && args.has("owner"))
    return usage_error("--mine and --owner contradict each other");
  // An empty name, as from an unset variable, would select everything.
  for (std::string option : {"owner", "product"})
    if (auto name = args.text(option);
        args.has(option) && (name.empty() || !is_valid_utf8(name)))
      return usage_error("--" + option + " needs a name");
  if (auto okay = check_product_name(args.text("product")); !okay)
    return usage_error(okay.error().message);
  auto out = unfinished_tasks();
  out.mutable_list()->set_mine(args.has("mine"));
  out.mutable_list()->set_owner(args.text("owner"));
  out.mutable_list()->set_product(args.text("product"));
  return out;
}

exit_code cancel_selected(context& ctx, const proto::Request& request,
                          const task_change<cancelled_item>& what, bool json) {
  auto reply = COPPICE_TRY(find_tasks(ctx, request, SIZE_MAX));
  std::vector<std::string> ids;
  for (auto& x : reply.list().tasks())
    ids.push_back(x.id());
  if (ids.empty())
    ctx.complain(request.list().mine() ? "you have no unfinished tasks"
                                       : "no unfinished task matches");
  return change_tasks(ctx, what, ids, json);
}

result<action> prepare_cancel(const arguments& args) {
  task_change<cancelled_item> what{ids_to_cancel, items_cancelled,
                                   tell_cancelled};
  what.request.mutable_cancel()->set_now(args.has("now"));
  if (!args.has("mine") && !args.has("owner") && !args.has("product"))
    return prepare_change<cancelled_item>(args, what);
  auto selection = COPPICE_TRY(read_selection(args));
  return action{
    [what, request = selection, json = args.has("json")](context& ctx) {
      return cancel_selected(ctx, request, what, json);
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
    "Example: coppice cancel 1.1.42 1.1.43\n"
    "         coppice cancel --owner student1\n",
  .declare = declare_cancel,
  .prepare = prepare_cancel,
};

} // namespace coppice
