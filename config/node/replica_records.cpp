// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/replica_records.hpp"

#include "config/node/data_folder.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/text/strings.hpp"

#include <fcntl.h>

#include <cerrno>
#include <string_view>
#include <vector>

namespace coppice {

namespace fs = std::filesystem;

namespace {

constexpr auto reset_marker_folder = "damaged.next";

constexpr std::string_view damaged_folder_prefix = "damaged-";

std::vector<std::string> file_names_in(const fs::path& dir) {
  std::vector<std::string> out;
  std::error_code err;
  for (fs::directory_iterator i{dir, err}, end; !err && i != end;
       i.increment(err))
    out.push_back(i->path().filename());
  return out;
}

result<> make_durable_folder(const fs::path& dir) {
  std::error_code err;
  fs::create_directory(dir, err);
  if (err)
    return file_refusal(dir, "cannot be created", err.value());
  return sync_folder(dir.parent_path());
}

} // namespace

replica_records read_replica_records(const fs::path& dir) {
  replica_records out;
  for (auto& name : file_names_in(dir / records_folder_name)) {
    std::string_view rest = name;
    auto member = take_number<uint64_t>(rest);
    if (!member || !rest.starts_with('.'))
      continue;
    out.member = *member;
    out.groups.emplace(rest.substr(1));
  }
  return out;
}

result<> record_replica(const fs::path& dir, uint64_t member,
                        const std::string& group) {
  auto folder = dir / records_folder_name;
  COPPICE_TRY(make_durable_folder(folder));
  auto file = folder / (std::to_string(member) + '.' + group);
  if (!unique_fd{::open(file.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600)})
    return file_refusal(file, "cannot be created", errno);
  return sync_folder(folder);
}

// -- regeneration -------------------------------------------------------------

result<> order_new_replicas(const fs::path& dir) {
  return make_durable_folder(dir / reset_marker_folder);
}

result<> set_replicas_aside(const fs::path& dir, uint64_t number) {
  auto order = dir / reset_marker_folder;
  std::error_code err;
  if (!fs::exists(order, err))
    return ok();
  for (auto* name : {groups_folder_name, records_folder_name, member_file_name})
    if (fs::rename(dir / name, order / name, err);
        err && err != std::errc::no_such_file_or_directory)
      return file_refusal(dir / name, "cannot be set aside", err.value());
  // Make the moves durable, and remove the marker before new replicas are
  // created. Otherwise a restart would set the new replicas aside too.
  for (auto& folder : {order, dir})
    COPPICE_TRY(sync_folder(folder));
  fs::rename(
    order, dir / (std::string{damaged_folder_prefix} + std::to_string(number)),
    err);
  if (err)
    return file_refusal(order, "cannot be renamed", err.value());
  return sync_folder(dir);
}

std::optional<std::set<std::string>> groups_set_aside(const fs::path& dir) {
  std::optional<std::set<std::string>> out;
  for (auto& name : file_names_in(dir)) {
    if (!name.starts_with(damaged_folder_prefix))
      continue;
    auto& all = out ? *out : out.emplace();
    all.merge(read_replica_records(dir / name).groups);
  }
  return out;
}

void discard_set_aside(const fs::path& dir) {
  std::error_code ignored;
  for (auto& name : file_names_in(dir))
    if (name.starts_with(damaged_folder_prefix))
      fs::remove_all(dir / name, ignored);
}

uint64_t size_of_groups(const fs::path& dir) {
  uint64_t out = 0;
  std::error_code err;
  for (fs::recursive_directory_iterator i{dir / groups_folder_name, err}, end;
       !err && i != end; i.increment(err))
    if (std::error_code gone; i->is_regular_file(gone))
      if (auto size = i->file_size(gone); !gone)
        out += size;
  return out;
}

} // namespace coppice
