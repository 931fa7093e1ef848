// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render.hpp"

#include <algorithm>

namespace po = boost::program_options;

namespace coppice {

namespace {

void declare_nodes(po::options_description& x) {
  x.add_options()("json", "print one JSON object per line")(
    "fleet", text_value("NAME"), "list the nodes of this fleet");
}

exit_code show_nodes(context& ctx, bool json, const std::string& fleet) {
  proto::Request request;
  request.mutable_nodes();
  proto::Reply reply;
  auto code = exit_code::success;
  if (!ctx.ask(std::move(request), reply, code))
    return code;
  if (!fleet.empty()
      && std::ranges::count(reply.nodes().fleets(), fleet, &proto::Fleet::name)
           == 0)
    ctx.complain("fleet " + fleet + " has no nodes");
  if (json) {
    for (auto& x : reply.nodes().nodes())
      if (fleet.empty() || x.fleet() == fleet)
        ctx.out << to_json(x) << "\n";
    for (auto& note : reply.nodes().notes())
      ctx.complain(note);
  } else {
    ctx.out << render_nodes(reply.nodes(), now_ms(), fleet);
  }
  return code;
}

result<action> prepare_nodes(const arguments& args) {
  if (auto okay = expect_words(args, 0, 0, ""); !okay)
    return okay.error();
  return action{[json = args.has("json"), fleet = args.text("fleet")](
                  context& ctx) { return show_nodes(ctx, json, fleet); }};
}

} // namespace

const command nodes_command_info{
  .name = "nodes",
  .brief = "list the nodes of the cluster",
  .synopsis = "[options]",
  .text
  = "STATE is healthy, suspect (silent for longer than usual, or its\n"
    "connection was lost), down, left, draining or drained (by a user),\n"
    "regenerating, or quarantined (healthy, but tasks fail fast on it). SINCE\n"
    "is the time in that state. BUSY shows attempts and slots. RAM shows what\n"
    "tasks use, what is promised to them, and the total, in GiB; GPUS the "
    "last\n"
    "two. FENCED counts the results and checkpoints of old attempts that were\n"
    "refused. Remarks on unhealthy nodes are below the list. If no manager\n"
    "answers, a node shows its last copy of the list, and how old that is.\n"
    "\n"
    "Example: coppice nodes --json\n",
  .declare = declare_nodes,
  .prepare = prepare_nodes,
};

} // namespace coppice
