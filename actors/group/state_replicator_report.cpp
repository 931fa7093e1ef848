// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What `coppice inspect` shows of the STATE_REPLICATOR.

#include "actors/group/state_replicator.hpp"
#include "actors/state_report.hpp"
#include "storage/consensus/membership.hpp"

#include <fmt/format.h>

namespace coppice {

std::string inspect_state(const state_replicator_state& x) {
  state_report out;
  auto& raft = *x.member;
  out.line(fmt::format("the log is committed up to {} in term {}{}",
                       raft.commit_index(), raft.term(),
                       raft.ready_to_lead() ? "; it leads" : ""));
  out.line(fmt::format("role: {}; entries {} to {}; tables of format {}{}",
                       to_string(raft.current_role()), raft.first_index(),
                       raft.last_index(), x.format,
                       x.disk_full ? "; the disk is full"
                       : x.intake  ? "; it is copying the leader's tables"
                                   : ""));
  out.line(fmt::format("{} commands wait, {} batches are in flight, {} "
                       "committed entries are not applied",
                       x.waiting.size(), x.flights.size(), x.backlog.size()));
  auto name_of = [&x, managers = x.roster()](uint64_t member) {
    for (auto& y : managers)
      if (manager_tag(y.name()) == tag_of(member))
        return y.name();
    return managers.empty() ? x.options.node
                            : "member " + std::to_string(member);
  };
  if (auto members = raft.members())
    out.list("members", members.value(), [&](const member_record& y) {
      auto is_self = y.id == raft.id();
      auto text = fmt::format("{}: {}, {}", name_of(y.id),
                              y.id == raft.leader() ? "leader"
                              : y.votes             ? "voter"
                                                    : "learner",
                              is_self                  ? "this manager"
                              : x.peers.contains(y.id) ? "connected"
                                                       : "not connected");
      if (raft.ready_to_lead() && !is_self)
        text += fmt::format(", has the log up to {}", raft.match_index(y.id));
      return text;
    });
  return out.text();
}

} // namespace coppice
