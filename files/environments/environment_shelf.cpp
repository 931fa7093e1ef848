// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/environments/environment_shelf.hpp"

#include "files/environments/inventory.hpp"
#include "files/file_access.hpp"
#include "files/file_scan.hpp"
#include "files/target_folder.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/folder_walk.hpp"
#include "runtime/os/wall_clock.hpp"

#include <unistd.h>

#include <fstream>
#include <random>

namespace coppice {

namespace {

namespace fs = std::filesystem;

constexpr int64_t build_failure_retention_ms = 600'000;

/// An unused environment is not evicted for space within this time, so that the
/// next piece of a job can find it.
constexpr int64_t min_cached_ms = 60'000;

constexpr auto record_suffix = ".record";

/// The contents of the file `ready`.
struct ready_mark {
  explicit ready_mark(const fs::path& home) {
    std::ifstream{home / "ready"} >> folder >> bytes;
  }

  /// Empty if there is no such file.
  std::string folder;
  uint64_t bytes = 0;
};

/// Returns whether any attempt or instance uses the environment. Also removes
/// the links of users that have ended.
bool has_users(const fs::path& home) {
  auto out = false;
  for (auto& link : entries_of(home / "users"))
    if (::access(link.c_str(), F_OK) == 0 || errno != ENOENT)
      out = true;
    else
      ::unlink(link.c_str());
  return out;
}

/// Adding or removing a user's link updates the modification time of `users`.
int64_t last_use_ms(const fs::path& home) {
  struct stat info{};
  return ::stat((home / "users").c_str(), &info) == 0
           ? stamp_of(info).written_ns / 1'000'000
           : 0;
}

/// Returns the entries of *home* that do not belong to its current build.
std::vector<fs::path> discarded_in(const fs::path& home) {
  auto folder = ready_mark{home}.folder;
  const std::set<fs::path> kept{"ready", "users", folder,
                                folder + record_suffix,
                                folder + inventory_suffix};
  std::vector<fs::path> out;
  for (auto& x : entries_of(home))
    if (!kept.contains(x.filename()))
      out.push_back(x);
  return out;
}

/// Marks an environment as incomplete. That must be durable before its files
/// are deleted.
bool remove_ready_mark(const fs::path& home) {
  return ::unlink((home / "ready").c_str()) == 0 ? sync_folder(home).has_value()
                                                 : errno == ENOENT;
}

result<fs::path> link_environment_user(const fs::path& home,
                                       const ready_mark& mark,
                                       const fs::path& user) {
  auto link = home / "users" / user.filename();
  if (::symlink(user.c_str(), link.c_str()) != 0
      && (errno != EEXIST || ::unlink(link.c_str()) != 0
          || ::symlink(user.c_str(), link.c_str()) != 0))
    return file_refusal(link, "cannot be created", errno);
  return home / mark.folder / "env";
}

} // namespace

result<fs::path> environment_shelf::obtain(const order& x) {
  COPPICE_TRY(make_folders(x.user));
  auto home = dir_ / x.hash;
  std::unique_lock guard{lock_};
  while (busy_.contains(x.hash)) {
    if (!x.wait())
      return error{ec::deadline_exceeded, "it was stopped"};
    changed_.wait_for(guard, std::chrono::milliseconds{100});
  }
  if (const ready_mark mark{home};
      !mark.folder.empty() && x.is_current(home / mark.folder / "env"))
    return link_environment_user(home, mark, x.user);
  busy_.insert(x.hash);
  auto last = failures_.extract(x.hash);
  guard.unlock();
  auto is_known = last && x.attempt <= last.mapped().attempt
                  && !x.is_requested_since(last.mapped().at_ms);
  auto done = is_known ? last.mapped().why : build(x);
  guard.lock();
  busy_.erase(x.hash);
  changed_.notify_all();
  if (done)
    return link_environment_user(home, ready_mark{home}, x.user);
  if (is_known)
    failures_.insert(std::move(last));
  else if (!may_pass(done.error()))
    failures_.emplace(x.hash,
                      failure{done.error(), x.attempt, wall_clock_ms()});
  return done.error();
}

result<> environment_shelf::build(const order& x) const {
  auto home = dir_ / x.hash;
  auto keeps_discarded = has_users(home) || !remove_ready_mark(home);
  if (!keeps_discarded)
    remove_folder(home);
  // Use a new folder: processes of an interrupted build may still write to
  // theirs.
  auto name = std::to_string(std::random_device{}() % 1'000'000);
  auto own = target_folder::open(home / name, {});
  for (auto& way : {dir_.parent_path(), dir_, home, home / name})
    if (std::error_code ignored;
        own && (way != dir_.parent_path() || limits_.has_other_user))
      permissions(way, fs::perms::group_exec | fs::perms::others_exec,
                  fs::perm_options::add, ignored);
  auto done = own ? make_folders(home / "users") : own.error();
  if (done)
    done = x.build(home / name);
  remove_folder(done              ? home / name / "build"
                : keeps_discarded ? home / name
                                  : home);
  uint64_t bytes = 0;
  for_each_below(home / name, [&](auto&, auto& info, int) {
    bytes += static_cast<uint64_t>(info.st_blocks) * 512;
  });
  if (done)
    done = own.value().sync();
  return done ? replace_file(home / "ready", name + ' ' + std::to_string(bytes))
              : done;
}

void environment_shelf::discard(const fs::path& folder) {
  auto home = folder.parent_path().parent_path();
  std::lock_guard guard{lock_};
  if (ready_mark{home}.folder == folder.parent_path().filename())
    remove_ready_mark(home);
}

fs::path environment_shelf::record_of(const fs::path& folder) {
  return folder.parent_path().string() + record_suffix;
}

std::vector<environment_shelf::entry> environment_shelf::list() const {
  std::vector<entry> out;
  for (auto& home : entries_of(dir_))
    if (const ready_mark mark{home}; !mark.folder.empty()) {
      auto is_in_use = has_users(home);
      out.push_back({home.filename(), home / mark.folder / "env", mark.bytes,
                     last_use_ms(home), is_in_use});
    }
  return out;
}

void environment_shelf::prune(uint64_t wanted_bytes) {
  auto now = wall_clock_ms();
  std::multimap<int64_t, std::pair<std::string, uint64_t>> unused;
  uint64_t bytes = 0;
  for (auto& home : entries_of(dir_)) {
    const ready_mark mark{home};
    bytes += mark.bytes;
    if (!has_users(home))
      unused.emplace(mark.folder.empty() ? 0 : last_use_ms(home),
                     std::pair{home.filename().string(), mark.bytes});
  }
  for (auto& [used_ms, x] : unused) {
    auto lacks_room
      = bytes > limits_.max_bytes
        || free_bytes_in(dir_) < limits_.reserve_bytes + wanted_bytes;
    if ((now - used_ms >= limits_.keep.count()
         || (lacks_room && now - used_ms >= min_cached_ms))
        && remove(x.first))
      bytes -= x.second;
    else if (!discarded_in(dir_ / x.first).empty())
      remove(x.first, true);
  }
  std::lock_guard guard{lock_};
  std::erase_if(failures_, [&](auto& x) {
    return now - x.second.at_ms > build_failure_retention_ms;
  });
}

bool environment_shelf::remove(const std::string& hash, bool only_discarded) {
  auto home = dir_ / hash;
  std::unique_lock guard{lock_};
  if (has_users(home) || !busy_.insert(hash).second)
    return false;
  guard.unlock();
  if (only_discarded) {
    for (auto& x : discarded_in(home))
      remove_folder(x);
  } else if (remove_ready_mark(home)) {
    remove_folder(home);
  }
  guard.lock();
  busy_.erase(hash);
  return true;
}

} // namespace coppice
