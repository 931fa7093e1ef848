// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/check/group_check.hpp"

#include "runtime/os/files.hpp"
#include "storage/old_formats.hpp"
#include "storage/tables/tables_impl.hpp"
#include "storage/tables/tables_transfer.hpp"

#include <string>
#include <utility>

namespace coppice {

namespace {

constexpr auto lost_marker_file_name = "LOST";

error missing_file_error(const std::filesystem::path& file) {
  return {ec::corrupt_store, "'" + file.string() + "' is missing or empty"};
}

uint64_t applied_index_in(const file_findings& x) {
  auto row = x.meta.find(applied_key);
  auto end = row == x.meta.end() ? std::nullopt : decode_log_base(row->second);
  return end ? end->position.index : 0;
}

} // namespace

result<> mark_log_as_lost(const std::filesystem::path& folder,
                          const error& why) {
  return replace_file(folder / lost_marker_file_name, why.message);
}

result<group_findings> check_group(const std::filesystem::path& folder,
                                   bool had_log, const check_step& step) {
  auto log = check_log(folder / log_folder_name);
  if (!log)
    return log.as_failure();
  auto dir = current_tables(folder);
  auto rows = check_folder(dir, checksums_format, step);
  if (!rows)
    return rows.as_failure();
  if (rows.value().format > tables_format)
    return newer_format(dir, rows.value().format, tables_format);
  group_findings out{std::move(log.value()), std::move(rows.value())};
  if (had_log && !out.log.damage && out.log.file.format == 0)
    out.log.damage = missing_file_error(out.log.file.file);
  if (auto why = read_file(folder / lost_marker_file_name))
    out.log.damage = error{ec::corrupt_store, why.value()};
  auto applied = applied_index_in(out.tables);
  auto base = out.log.base.position.index;
  if (out.tables.broken || applied >= base)
    return out;
  out.tables.broken
    = applied == 0
        ? missing_file_error(out.tables.file)
        : file_is_damaged(out.tables.file, "it ends at entry "
                                             + std::to_string(applied)
                                             + ", but the log begins after "
                                             + std::to_string(base));
  return out;
}

} // namespace coppice
