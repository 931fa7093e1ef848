// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/part_path.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render.hpp"

namespace po = boost::program_options;

namespace coppice {

namespace {

void declare_tree(po::options_description& x) {
  x.add_options()("json", "print one JSON object");
}

exit_code show(context& ctx, const std::string& node, bool json) {
  proto::Request request;
  request.mutable_tree()->set_node(node);
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  if (json)
    ctx.out << to_json(reply.tree()) << "\n";
  else
    ctx.out << render_tree(reply.tree(), now_ms());
  return exit_code::success;
}

result<action> prepare_tree(const arguments& args) {
  COPPICE_TRY(expect_words(args, 0, 1, "at most one NODE"));
  auto node = args.words.empty() ? resolve("").node : args.words.front();
  return action{[node, json = args.has("json")](context& ctx) {
    return show(ctx, node, json);
  }};
}

} // namespace

const command tree_command_info{
  .name = "tree",
  .brief = "show the parts (actors) of a node as a tree",
  .synopsis = "[options] [NODE]",
  .text
  = "Shows the supervision tree of NODE, or of the connected node. For each\n"
    "part, it shows the number of restarts, the uptime, and the latest\n"
    "response time, including time queued in the part's mailbox. The reasons\n"
    "why parts last stopped are listed below the tree.\n"
    "\n"
    "A part that fails restarts from its state on disk. If that is impossible\n"
    "or does not help, the whole node restarts.\n"
    "\n"
    "Example: coppice tree worker-1\n",
  .declare = declare_tree,
  .prepare = prepare_tree,
};

} // namespace coppice
