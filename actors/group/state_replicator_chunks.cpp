// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the STATE_REPLICATOR that keeps chunk files on a majority.

#include "actors/group/state_replicator.hpp"
#include "storage/consensus/membership.hpp"
#include "storage/rows/file_rows.hpp"

#include <algorithm>

namespace coppice {

void state_replicator_state::share_members() {
  auto members
    = has_chunk_files() ? member->members() : std::vector<member_record>{};
  if (!members || members.value().empty())
    return;
  options.chunks->cluster.with([&](chunk_cluster& x) {
    x.voters = voters_of(members.value());
    x.members.clear();
    for (auto& y : members.value())
      x.members.push_back(y.id);
  });
}

bool state_replicator_state::are_chunks_safe(const proto::Command& x) {
  auto& holders = x.store_files().holders();
  if (holders.empty())
    return true;
  auto members = member->members();
  return members
         && chunk_cluster{.voters = voters_of(members.value())}.is_majority(
           holders);
}

bool state_replicator_state::have_chunks(const std::vector<member_record>& xs,
                                         uint64_t newcomer) {
  if (!has_chunk_files())
    return true;
  // Until the last membership change is applied, the tables may not list all
  // chunks that were stored before it.
  auto newest = member->members();
  auto applied = decode_members(store->position().configuration.data);
  auto head = store->read(
    [](const table_view& view, uint64_t) { return get_files_head(view); });
  if (!newest || !applied || !head || newest.value() != applied.value())
    return false;
  share_members();
  return care.gate.allows({voters_of(xs), newcomer}, options.chunks->snapshot(),
                          head.value().last_chunk(), self->clock().now());
}

void state_replicator_state::show_copying(proto::ManagersReply& out) const {
  if (!options.chunks || !(is_cluster() || has_chunk_files()))
    return;
  auto files = options.chunks->snapshot();
  if (files.voters.empty())
    return;
  for (auto& x : *out.mutable_managers()) {
    auto votes = std::ranges::count(files.voters, x.member()) > 0;
    x.set_copies_files(!votes && !x.removed() && x.connected());
    if (x.copies_files() && x.role() == proto::Manager::VOTER)
      x.set_role(proto::Manager::LEARNER);
    auto former
      = std::ranges::find(files.voters, manager_tag(x.name()), tag_of);
    if (x.removed() && x.role() == proto::Manager::NONE
        && former != files.voters.end()) {
      x.set_member(*former);
      x.set_role(proto::Manager::VOTER);
      x.set_connected(files.peers.contains(*former));
    }
  }
}

std::optional<error>
state_replicator_state::refuse_old_backup(const proto::BackupRequest& x) const {
  if (x.knows_chunks() || !has_chunk_files())
    return std::nullopt;
  auto first = store->read([](const table_view& view, uint64_t) {
    return get_chunk_files(view, 0, 1);
  });
  if (first && first.value().empty())
    return std::nullopt;
  return error{ec::invalid_argument,
               "this version of 'coppice backup' would leave out large files; "
               "use the version of the managers"};
}

} // namespace coppice
