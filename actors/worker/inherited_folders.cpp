// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/inherited_folders.hpp"

#include "runtime/os/files.hpp"
#include "runtime/os/folder_walk.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/own_thread.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "worker/commands/stray_processes.hpp"
#include "worker/folders/folder_record.hpp"
#include "worker/folders/stable_path.hpp"
#include "worker/folders/temporary_folder.hpp"

#include <unistd.h>

#include <cerrno>
#include <memory>
#include <set>

namespace fs = std::filesystem;

namespace coppice {

namespace {

/// Makes *to* a relative symlink to the folder *from*, which is next to it.
result<> link_sibling(const fs::path& from, const fs::path& to) {
  COPPICE_TRY(make_folders(to.parent_path()));
  if (::symlink(follow_takeover(from).filename().c_str(), to.c_str()) != 0)
    return file_refusal(to, "cannot be created", errno);
  return ok();
}

std::shared_future<void>
start_killing_strays(const fs::path& attempts,
                     const std::set<std::string>& names) {
  auto done = std::make_shared<std::promise<void>>();
  std::shared_future<void> out = done->get_future();
  auto kill = [=] {
    kill_stray_processes(attempts, names);
    done->set_value();
    for (auto& name : names)
      remove_temporary_folder(attempts / name);
  };
  if (!run_in_own_thread(kill))
    kill();
  return out;
}

} // namespace

result<> link_takeover(const attempt_paths& paths, const attempt_key& from,
                       const attempt_key& to) {
  auto old = paths.folder(from);
  COPPICE_TRY(link_sibling(old, paths.folder(to)));
  if (follow_takeover(old) != old)
    ::unlink(old.c_str());
  return link_sibling(paths.log_file(from), paths.log_file(to));
}

std::map<attempt_key, attempt_key> read_takeovers(const attempt_paths& paths) {
  std::map<attempt_key, attempt_key> out;
  for (auto& path : entries_of(paths.work() / "attempts")) {
    auto key = parse_folder_name(path.filename());
    auto first = parse_folder_name(follow_takeover(path).filename());
    if (key && first && *key != *first)
      out[*first] = std::max(out[*first], *key);
  }
  return out;
}

std::shared_future<void>
retire_attempt_folders(const attempt_paths& paths,
                       const std::vector<attempt_key>& adopted,
                       const last_words& ends) {
  const std::set<attempt_key> running{adopted.begin(), adopted.end()};
  std::set<attempt_key> succeeded;
  for (auto& x : ends)
    if (x.outcome() == proto::SUCCEEDED)
      succeeded.insert(to_attempt_key(x.id(), x.attempt()));
  // Use a new subfolder, because an earlier removal may not have finished.
  auto to = paths.retired() / std::to_string(wall_clock_ms());
  auto attempts = paths.work() / "attempts";
  auto takeovers = read_takeovers(paths);
  std::set<std::string> ended;
  for (auto& from : entries_of(attempts)) {
    std::error_code err;
    auto key = parse_folder_name(from.filename());
    if (auto i = key ? takeovers.find(*key) : takeovers.end();
        i != takeovers.end())
      key = i->second;
    if (key && running.contains(*key))
      continue;
    ended.insert(from.filename());
    leave_stable_path(from);
    auto is_kept = key && !is_symlink(from, err);
    // The folder of a successful attempt is kept too, because it may have files
    // that are not outputs.
    if (is_kept && succeeded.contains(*key))
      mark_as_succeeded(from);
    if (is_kept
        && move_to_kept_folders(from,
                                paths.shelf() / attempt_folder_name(*key)))
      continue;
    fs::create_directories(to, err);
    fs::rename(from, to / from.filename(), err);
    if (err)
      log::warn("executor cannot remove the old attempt {}: {}", from.string(),
                err.message());
  }
  free_stable_paths(attempts);
  return ended.empty() ? std::shared_future<void>{}
                       : start_killing_strays(attempts, ended);
}

reusable_folders find_reusable_folders(const attempt_paths& paths) {
  reusable_folders out;
  for (auto& path : entries_of(paths.shelf())) {
    auto key = parse_folder_name(path.filename());
    auto record = key ? read_record(path) : std::nullopt;
    if (record && out[key->task].attempt < key->attempt)
      out[key->task]
        = {key->attempt, !record->is_saved() && !record->needs_change()};
  }
  return out;
}

} // namespace coppice
