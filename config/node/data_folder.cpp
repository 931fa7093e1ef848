// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/data_folder.hpp"

#include "config/node/replica_records.hpp"
#include "files/chunks/chunk_folder.hpp"
#include "runtime/os/files.hpp"
#include "runtime/text/strings.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <functional>
#include <limits>
#include <numeric>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <utility>

namespace coppice {

namespace fs = std::filesystem;

namespace {

constexpr const char* version_file = "VERSION";
constexpr const char* incarnation_file = "incarnation";

/// Marks where a data folder was deleted while its node ran.
constexpr const char* deleted_file = "DELETED";

/// Groups of an unfinished restore.
constexpr const char* restoring_folder = "groups.restoring";

/// Free space below which a disk counts as full.
constexpr uintmax_t scarce_bytes = uintmax_t{1} << 20;

error refuse(ec code, const fs::path& file, const std::string& why) {
  return {code, "'" + file.string() + "' " + why};
}

error storage_error(const fs::path& file, const char* what) {
  return refuse(ec::storage_failure, file,
                std::string{what} + ": " + std::strerror(errno));
}

/// Reads a file that holds one number and a line feed.
std::optional<uint64_t> read_number(const fs::path& file) {
  auto text = read_file(file);
  if (!text)
    return std::nullopt;
  std::string_view rest = text.value();
  auto x = take_number<uint64_t>(rest);
  return rest == "\n" ? x : std::nullopt;
}

/// Replaces *name* so that a crash leaves the old number or the new one.
result<> write_number(const fs::path& dir, const char* name, uint64_t x) {
  return replace_file(dir / name, std::to_string(x) + "\n");
}

/// Returns whether *name* may be left of a half-created data folder. Chunks
/// prove themselves, so a new manager can start with those of a former one. A
/// mount point has lost+found.
bool is_of_creation(const std::string& name) {
  return name == lock_file_name || name == chunks_folder_name
         || name == "lost+found" || name == std::string{version_file} + ".tmp";
}

/// Returns whether *name* may be left of an unfinished restore, or of a data
/// folder that is new.
bool is_of_restore(const std::string& name) {
  return name == restoring_folder || name == version_file
         || name == member_file_name || name == deleted_file
         || name == std::string{member_file_name} + ".tmp";
}

/// Returns whether VERSION is damaged in a folder that is certainly a
/// manager's.
bool has_lost_version(const fs::path& dir) {
  std::error_code ignored;
  return read_number(dir / version_file).value_or(0) == 0
         && !fs::exists(dir / deleted_file, ignored)
         && read_replica_records(dir).member;
}

/// Returns whether *x* may be *y* with a flipped bit.
bool differs_in_a_digit(uint64_t x, uint64_t y) {
  auto a = std::to_string(x);
  auto b = std::to_string(y);
  a.insert(0, b.size() - std::min(a.size(), b.size()), '0');
  return a.size() == b.size()
         && std::inner_product(a.begin(), a.end(), b.begin(), 0, std::plus{},
                               std::not_equal_to{})
              == 1;
}

/// Makes the file with the member number and the records agree.
result<> mend_member(const fs::path& dir) {
  auto recorded = read_replica_records(dir).member;
  auto stored = read_number(dir / member_file_name);
  if (!recorded || stored == recorded)
    return ok();
  if (!stored || differs_in_a_digit(*stored, *recorded))
    return write_number(dir, member_file_name, *recorded);
  // A version without records has become another member since.
  std::error_code ignored;
  fs::remove_all(dir / records_folder_name, ignored);
  return ok();
}

result<> check_version(const fs::path& file) {
  auto version = read_number(file);
  if (!version || *version == 0)
    return refuse(ec::corrupt_store, file, "does not contain a format number");
  if (*version > data_format)
    return refuse(ec::corrupt_store, file.parent_path(),
                  "was written by a newer version of Coppice: its format is "
                    + std::to_string(*version) + ", this version supports "
                    + std::to_string(data_format));
  if (*version < data_format)
    return refuse(
      ec::corrupt_store, file.parent_path(),
      "has the format " + std::to_string(*version)
        + ", which no release of Coppice reads: choose another folder");
  return ok();
}

/// Returns the names in *dir*, none if it does not exist; an error if it is not
/// a folder or cannot be read.
result<std::set<std::string>> names_in(const fs::path& dir) {
  std::set<std::string> names;
  std::error_code err;
  auto type = fs::status(dir, err).type();
  if (type == fs::file_type::not_found)
    return names;
  if (type != fs::file_type::none && type != fs::file_type::directory)
    return refuse(ec::conflict, dir, "is not a folder");
  for (fs::directory_iterator i{dir, err}, end; !err && i != end;
       i.increment(err))
    names.insert(i->path().filename().string());
  if (err)
    return refuse(ec::system_failure, dir, "cannot be read: " + err.message());
  return names;
}

} // namespace

result<> check_data_folder(const fs::path& dir) {
  auto names = names_in(dir);
  if (!names)
    return names.as_failure();
  if (names.value().contains(restoring_folder))
    return refuse(
      ec::conflict, dir,
      "contains an unfinished restore: restore again, or remove the folder");
  if (has_lost_version(dir))
    return ok();
  if (names.value().contains(version_file))
    return check_version(dir / version_file);
  if (names.value().contains(deleted_file))
    return refuse(ec::conflict, dir,
                  "was deleted while its node ran, and all data of the node "
                  "with it: restore a backup ('coppice restore'), or remove "
                  "the folder to start with an empty node");
  for (auto& name : names.value())
    if (!is_of_creation(name))
      return refuse(ec::conflict, dir,
                    "contains files, but is not a data folder of Coppice: it "
                    "has no file VERSION");
  return ok();
}

bool is_data_folder(const fs::path& dir) {
  std::error_code ignored;
  return fs::exists(dir / version_file, ignored) || has_lost_version(dir);
}

result<> create_data_folder(const fs::path& dir) {
  COPPICE_TRY(check_data_folder(dir));
  std::error_code err;
  if (fs::exists(dir / version_file, err) && !has_lost_version(dir))
    return ok();
  auto made = fs::create_directories(dir, err);
  if (err)
    return refuse(ec::storage_failure, dir,
                  "cannot be created: " + err.message());
  if (made) // Payloads of tasks are private.
    fs::permissions(dir, fs::perms::owner_all, err);
  COPPICE_TRY(write_number(dir, version_file, data_format));
  auto parent = fs::absolute(dir, err).lexically_normal().parent_path();
  return err ? ok() : sync_folder(parent);
}

result<uint64_t> member_number(const fs::path& dir, uint32_t tag) {
  COPPICE_TRY(mend_member(dir));
  auto file = dir / member_file_name;
  std::error_code err;
  if (fs::exists(file, err)) {
    auto stored = read_number(file);
    if (!stored || *stored == 0)
      return refuse(ec::corrupt_store, file,
                    "does not contain a member number");
    if (*stored >> 32 != tag)
      return refuse(ec::conflict, dir,
                    "belongs to a manager with another name; a manager must "
                    "keep its node.id");
    return *stored;
  }
  auto drawn = uint64_t{tag} << 32 | std::random_device{}();
  COPPICE_TRY(write_number(dir, member_file_name, drawn));
  return drawn;
}

result<uint64_t> next_incarnation(const fs::path& dir,
                                  std::chrono::system_clock::time_point now) {
  using std::chrono::milliseconds;
  // If the number is damaged or gone, the clock alone has to do.
  auto last = read_number(dir / incarnation_file).value_or(0);
  if (last == std::numeric_limits<uint64_t>::max())
    last = 0;
  auto since_epoch = now.time_since_epoch();
  auto wall = std::chrono::duration_cast<milliseconds>(since_epoch).count();
  auto next
    = std::max(last + 1, static_cast<uint64_t>(std::max<int64_t>(wall, 0)));
  COPPICE_TRY(write_number(dir, incarnation_file, next));
  return next;
}

void forget_lost_member(const fs::path& dir) {
  std::error_code err;
  auto has = [&](auto* name) { return fs::exists(dir / name, err) || err; };
  if (has(groups_folder_name)
      || (has(member_file_name) && read_replica_records(dir).member))
    return;
  fs::remove(dir / member_file_name, err);
  fs::remove_all(dir / records_folder_name, err);
}

// -- restore ------------------------------------------------------------------

result<> check_restorable(const fs::path& dir) {
  auto names = names_in(dir);
  if (!names)
    return names.as_failure();
  // Anything else there was created to save the data of the node.
  if (names.value().contains(deleted_file))
    return ok();
  for (auto& name : names.value())
    if (!is_of_creation(name) && !is_of_restore(name)
        && !(name == records_folder_name
             && names.value().contains(restoring_folder)))
      return refuse(
        ec::conflict, dir,
        "contains '" + name
          + "', but a backup can only be restored to an empty folder: stop the "
            "node if it runs, and move the folder away or "
            "choose another data.dir");
  return ok();
}

result<fs::path> begin_restore(const fs::path& dir) {
  abandon_restore(dir);
  // Create this folder first: it keeps nodes from starting here.
  auto groups = dir / restoring_folder;
  std::error_code err;
  fs::create_directory(groups, err);
  if (err)
    return refuse(ec::storage_failure, groups,
                  "cannot be created: " + err.message());
  if (auto done = write_number(dir, version_file, data_format); !done)
    return done.as_failure();
  return groups;
}

result<> finish_restore(const fs::path& dir) {
  auto groups = dir / restoring_folder;
  COPPICE_TRY(sync_folder(groups));
  if (rename(groups.c_str(), (dir / groups_folder_name).c_str()) != 0)
    return storage_error(groups, "cannot be renamed");
  COPPICE_TRY(sync_folder(dir));
  std::error_code err;
  auto parent = fs::absolute(dir, err).lexically_normal().parent_path();
  return err ? ok() : sync_folder(parent);
}

void abandon_restore(const fs::path& dir) {
  std::error_code ignored;
  if (fs::exists(dir / deleted_file, ignored))
    fs::remove_all(dir / groups_folder_name, ignored);
  for (auto name : {deleted_file, member_file_name, records_folder_name,
                    version_file, restoring_folder})
    fs::remove_all(dir / name, ignored);
}

void mark_deleted(const fs::path& dir) {
  std::error_code ignored;
  fs::create_directories(dir, ignored);
  std::ofstream{dir / deleted_file}
    << "This was the data folder of a Coppice node. It was deleted while the "
       "node ran.\n";
}

bool is_disk_full(const fs::path& dir) {
  std::error_code err;
  auto disk = fs::space(dir, err);
  return !err && disk.available < scarce_bytes;
}

} // namespace coppice
