// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the DIRECTORY that lists flows and starts them.

#include "actors/directory/directory.hpp"
#include "actors/replies.hpp"
#include "planning/definition_owners.hpp"
#include "planning/definition_rules.hpp"
#include "planning/requested_run.hpp"
#include "planning/run_owners.hpp"
#include "runtime/group_name.hpp"
#include "runtime/share/owner.hpp"
#include "runtime/trigger/run_replacements.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/rows/last_run_rows.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace coppice {

proto::Reply directory_state::flows(const proto::Request& request) const {
  auto& x = request.flows();
  proto::Reply reply;
  auto& out = *reply.mutable_flows();
  auto read = read_cluster([&](const table_view& view) {
    if (x.files_size() + x.sources_size() > 0) {
      out = find_origins(view, request);
      return;
    }
    auto add = [&](proto::DefinitionRow row) {
      auto& item = *out.add_flows();
      item.set_jobs(static_cast<uint32_t>(row.flow().jobs_size()));
      if (auto last
          = get_last_run(view, definition_kind::flow, row.flow().name()))
        *item.mutable_last() = std::move(*last);
      mark_author(view, row);
      *item.mutable_definition() = std::move(row);
    };
    flow_collector below{view};
    for (auto& flow : x.names())
      if (auto row = get_definition(view, definition_kind::flow, flow)) {
        below.add_below(row->flow());
        add(std::move(*row));
      }
    for (auto& [flow, ignored] : below.all())
      if (std::find(x.names().begin(), x.names().end(), flow)
          == x.names().end())
        add(*get_definition(view, definition_kind::flow, flow));
    if (!x.names().empty())
      return;
    for_each_definition(view, definition_kind::flow, "", [&](auto& row) {
      add(row);
      auto& last = *out.mutable_flows()->rbegin();
      last.mutable_definition()->mutable_flow()->clear_jobs();
      return true;
    });
  });
  return read ? reply : not_leader(cluster_group);
}

void directory_state::start_run(const proto::Request& x,
                                const reply_handler& f) {
  // The leader knows every change; this manager's tables may lag behind.
  auto definition = ask_for_flows_of(x.start_flow());
  ask(cluster_group, std::move(definition), [this, x, f](proto::Reply& reply) {
    if (reply.has_error())
      return f(reply);
    auto request = make_submit(x, reply);
    if (request) {
      request.value().set_from_task(x.from_task());
      return submit(request.value(), f);
    }
    reply = refusal(request.error());
    f(reply);
  });
}

result<proto::Request>
directory_state::make_submit(const proto::Request& x,
                             const proto::Reply& known) const {
  auto& name = flow_name_of(x.start_flow());
  auto run = make_requested_run(x.start_flow(), known.flows(), wall_clock_ms());
  if (!run && run.error().code == ec::not_found)
    read_cluster([&](const table_view& view) {
      run = no_such_definition(view, name, false);
    });
  if (!run)
    return run.error();
  auto flows = authors_in_run(x, run.value().flow(), known.flows());
  auto& started = flows.front();
  // Without the row of a member, `submit` would not restrict the run.
  result<> okay = to_error(not_leader(cluster_group).error());
  if (!started.is_member)
    okay = ok();
  else if (person_named_by(author_for(started.owner)).is_member())
    read_cluster([&](const table_view& view) {
      okay = check_parameter_rights(view, x, started, run.value().flow());
    });
  if (!okay)
    return okay.error();
  return submit_by_hand(x, started, flows, std::move(run.value()));
}

} // namespace coppice
