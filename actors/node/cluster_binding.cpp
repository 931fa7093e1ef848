// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/node/cluster_binding.hpp"

#include "runtime/os/files.hpp"
#include "runtime/os/folder_walk.hpp"
#include "runtime/os/log.hpp"
#include "runtime/text/utf8.hpp"
#include "worker/folders/unsaved_work.hpp"

#include <fmt/format.h>

#include <fstream>
#include <set>

namespace coppice {

namespace fs = std::filesystem;

namespace {

fs::path former_folder(const fs::path& root, uint64_t id) {
  return root / fmt::format("former-{:x}", id);
}

/// Moves the folders of all shards, as far as possible.
result<> move_shard_folders(const fs::path& from, const fs::path& to) {
  result<> out = ok();
  for (auto& x : entries_of(from)) {
    if (!x.filename().native().starts_with("shard-"))
      continue;
    std::error_code err;
    fs::create_directories(to, err);
    if (!err)
      fs::rename(x, to / x.filename(), err);
    if (err)
      out = error{ec::system_failure,
                  fmt::format("{}: {}", to.string(), err.message())};
  }
  return out;
}

result<> set_work_aside(const std::set<fs::path>& roots, uint64_t old_id,
                        uint64_t new_id) {
  for (auto& root : roots) {
    for (auto& x : entries_of(root))
      if (x.filename().native().starts_with("former-")
          && x != former_folder(root, old_id)
          && x != former_folder(root, new_id))
        remove_folder(x);
    COPPICE_TRY(move_shard_folders(root, former_folder(root, old_id)));
  }
  return ok();
}

result<> save_cluster_id(const fs::path& file, uint64_t id) {
  return replace_file(file, fmt::format("{:x}\n", id));
}

} // namespace

cluster_binding::cluster_binding(const node_config& config)
  : config_(config),
    file_(config.data.dir / "cluster-id") {
  // The file has one id, or during a switch the old and the new one.
  uint64_t id = 0;
  uint64_t next = 0;
  auto is_switching = !(std::ifstream{file_} >> std::hex >> id >> next).fail();
  const std::set roots{config.data.dir / "work", config.attempts_folder()};
  if (is_switching) {
    last_switch_ = set_work_aside(roots, id, next);
    if (auto saved = save_cluster_id(file_, last_switch_ ? next : id); !saved)
      last_switch_ = saved;
  }
  *id_ = is_switching && last_switch_ ? next : id;
  for (auto& root : roots)
    if (auto moved = move_shard_folders(former_folder(root, *id_), root);
        !moved)
      log::warn("cannot move logs and folders back to {}",
                moved.error().message);
}

void cluster_binding::confirm(uint64_t id) {
  if (id == 0 || id_->exchange(id) == id)
    return;
  if (auto done = save_cluster_id(file_, id); !done)
    log::warn("cannot save the id of the cluster: {}", done.error().message);
}

std::string cluster_binding::switch_to(uint64_t id, running_work running) {
  if (running.has_services)
    return "services";
  if (auto work = describe_unsaved_work(config_); !work.empty())
    return work;
  if (running.has_tasks)
    return "running tasks";
  // After a failed switch, another restart would only fail again.
  auto noted
    = last_switch_
        ? replace_file(file_, fmt::format("{:x} {:x}\n", id_->load(), id))
        : last_switch_;
  if (!noted)
    return "files that it cannot set aside (remove the cause, and restart it): "
           + to_valid_utf8(noted.error().message);
  log::warn(
    "node {} is idle, and restarts to join another cluster of the same name",
    config_.node.id);
  return {};
}

} // namespace coppice
