// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/output/last_run_finder.hpp"

#include "runtime/flow/flow_start.hpp"
#include "runtime/task/task_id.hpp"
#include "runtime/trigger/firing.hpp"
#include "runtime/trigger/firing_place.hpp"
#include "runtime/trigger/schedule.hpp"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <utility>

namespace coppice {

namespace {

/// A run that has left the history has no state; only its time is known.
bool may_have_output(const proto::Task& run) {
  return run.state() != proto::TASK_STATE_UNSPECIFIED
         && run.state() != proto::SKIPPED && !run.queued();
}

/// Returns the first run in a list that may have output. A run from a file
/// counts only if it is the caller's, because anybody can give it any name.
conversation<result<std::optional<last_run>>>
find_first_listed(proto::Request request) {
  auto& list = *request.mutable_list();
  auto of_caller = request;
  of_caller.mutable_list()->set_mine(true);
  std::optional<std::string> own_last;
  do {
    auto page = (co_await granted{request}).list();
    for (auto& run : page.tasks()) {
      auto must_be_own = run.spec().flow().is_from_file() && !list.mine();
      if (must_be_own && !own_last) {
        auto own = co_await co_await find_first_listed(of_caller);
        own_last = own ? own->run.id() : "";
      }
      if (may_have_output(run) && (!must_be_own || run.id() == own_last))
        co_return std::optional{last_run{run, page}};
    }
    list.set_after(page.next());
    list.set_after_ms(page.next_ms());
  } while (!list.after().empty() && list.trigger().empty());
  co_return std::optional<last_run>{};
}

} // namespace

bool begins_with_id(std::string_view name) {
  return parse_task_id(name.substr(0, name.find('/'))).has_value();
}

size_t length_of_flow_name(std::string_view name) {
  return std::min(name.find('/', name.find('/') + 1), name.size());
}

std::string render_own_time(const proto::Task& run) {
  auto at = run.spec().flow().scheduled().seconds();
  if (at == 0 || std::abs(at - run.submitted_ms() / 1'000) < 60)
    return {};
  auto zone = time_zone::find(run.spec().flow().zone());
  return show_time(zone ? zone.value() : time_zone{}, at);
}

conversation<result<run_source>> find_runs(std::string name, std::string node) {
  proto::Request request;
  request.mutable_triggers()->add_names(name);
  auto triggers = (co_await granted{request}).triggers().triggers();
  run_source out{name, node, !triggers.empty()};
  auto row = out.is_defined ? triggers[0].definition() : proto::DefinitionRow{};
  // A node still has the runs of a trigger that was removed.
  if (!node.empty() && (is_for_nodes(trigger_in(row)) || !out.is_defined))
    co_return out;
  if (!node.empty())
    co_return error{ec::invalid_argument, "the cluster starts " + name
                                            + ", not its nodes; omit the node"};
  if (!is_for_nodes(trigger_in(row))) {
    // The runs of a flow include those that users started.
    out.is_trigger = row.has_trigger();
    co_return out;
  }
  request.mutable_firings()->set_name(name);
  auto& reply = co_await granted{request};
  for (auto& firing : reply.firings().firings()) {
    auto& all = firing.nodes();
    if (all.empty())
      continue;
    auto failed = std::ranges::find_if(all, [](const proto::NodeFiring& y) {
      return y.state() == proto::FAILED || y.state() == proto::TIMED_OUT;
    });
    out.node = (failed == all.end() ? all.begin() : failed)->node();
    out.has_other_nodes = all.size() > 1;
    co_return out;
  }
  co_return error{ec::not_found,
                  "no node has reported a run of " + name
                    + " yet; name a node to see a run that has not ended"};
}

conversation<result<last_run>> find_last_run(run_source source) {
  proto::Request request;
  auto& list = *request.mutable_list();
  list.set_product(product_of_flow(source.name));
  list.set_newest_first(true);
  *(source.is_trigger ? list.mutable_trigger() : list.mutable_flow())
    = source.name;
  if (auto found = co_await co_await find_first_listed(request))
    co_return *found;
  // A flow without a trigger is not among the triggers.
  if (!source.is_defined && source.node.empty()) {
    request.mutable_flows()->add_names(source.name);
    source.is_defined = !(co_await request).flows().flows().empty();
  }
  auto why = source.is_defined ? source.name + " has no run in the history"
                               : "there is no flow or trigger " + source.name
                                   + ", and no run of that name";
  co_return error{ec::not_found,
                  source.node.empty() ? why : why + " on node " + source.node};
}

} // namespace coppice
