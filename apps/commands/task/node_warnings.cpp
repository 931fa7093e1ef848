// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/task/node_warnings.hpp"

#include "runtime/spec/task_resources.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Warns if the memory limit of a task is above what any node has.
void warn_of_memory(context& ctx, const proto::NodesReply& all,
                    uint64_t limit) {
  uint64_t max_memory = 0;
  for (auto& x : all.nodes())
    max_memory = std::max(max_memory, x.memory_bytes());
  if (max_memory > 0 && limit > max_memory)
    ctx.complain("--memory: no node has more than "
                 + std::to_string(max_memory >> 20)
                 + "MiB, so this limit has no effect");
}

/// Warns if a task, or a later attempt of it, would wait for a larger node.
void warn_of_resources(context& ctx, const proto::NodesReply& all,
                       const proto::TaskSpec& spec) {
  auto& asked = spec.exec().resources();
  if (asked.ram_max_bytes() > 0 && spec.retry().attempts() == 1)
    ctx.complain("warning: --ram-max has no effect with a single attempt");
  std::vector<resources> totals;
  for (auto& x : all.nodes())
    if (x.has_resources())
      totals.emplace_back(x.slots(), x.resources().ram_bytes() >> 20,
                          x.resources().gpus());
  auto fits_none = [&](const resources& size) {
    return !totals.empty() && std::ranges::none_of(totals, [&](auto& x) {
      return x.covers(size);
    });
  };
  auto size = size_of(spec);
  if (fits_none(size))
    return ctx.complain("warning: the task requests " + to_string(size)
                        + ", and will wait until a node that large joins");
  size.ram_mib = ram_to_book(asked.ram_max_bytes());
  if (fits_none(size))
    ctx.complain("warning: no node is large enough for --ram-max, so a later "
                 "attempt may wait for one");
}

void warn_of_unknown_node(context& ctx, const proto::NodesReply& all,
                          const std::string& node) {
  std::vector<std::string> names;
  for (auto& x : all.nodes())
    names.push_back(x.name());
  if (names.empty() || std::ranges::count(names, node) > 0)
    return;
  auto is_number = node.find_first_not_of("0123456789") == std::string::npos;
  auto meant = is_number ? "--nodes " + node : nearest(node, names);
  ctx.complain(
    "warning: there is no node " + in_quotes(node)
    + ", so the task waits for one"
    + (meant.empty() ? "" : "; did you mean " + in_quotes(meant) + "?"));
}

} // namespace

void warn_of_nodes(context& ctx, const proto::TaskSpec& spec, bool is_quiet) {
  auto limit = spec.exec().limits().memory_bytes();
  auto has_resources = !is_quiet && asks_for_resources(spec);
  auto has_node = !is_quiet && !spec.node().empty();
  auto nodes = is_quiet ? 0 : spec.exec().nodes();
  if (limit == 0 && !has_resources && !has_node && nodes < 2)
    return;
  proto::Request request;
  request.mutable_nodes();
  auto reply = ctx.cluster().ask(std::move(request));
  auto all = reply ? reply.value().nodes() : proto::NodesReply{};
  warn_of_memory(ctx, all, limit);
  if (has_resources)
    warn_of_resources(ctx, all, spec);
  if (auto workers
      = std::ranges::count(all.nodes(), true, &proto::Node::worker);
      workers > 0 && workers < nodes && all.fleets().empty())
    ctx.complain(
      "warning: the task needs " + std::to_string(nodes)
      + " nodes, and will wait until more workers join; the cluster has "
      + std::to_string(workers));
  if (has_node)
    warn_of_unknown_node(ctx, all, spec.node());
}

} // namespace coppice
