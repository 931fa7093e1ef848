// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/group/group_storage.hpp"

#include "runtime/os/files.hpp"
#include "storage/check/group_check.hpp"

#include <utility>

namespace coppice {

namespace {

check_step first_step(const storage_options& x) {
  return x.checks_all ? check_step{} : check_step{{}, quick_check_bytes};
}

result<std::shared_ptr<tables>>
open_checked(const std::filesystem::path& folder, const group_findings& found,
             const storage_options& how) {
  if (auto& why = found.tables.broken)
    return std::shared_ptr{
      tables::unusable(folder / tables_folder_name, *why, found.log.base)};
  tables_options options;
  options.environment.map_size_bytes = how.map_size_bytes;
  auto opened = open_tables(folder, options);
  if (!opened && opened.error().code == ec::corrupt_store)
    return std::shared_ptr{tables::unusable(folder / tables_folder_name,
                                            opened.error(), found.log.base)};
  if (!opened)
    return opened.as_failure();
  auto& file = opened.value()->environment();
  for (auto& x : found.tables.bad_rows)
    file.damage().add(file.dir() / lmdb_file_name, x);
  return std::shared_ptr{std::move(opened.value())};
}

} // namespace

bool group_storage::blank() const {
  return log && log->last_index() == 0 && store->applied() == 0;
}

result<group_storage> open_group(const std::filesystem::path& folder,
                                 bool had_log, const storage_options& options) {
  auto found = check_group(folder, had_log, first_step(options));
  if (!found)
    return found.as_failure();
  group_storage x{folder, had_log};
  x.damage = found.value().log.damage;
  if (x.damage)
    return x;
  auto log
    = lmdb_log_store::open(folder / log_folder_name, options.map_size_bytes);
  if (!log && log.error().code == ec::corrupt_store) {
    x.damage
      = file_is_damaged(found.value().log.file.file, log.error().message);
    return x;
  }
  auto store = log ? open_checked(folder, found.value(), options) : log.error();
  if (!store)
    return store.as_failure();
  x.log = std::move(log.value());
  x.store = std::move(store.value());
  x.damage = x.store->environment().damage().broken();
  if (had_log)
    return x;
  // Each environment has synced its own name, but not those above it.
  for (auto& above : {folder / "..", folder / "../.."})
    if (auto synced = sync_folder(above); !synced)
      return synced.as_failure();
  return x;
}

result<std::shared_ptr<tables>>
reopen_tables(const std::filesystem::path& folder,
              const storage_options& options) {
  auto found = COPPICE_TRY(check_group(folder, false, first_step(options)));
  return open_checked(folder, found, options);
}

} // namespace coppice
