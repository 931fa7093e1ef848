// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/complete_nodes.hpp"
#include "apps/render/text.hpp"

namespace coppice {

namespace {

exit_code forget(context& ctx, const std::string& node) {
  proto::Request request;
  request.mutable_forget_node()->set_node(node);
  COPPICE_TRY(ctx.ask(std::move(request)));
  ctx.out << printable(node) << " is forgotten\n";
  return exit_code::success;
}

exit_code forget_down(context& ctx) {
  auto code = exit_code::success;
  auto answer = ask_complete_nodes(ctx.cluster(), ctx.connection().patience);
  auto reply = COPPICE_TRY(ctx.take_reply(std::move(answer)));
  for (auto& x : reply.nodes().nodes()) {
    if ((x.state() != "down" && x.state() != "left") || x.manager()
        || x.regeneration() != proto::NO_PHASE)
      continue;
    if (x.leased() > 0)
      ctx.complain(
        x.name()
        + " was not forgotten, because its tasks may still be running; forget "
          "it by name to treat their attempts as lost");
    else if (auto end = forget(ctx, x.name()); end != exit_code::success)
      code = end;
  }
  return code;
}

void declare_forget(boost::program_options::options_description& x) {
  x.add_options()(
    "down", "forget all nodes that are down or have left, except managers");
}

result<action> prepare_forget(const arguments& args) {
  size_t words = args.has("down") ? 0 : 1;
  COPPICE_TRY(expect_words(args, words, words, "node"));
  if (words == 0)
    return action{forget_down};
  return action{
    [node = args.words[0]](context& ctx) { return forget(ctx, node); }};
}

} // namespace

const command forget_command_info{
  .name = "forget",
  .brief = "remove a permanently lost node from the node list",
  .synopsis = "[options] NODE|--down",
  .text
  = "The node must be down or have left the cluster. If it reconnects, it is\n"
    "listed again. Its name stays in the history of tasks and events.\n"
    "\n"
    "Example: coppice forget worker-3\n",
  .declare = declare_forget,
  .prepare = prepare_forget,
};

} // namespace coppice
