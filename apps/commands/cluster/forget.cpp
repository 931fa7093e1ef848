// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/render/text.hpp"

namespace coppice {

namespace {

exit_code forget(context& ctx, const std::string& node) {
  proto::Request request;
  request.mutable_forget_node()->set_node(node);
  proto::Reply reply;
  auto code = exit_code::success;
  if (!ctx.ask(std::move(request), reply, code))
    return code;
  ctx.out << printable(node) << " is forgotten\n";
  return code;
}

result<action> prepare_forget(const arguments& args) {
  if (auto okay = expect_words(args, 1, 1, "node"); !okay)
    return okay.error();
  return action{
    [node = args.words[0]](context& ctx) { return forget(ctx, node); }};
}

} // namespace

const command forget_command_info{
  .name = "forget",
  .brief = "remove a node that is gone for good from the list",
  .synopsis = "[options] NODE",
  .text
  = "The node must be down or have left. If it returns, it is listed again.\n"
    "Tasks and events still name it.\n"
    "\n"
    "Example: coppice forget worker-3\n",
  .declare = nullptr,
  .prepare = prepare_forget,
};

} // namespace coppice
