// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/complete_nodes.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render.hpp"
#include "apps/render/text.hpp"
#include "runtime/text/printable.hpp"
#include "runtime/text/size_text.hpp"

#include <string>
#include <vector>

namespace coppice {

namespace {

/// Number of digits of an id that the table shows, and that --remove needs.
constexpr size_t short_environment_id = 8;

struct environments_options {
  /// Nodes to query; empty means all workers.
  std::vector<std::string> nodes;
  /// The environment to remove; empty to list environments.
  std::string id;
  bool json = false;
};

void declare_environments(boost::program_options::options_description& x) {
  x.add_options()("remove", text_value("ID"),
                  "remove this environment; the next task builds it again")(
    "json", "print one JSON object per line");
}

/// Lists the healthy workers, and warns about those that are down.
cli_result<std::vector<std::string>> find_workers(context& ctx) {
  auto answer = ask_complete_nodes(ctx.cluster(), ctx.connection().patience,
                                   proto::NodesRequest::LIST);
  auto reply = COPPICE_TRY(ctx.take_reply(std::move(answer)));
  std::vector<std::string> out;
  for (auto& x : reply.nodes().nodes())
    if (!x.tools().empty() && x.state() == "healthy")
      out.push_back(x.name());
    else if (!x.tools().empty() && x.state() == "down")
      ctx.complain("warning: node " + x.name() + " is down, and was not asked");
  return out;
}

std::string render_environments(const std::vector<proto::EnvironmentInfo>& xs) {
  std::vector<std::vector<std::string>> rows;
  rows.reserve(xs.size());
  for (auto& x : xs)
    rows.push_back({printable(x.node()),
                    printable(x.id().substr(0, short_environment_id)),
                    printable(x.source()), printable(x.owner()),
                    render_bytes(x.size_bytes()),
                    x.in_use() ? "in use" : render_time(x.used_ms())});
  return render_table({"NODE", "ID", "SOURCE", "OWNER", "SIZE", "LAST USED"},
                      rows);
}

void print_environments(context& ctx, const environments_options& order,
                        const std::vector<proto::EnvironmentInfo>& xs) {
  if (!order.json && order.id.empty()) {
    ctx.out << (xs.empty() ? "no environments\n" : render_environments(xs));
    return;
  }
  for (auto& x : xs)
    if (order.json)
      ctx.out << to_json(x) << '\n';
    else
      ctx.out << "removed " << order.id << " from node " << printable(x.node())
              << (x.in_use()
                    ? "; running tasks and services can use it until they end"
                    : "")
              << '\n';
}

exit_code run_environments(context& ctx, environments_options order) {
  if (order.nodes.empty())
    order.nodes = COPPICE_TRY(find_workers(ctx));
  auto code = exit_code::success;
  std::vector<proto::EnvironmentInfo> all;
  for (auto& node : order.nodes) {
    proto::Request request;
    auto& x = order.id.empty() ? *request.mutable_environments()
                               : *request.mutable_remove_environment();
    x.set_node(node);
    x.set_id(order.id);
    // If one node fails, still show the results of the others.
    auto reply = ctx.ask(std::move(request));
    if (!reply)
      code = reply.error();
    else
      for (auto& found : reply.value().environments().environments())
        all.emplace_back(found).set_node(node);
    if (code == exit_code::no_cluster)
      return code;
  }
  if (code == exit_code::success || !all.empty())
    print_environments(ctx, order, all);
  if (order.id.empty() || !all.empty() || code != exit_code::success)
    return code;
  ctx.complain("there is no environment " + order.id
               + "; 'coppice environments' lists them");
  return exit_code::refused;
}

result<action> prepare_environments(const arguments& args) {
  environments_options x{args.words, args.text("remove"), args.has("json")};
  if (args.has("remove")
      && (x.id.size() < short_environment_id
          || x.id.find_first_not_of("0123456789abcdef") != std::string::npos))
    return usage_error("--remove: " + quote(x.id)
                       + " is not an id from 'coppice environments'");
  return action{[x](context& ctx) { return run_environments(ctx, x); }};
}

} // namespace

const command environments_command_info{
  .name = "environments",
  .brief = "list or remove software environments cached on workers",
  .synopsis = "[options] [NODE...]",
  .text
  = "Lists the environments that workers have built for --setup and --image.\n"
    "Without a NODE, all workers are listed. Remove an environment to rebuild\n"
    "it with newer versions of unpinned packages. Tasks and services that are\n"
    "already running in it are not affected.\n"
    "\n"
    "Example: coppice environments --remove 3fa85f64\n",
  .declare = declare_environments,
  .prepare = prepare_environments,
};

} // namespace coppice
