// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/requested_run.hpp"

#include "planning/definition_owners.hpp"
#include "runtime/flow/flow_plan.hpp"
#include "runtime/flow/flow_start.hpp"
#include "runtime/spec/retry_default.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/trigger/definition_review.hpp"
#include "runtime/trigger/run_replacements.hpp"

#include <set>
#include <string>
#include <utility>

namespace coppice {

namespace {

/// Returns *x* as the leader would store it.
result<proto::Flow> accept_unstored_flow(const proto::Flow& x,
                                         const flow_finder& find) {
  proto::DefinitionCommand change;
  auto& flow = *change.add_put() = x;
  record_defaults(change);
  COPPICE_TRY(check_no_private_env(change));
  auto plan = plan_flow(flow);
  if (auto okay = plan ? check_new_definition(flow, find) : plan.error(); !okay)
    return error{okay.error().code, x.name() + ": " + okay.error().message};
  return std::move(flow);
}

} // namespace

proto::Request ask_for_flows_of(const proto::StartFlowRequest& x) {
  // A request without names would list all flows.
  std::set<std::string> names{flow_name_of(x)};
  for (auto& job : x.flow().jobs())
    if (is_from_file(x) && !job.flow().empty())
      names.insert(job.flow());
  proto::Request out;
  out.mutable_flows()->mutable_names()->Add(names.begin(), names.end());
  return out;
}

const proto::DefinitionRow* find_flow_row(const proto::FlowsReply& known,
                                          const std::string& name) {
  for (auto& item : known.flows())
    if (item.definition().flow().name() == name)
      return &item.definition();
  return nullptr;
}

result<proto::TaskSpec> make_requested_run(const proto::StartFlowRequest& x,
                                           const proto::FlowsReply& known,
                                           int64_t now_ms) {
  const flow_finder find = [&](const std::string& name) -> const proto::Flow* {
    auto* row = find_flow_row(known, name);
    return row ? &row->flow() : nullptr;
  };
  proto::Flow unstored;
  if (is_from_file(x))
    unstored = COPPICE_TRY(accept_unstored_flow(x.flow(), find));
  auto* flow = is_from_file(x) ? &unstored : find(flow_name_of(x));
  if (!flow)
    return error{ec::not_found,
                 "there is no flow " + in_quotes(flow_name_of(x))};
  if (auto found = time_zone::find(x.zone()); !found)
    return error{ec::invalid_argument, "zone: " + found.error().message};
  auto when = x.scheduled_ms() > 0 ? x.scheduled_ms() : now_ms;
  auto& zone = x.zone().empty() ? flow->trigger().zone() : x.zone();
  auto out = COPPICE_TRY(
    start_flow(*flow, x.parameters(), {when / 1'000, zone}, find));
  out.set_idempotency_key(x.idempotency_key());
  out.mutable_flow()->set_fresh(x.fresh());
  out.mutable_flow()->set_is_from_file(is_from_file(x));
  COPPICE_TRY(replace_in_run(x.replaced(), x.flow(), *out.mutable_flow()));
  return out;
}

} // namespace coppice
