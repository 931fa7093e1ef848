// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/script/snapshot.hpp"

#include "apps/render/text.hpp"
#include "files/attempt_files.hpp"
#include "files/file_copy.hpp"
#include "files/file_scan.hpp"
#include "files/folder_snapshot.hpp"
#include "files/internal_file.hpp"
#include "runtime/os/files.hpp"
#include "runtime/worker/copy_schedule.hpp"
#include "worker/folders/checkpoint_file.hpp"

#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <system_error>

namespace coppice {

namespace {

error cannot_copy(const scanned_file& x) {
  return {ec::system_failure, "cannot copy " + quote(x.from.string()) + ": "
                                + std::strerror(errno)};
}

result<> copy_entry(const scanned_file& x, const std::filesystem::path& to) {
  if (x.entry.kind() == proto::FileEntry::FILE) {
    COPPICE_TRY(copy_scanned(x, to));
    return ok();
  }
  auto failed = x.entry.kind() == proto::FileEntry::LINK
                  ? ::symlink(x.entry.target().c_str(), to.c_str())
                  : ::mkdir(to.c_str(), x.entry.mode() | 0700);
  return failed != 0 ? result<>{cannot_copy(x)} : ok();
}

result<> copy_tree(const std::filesystem::path& from,
                   const std::filesystem::path& draft) {
  // Exclude Coppice's own files: the source may be the attempt's folder itself.
  const file_source top{from, checkpoint_entry};
  auto scan
    = COPPICE_TRY(scan_files({top}, {.excludes = {".coppice-*"}, .top = top}));
  // Refuse an empty checkpoint: a failed write must not replace a good one.
  if (scan.files.size() == 1 && scan.files[0].entry.size() == 0)
    return error{ec::invalid_argument, from.string() + " is empty"};
  auto done = make_folders(draft);
  for (auto& x : scan.files)
    if (done)
      done = copy_entry(x, draft / x.entry.path());
  return done;
}

/// Has *write* fill a new folder, which then replaces the folder *place*.
result<std::filesystem::path>
replace_snapshot(const std::filesystem::path& place, const auto& write) {
  auto draft = place.string() + "-" + std::to_string(::getpid());
  auto former = draft + "-former";
  result<> done = write(std::filesystem::path{draft});
  std::error_code err;
  if (done) {
    std::filesystem::rename(place, former, err); // The node may have taken it.
    std::filesystem::rename(draft, place, err);
  }
  if (done && err)
    done = error{ec::system_failure,
                 "cannot write " + place.string() + ": " + err.message()};
  for (auto& path : {draft, former})
    std::filesystem::remove_all(path, err);
  if (!done)
    return done.error();
  return place;
}

/// Returns whether the command is about to be stopped.
bool is_last_chance(const std::filesystem::path& folder) {
  std::error_code ignored;
  return exists(folder / "checkpoint-wanted", ignored)
         || exists(folder / stopping_name, ignored);
}

} // namespace

result<std::filesystem::path>
write_snapshot(const std::filesystem::path& folder,
               const std::filesystem::path& from) {
  return replace_snapshot(folder / snapshot_name,
                          [&](auto&& draft) { return copy_tree(from, draft); });
}

result<std::filesystem::path>
write_folder_snapshot(const attempt_folders& folders,
                      const std::filesystem::path& from) {
  using clock = std::chrono::steady_clock;
  if (std::error_code ignored; std::filesystem::is_empty(from, ignored))
    return error{ec::invalid_argument, from.string() + " is empty"};
  auto& folder = folders.attempt;
  auto began = clock::now();
  snapshot_budget budget;
  if (auto bytes = read_internal_file(folder / snapshot_budget_entry, {});
      bytes.size() == sizeof(budget))
    std::memcpy(&budget, bytes.data(), bytes.size());
  if (began < budget.allowed_at && !is_last_chance(folder))
    return std::filesystem::path{};
  const placed_inputs placed{folder, std::nullopt};
  auto saved = folder_snapshot::read(folder / saved_list_entry, {});
  auto needs_copy = [&](const scanned_file& x) {
    return !placed.contains(x) && !saved.find_stored(x);
  };
  auto out = replace_snapshot(folder / moment_entry, [&](auto&& draft) {
    auto x = capture_snapshot({{{}, folder, folders.work, {}},
                               read_snapshot_rules(folder),
                               placed,
                               saved,
                               std::filesystem::absolute(from)},
                              {draft, needs_copy});
    if (!x)
      return result<>{x.error()};
    began += x.value().named_copy_time;
    return x.value().write(draft / snapshot_list_entry);
  });
  budget.charge(began, clock::now() - began);
  std::ignore = write_internal_file(
    folder / snapshot_budget_entry,
    {reinterpret_cast<const char*>(&budget), sizeof(budget)});
  if (out || !write_internal_file(folder / refusal_name, out.error().message))
    return out;
  return folder / refusal_name;
}

} // namespace coppice
