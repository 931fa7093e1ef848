// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/output/last_run_finder.hpp"

#include "runtime/flow/flow_start.hpp"
#include "runtime/task/task_id.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/trigger/firing.hpp"
#include "runtime/trigger/firing_place.hpp"
#include "runtime/trigger/schedule.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace coppice {

namespace {

/// A run that has left the history has no state; only its time is known.
bool may_have_output(const proto::Task& run) {
  return run.state() != proto::TASK_STATE_UNSPECIFIED
         && run.state() != proto::SKIPPED && !run.queued();
}

void end_search(ec code, std::string why, output_step& out) {
  out.ends = true;
  out.failure = error{code, std::move(why)};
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

last_run_finder::last_run_finder(std::string name, std::string node)
  : name_(std::move(name)),
    node_(std::move(node)) {
  request_.mutable_triggers()->add_names(name_);
}

std::optional<std::string> last_run_finder::on_reply(const proto::Reply& x,
                                                     output_step& out) {
  if (request_.has_list())
    return on_runs(x.list(), out);
  if (request_.has_triggers())
    on_triggers(x.triggers(), out);
  else
    on_firings(x.firings(), out);
  return std::nullopt;
}

void last_run_finder::on_triggers(const proto::TriggersReply& x,
                                  output_step& out) {
  is_trigger_ = !x.triggers().empty();
  auto row = is_trigger_ ? x.triggers(0).definition() : proto::DefinitionRow{};
  if (is_for_nodes(trigger_in(row)) && node_.empty())
    return request_.mutable_firings()->set_name(name_);
  // A node still has the runs of a trigger that was removed.
  if (is_for_nodes(trigger_in(row)) || (!is_trigger_ && !node_.empty()))
    return request_runs(true);
  if (!node_.empty())
    return end_search(
      ec::invalid_argument,
      "the cluster starts " + name_ + ", not its nodes; omit the node", out);
  // The runs of a flow include those that users started.
  request_runs(row.has_trigger());
}

void last_run_finder::on_firings(const proto::FiringsReply& x,
                                 output_step& out) {
  for (auto& firing : x.firings()) {
    auto& all = firing.nodes();
    if (all.empty())
      continue;
    auto failed = std::ranges::find_if(all, [](const proto::NodeFiring& y) {
      return y.state() == proto::FAILED || y.state() == proto::TIMED_OUT;
    });
    node_ = (failed == all.end() ? all.begin() : failed)->node();
    fired_on_several_nodes_ = all.size() > 1;
    return request_runs(true);
  }
  end_search(ec::not_found,
             "no node has reported a run of " + name_
               + " yet; name a node to see a run that has not ended",
             out);
}

void last_run_finder::request_runs(bool of_trigger) {
  auto& list = *request_.mutable_list();
  list.set_product(product_of_flow(name_));
  list.set_newest_first(true);
  *(of_trigger ? list.mutable_trigger() : list.mutable_flow()) = name_;
}

std::optional<std::string> last_run_finder::on_runs(const proto::ListReply& x,
                                                    output_step& out) {
  auto where = node_.empty() ? "" : " on node " + node_;
  auto run = std::ranges::find_if(x.tasks(), may_have_output);
  if (run != x.tasks().end()) {
    out.items.push_back({output_item::kind::remark,
                         "run " + run->id() + " of " + name_ + where + ' '
                           + state_verb(run->state()) + ' '
                           + state_name(run->state())
                           + (fired_on_several_nodes_
                                ? "; use --node to see the run of another node"
                                : "")});
    return run->id();
  }
  if (!x.next().empty() && request_.list().trigger().empty()) {
    request_.mutable_list()->set_after(x.next());
    request_.mutable_list()->set_after_ms(x.next_ms());
  } else if (is_trigger_) {
    end_search(ec::not_found, name_ + " has no run in the history" + where,
               out);
  } else {
    end_search(ec::not_found,
               "there is no trigger " + name_ + ", and no run of that name"
                 + where,
               out);
  }
  return std::nullopt;
}

} // namespace coppice
