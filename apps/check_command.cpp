// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/check_command.hpp"

#include "apps/keeper/keeper_lock.hpp"
#include "config/node/data_folder.hpp"
#include "config/node/replica_records.hpp"
#include "files/chunks/chunk_folder.hpp"
#include "runtime/text/printable.hpp"
#include "storage/backup/backup_file.hpp"
#include "storage/check/group_check.hpp"

#include <cstdio>
#include <filesystem>
#include <optional>

namespace coppice {

namespace {

namespace fs = std::filesystem;

constexpr auto exit_intact = 0;
constexpr auto exit_damaged = 1;

int refuse_check(const std::string& why) {
  std::fprintf(stderr, "coppice check: %s\n", printable(why).c_str());
  return 2;
}

/// Prints the result for one replication group, and returns its exit code.
int report_group(const std::string& group, const std::optional<error>& damage,
                 const file_findings& tables) {
  auto text = damage ? damage->message
                     : "whole, " + std::to_string(tables.rows) + " rows";
  if (!damage && !tables.has_checksums && tables.rows > 0)
    text += "; some have no checksums, so only their pages were checked";
  std::printf("%s\n", printable(group + ": " + text).c_str());
  return damage ? exit_damaged : exit_intact;
}

/// Verifies the chunk files that the tables refer to, prints the result if
/// there are any, and returns the exit code.
/// @param read Reads and verifies one chunk file.
int check_chunks(const closed_tables& in, const auto& read) {
  auto rows = list_chunk_files(in);
  // If the tables cannot be read, `report_group` has already printed why.
  if (!rows || rows.value().empty())
    return exit_intact;
  auto& missing = rows.value();
  auto all = missing.size();
  std::erase_if(missing, [&](auto& x) { return read(x).has_value(); });
  auto text = missing.empty() ? "whole, " + std::to_string(all) + " files"
                              : describe_missing(in, missing);
  std::printf("chunks: %s\n", text.c_str());
  return missing.empty() ? exit_intact : exit_damaged;
}

int check_data(const fs::path& dir) {
  auto recorded = read_replica_records(dir).groups;
  auto groups = recorded;
  std::error_code err;
  for (fs::directory_iterator i{dir / groups_folder_name, err}, end;
       !err && i != end; i.increment(err))
    groups.insert(i->path().filename());
  if (err && err != std::errc::no_such_file_or_directory)
    return refuse_check("'" + dir.string()
                        + "' cannot be read: " + err.message());
  if (groups.empty())
    return refuse_check("'" + dir.string()
                        + "' is not the data folder of a manager");
  if (is_data_folder_in_use(dir))
    return refuse_check("a node runs on '" + dir.string()
                        + "'; it checks its data by itself, and 'coppice "
                          "status' shows what it finds");
  auto code = exit_intact;
  for (auto& group : groups) {
    auto found
      = check_group(dir / groups_folder_name / group, recorded.contains(group));
    if (!found)
      return refuse_check(found.error().message);
    code |= report_group(group, found.value().damage(), found.value().tables);
  }
  chunk_folder chunks{dir / chunks_folder_name};
  return code
         | check_chunks(tables_in_folder(dir / groups_folder_name,
                                         {groups.begin(), groups.end()}),
                        [&](auto& x) { return chunks.read(x, 0, x.size()); });
}

int check_backup(const fs::path& file) {
  auto backup = backup_file::open(file);
  if (!backup && backup.error().code != ec::corrupt_store)
    return refuse_check(backup.error().message);
  if (!backup) {
    std::printf("%s\n", printable(backup.error().message).c_str());
    return exit_damaged;
  }
  auto code = exit_intact;
  auto names = backup.value().group_names();
  for (size_t i = 0; i < names.size(); ++i) {
    auto found = backup.value().check(i);
    code |= report_group(names[i], found.damage(), found);
  }
  auto& from = backup.value();
  auto of_chunks
    = check_chunks({names, std::bind_front(&backup_file::check, &from)},
                   [&](auto& x) { return from.read_chunk(x); });
  if (!from.header().without_files())
    return code | of_chunks;
  std::printf("the backup was made with --without-files\n");
  return code;
}

void print_check_help() {
  std::printf(
    "Verifies a backup, or the data folder of a stopped manager, without\n"
    "changing it. Prints one line per replication group: 'whole' if it is\n"
    "intact, or else what is damaged. Also lists the tasks whose stored files\n"
    "are missing.\n\n"
    "Usage: coppice check PATH\n\n"
    "Exit codes: 0 no damage; 1 something is damaged, or the file is not a\n"
    "backup that this version can restore; 2 wrong usage, or PATH cannot be\n"
    "checked.\n\n"
    "Example: coppice check /backup/coppice-Mon\n");
}

} // namespace

int run_check_command(const std::vector<std::string>& args) {
  if (!args.empty() && (args[0] == "--help" || args[0] == "-h")) {
    print_check_help();
    return 0;
  }
  if (args.size() != 1 || args[0].starts_with('-'))
    return refuse_check("name one backup or data folder: coppice check PATH");
  std::error_code ignored;
  return fs::is_directory(args[0], ignored) ? check_data(args[0])
                                            : check_backup(args[0]);
}

} // namespace coppice
