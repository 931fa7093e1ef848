// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/launcher/process_owners.hpp"

#include "apps/launcher/command_start.hpp"
#include "runtime/os/launch_id.hpp"

#include <unistd.h>

#include <algorithm>
#include <utility>

namespace coppice {

void process_owners::add(uint64_t id, pid_t pid, bool runs,
                         std::vector<file_id> outputs) {
  outputs_[id] = std::move(outputs);
  orphans_[id];
  sessions_[pid] = id;
  if (runs)
    owners_[pid] = id;
}

void process_owners::remove(uint64_t id, pid_t pid) {
  for (auto orphan : orphans_[id])
    owners_.erase(orphan);
  orphans_.erase(id);
  outputs_.erase(id);
  // A new command may have got the pid of an empty session.
  if (auto i = sessions_.find(pid); i != sessions_.end() && i->second == id)
    sessions_.erase(i);
}

std::optional<uint64_t> process_owners::release(pid_t pid) {
  auto found = owners_.extract(pid);
  if (!found)
    return std::nullopt;
  std::erase(orphans_[found.mapped()], pid);
  return found.mapped();
}

void process_owners::refresh() {
  pids_without_owner_.clear();
  for (auto pid : own_children()) {
    if (owners_.contains(pid))
      continue;
    auto id = find_owner(pid);
    if (!id) {
      pids_without_owner_.push_back(pid);
    } else if (auto i = orphans_.find(*id); i != orphans_.end()) {
      i->second.push_back(pid);
      owners_[pid] = *id;
    } else {
      kill_tree(pid);
    }
  }
}

void process_owners::kill_unknown() {
  for (auto pid : std::exchange(pids_without_owner_, {}))
    if (orphans_.empty())
      kill_tree(pid);
}

std::vector<pid_t> process_owners::orphans_of(uint64_t id) const {
  auto i = orphans_.find(id);
  return i == orphans_.end() ? std::vector<pid_t>{} : i->second;
}

std::optional<uint64_t> process_owners::find_owner(pid_t pid) const {
  if (auto id = groups_.owner_of(pid))
    return id;
  if (auto i = sessions_.find(getsid(pid)); i != sessions_.end())
    return i->second;
  auto id = launch_id_of(pid);
  auto is_foreign
    = id && std::ranges::any_of(sessions_, [&](auto& main) {
        return main.second == *id && have_different_users(pid, main.first);
      });
  return id && !is_foreign ? id : find_writer(pid);
}

std::optional<uint64_t> process_owners::find_writer(pid_t pid) const {
  std::vector<file_id> open;
  for (auto fd : {STDOUT_FILENO, STDERR_FILENO, progress_descriptor})
    if (auto file = file_of(pid, fd))
      open.push_back(*file);
  std::vector<uint64_t> found;
  for (auto& [id, files] : outputs_)
    if (std::ranges::find_first_of(files, open) != files.end())
      found.push_back(id);
  return found.size() == 1 ? std::optional{found[0]} : std::nullopt;
}

} // namespace coppice
