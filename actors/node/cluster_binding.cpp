// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/node/cluster_binding.hpp"

#include "runtime/os/files.hpp"
#include "runtime/os/folder_walk.hpp"
#include "runtime/os/log.hpp"

#include <fmt/format.h>

#include <fstream>
#include <set>

namespace coppice {

namespace fs = std::filesystem;

namespace {

fs::path former_folder(const fs::path& root, uint64_t id) {
  return root / fmt::format("former-{:x}", id);
}

/// Moves the folders of all shards.
void move_shard_folders(const fs::path& from, const fs::path& to) {
  for (auto& x : entries_of(from)) {
    if (!x.filename().native().starts_with("shard-"))
      continue;
    std::error_code err;
    fs::create_directories(to, err);
    fs::rename(x, to / x.filename(), err);
    if (!err)
      continue;
    log::warn("cannot move {}, and removes it: {}", x.string(), err.message());
    remove_folder(x);
  }
}

void set_work_aside(const fs::path& root, uint64_t old_id, uint64_t new_id) {
  for (auto& x : entries_of(root))
    if (x.filename().native().starts_with("former-")
        && x != former_folder(root, old_id) && x != former_folder(root, new_id))
      remove_folder(x);
  move_shard_folders(root, former_folder(root, old_id));
}

} // namespace

cluster_binding::cluster_binding(const node_config& config)
  : file_(config.data.dir / "cluster-id") {
  // The file has one id, or during a switch the old and the new one.
  uint64_t id = 0;
  uint64_t next = 0;
  auto is_switching = !(std::ifstream{file_} >> std::hex >> id >> next).fail();
  const std::set roots{config.data.dir / "work", config.attempts_folder()};
  *id_ = is_switching ? next : id;
  if (is_switching) {
    for (auto& root : roots)
      set_work_aside(root, id, next);
    if (auto done = replace_file(file_, fmt::format("{:x}\n", next)); !done) {
      log::warn("cannot join another cluster: {}", done.error().message);
      *id_ = id;
      return;
    }
  }
  for (auto& root : roots)
    move_shard_folders(former_folder(root, *id_), root);
}

void cluster_binding::confirm(uint64_t id) {
  if (id == 0 || id_->exchange(id) == id)
    return;
  if (auto done = replace_file(file_, fmt::format("{:x}\n", id)); !done)
    log::warn("cannot save the id of the cluster: {}", done.error().message);
}

result<> cluster_binding::switch_to(uint64_t id) {
  return replace_file(file_, fmt::format("{:x} {:x}\n", id_->load(), id));
}

} // namespace coppice
