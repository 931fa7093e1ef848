// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/run_owners.hpp"

#include "planning/definition_rules.hpp"
#include "planning/requested_run.hpp"
#include "runtime/flow/flow_start.hpp"
#include "runtime/flow/nested_flows.hpp"
#include "runtime/share/owner.hpp"
#include "runtime/trigger/firing.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/rows/trust_rows.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

bool has_same_parameters(const result<proto::TaskSpec>& x,
                         const proto::FlowRun& run) {
  return x && std::ranges::all_of(run.parameters(), [&](auto& y) {
           auto& values = x.value().flow().parameters();
           return values.contains(y.first) && values.at(y.first) == y.second;
         });
}

/// Returns whether a trigger of *owner* would start a run with these
/// parameters at that time.
bool is_run_of_trigger(const table_view& view, const std::string& owner,
                       const proto::FlowRun& run) {
  auto nested = finder_of(run);
  const flow_finder find = [&](const std::string& name) {
    return name == run.flow().name() ? &run.flow() : nested(name);
  };
  auto is_found = false;
  for_each_definition(view, definition_kind::trigger, "", [&](auto& row) {
    is_found
      = row.owner() == owner && row.trigger().flow() == run.flow().name()
        && has_same_parameters(
          make_firing(row.trigger(), run.scheduled().seconds(), find), run);
    return !is_found;
  });
  return is_found;
}

} // namespace

void mark_author(const table_view& view, proto::DefinitionRow& x) {
  x.set_is_by_member(get_person(view, x.owner()).is_member());
}

definition_author author_of(const proto::DefinitionRow& x) {
  return {x.has_trigger() ? x.trigger().name() : x.flow().name(), x.owner(),
          x.is_by_member()};
}

author_list authors_of(const definition_list& xs) {
  author_list out;
  for (auto& x : xs)
    out.push_back(author_of(x));
  return out;
}

author_list authors_of(const table_view& view, const proto::Trigger& x) {
  flow_collector flows{view};
  if (!x.flow().empty())
    flows.add(x.flow());
  author_list out;
  for (auto& [name, flow] : flows.all())
    if (auto row = get_definition(view, definition_kind::flow, name)) {
      mark_author(view, *row);
      out.push_back(author_of(*row));
    }
  return out;
}

author_list authors_in_run(const proto::Request& asked,
                           const proto::FlowRun& run,
                           const proto::FlowsReply& known) {
  auto& name = run.flow().name();
  author_list out{run.is_from_file()
                    ? definition_author{name, owner_named_by(asked.by())}
                    : author_of(*find_flow_row(known, name))};
  for (auto& flow : run.flows())
    out.push_back(author_of(*find_flow_row(known, flow.name())));
  return out;
}

result<> check_flow_owners(const std::string& owner, const author_list& flows,
                           bool runs_unasked) {
  auto x = std::ranges::find_if(flows, [&](auto& y) {
    return y.owner != owner && (y.is_member || runs_unasked);
  });
  if (x == flows.end())
    return ok();
  auto why = x->is_member
               ? x->definition + " belongs to the member " + x->owner
                   + ", so it cannot run as part of somebody else's work"
               : "it runs under the uid of " + owner + ", but the flow "
                   + x->definition + " belongs to somebody else";
  return error{ec::invalid_argument,
               why + "; 'coppice apply --take-over' changes the owner"};
}

result<proto::Request>
submit_by_hand(const proto::Request& asked, const definition_author& started,
               const author_list& flows, proto::TaskSpec run) {
  auto starter = owner_named_by(asked.by());
  auto is_for_member = started.is_member && starter != started.owner;
  COPPICE_TRY(check_flow_owners(started.owner, flows, is_for_member));
  if (is_for_member)
    run.mutable_flow()->set_started_by(starter);
  proto::Request out;
  out.set_by(is_for_member ? author_for(started.owner) : asked.by());
  out.mutable_submit()->add_specs(run.SerializeAsString());
  return out;
}

result<> check_parameter_rights(const table_view& view,
                                const proto::Request& asked,
                                const definition_author& started,
                                const proto::FlowRun& run) {
  if (!started.is_member || asked.role() == proto::ADMIN || asked.by().empty()
      || owner_named_by(asked.by()) == started.owner)
    return ok();
  auto refuse = [&](const char* what) {
    return error{ec::forbidden, started.definition + " runs as the member "
                                  + started.owner + ", so only " + started.owner
                                  + " or an admin can " + what};
  };
  if (run.has_replaced())
    return refuse("replace its tables and inputs; start it from its file to "
                  "run it as yourself");
  if (asked.start_flow().parameters().empty())
    return ok();
  auto unchanged = start_flow(
    run.flow(), {}, {run.scheduled().seconds(), run.zone()}, finder_of(run));
  if (has_same_parameters(unchanged, run)
      || is_run_of_trigger(view, started.owner, run))
    return ok();
  return refuse("choose its parameters");
}

} // namespace coppice
