// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/complete_nodes.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render.hpp"
#include "runtime/request/request_rules.hpp"

#include <algorithm>

namespace po = boost::program_options;

namespace coppice {

namespace {

struct nodes_order {
  bool json = false;
  bool stale = false;
  std::string fleet;
};

void declare_nodes(po::options_description& x) {
  x.add_options()("json", "print one JSON object per line")(
    "fleet", text_value("NAME"), "list the nodes of this fleet")(
    "stale", "with --json: accept a list that may be out of date");
}

exit_code show_nodes(context& ctx, const nodes_order& what) {
  auto& fleet = what.fleet;
  proto::Request request;
  request.mutable_nodes();
  // The table shows what is unknown. JSON cannot: its numbers would be 0.
  auto answer = what.json && !what.stale
                  ? ask_complete_nodes(ctx.cluster(), ctx.connection().patience)
                  : ctx.cluster().ask(std::move(request));
  auto reply = COPPICE_TRY(ctx.take_reply(std::move(answer)));
  if (!fleet.empty()
      && std::ranges::count(reply.nodes().fleets(), fleet, &proto::Fleet::name)
           == 0)
    ctx.complain("fleet " + fleet + " has no nodes");
  if (what.json) {
    for (auto& x : reply.nodes().nodes())
      if (fleet.empty() || x.fleet() == fleet)
        ctx.out << to_json(x) << "\n";
    for (auto& note : reply.nodes().notes())
      ctx.complain(note);
  } else {
    ctx.out << render_nodes(reply.nodes(), now_ms(), fleet,
                            is_incomplete(reply));
  }
  return exit_code::success;
}

result<action> prepare_nodes(const arguments& args) {
  COPPICE_TRY(expect_words(args, 0, 0, ""));
  const nodes_order what{args.has("json"), args.has("stale"),
                         args.text("fleet")};
  return action{[what](context& ctx) { return show_nodes(ctx, what); }};
}

} // namespace

const command nodes_command_info{
  .name = "nodes",
  .brief = "list the nodes of the cluster",
  .synopsis = "[options]",
  .text
  = "STATE is healthy, suspect (its heartbeat is late, or its connection was\n"
    "lost), down, left, draining or drained (by a user), regenerating (in a\n"
    "planned restart), or quarantined (reachable, but tasks keep failing\n"
    "only on it). SINCE is the time in that state. BUSY shows running\n"
    "attempts and total slots. RAM shows used, allocated and total memory in\n"
    "GiB. GPUS shows allocated and total GPUs. FENCED counts results and\n"
    "checkpoints that were rejected because their attempt had been replaced.\n"
    "\n"
    "Details on unhealthy nodes follow the list. While a leader is missing,\n"
    "the connected node shows its last copy of the list, with the age of that\n"
    "copy and a ? for the running attempts. --json then needs --stale.\n"
    "\n"
    "Example: coppice nodes --json\n",
  .declare = declare_nodes,
  .prepare = prepare_nodes,
};

} // namespace coppice
