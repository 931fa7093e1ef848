// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/folder_snapshot.hpp"

#include "files/file_copy.hpp"
#include "files/internal_file.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/task/task_context.hpp"
#include "runtime/text/size_text.hpp"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <thread>
#include <utility>

namespace coppice {

namespace fs = std::filesystem;

namespace {

/// Longer than one tick of file timestamps, and than a process takes to stop.
constexpr auto settling_time = std::chrono::milliseconds{20};

/// The modification time of a memory-mapped file may lag this far behind its
/// contents.
constexpr int64_t mapped_lag_ms = 60'000;

constexpr int max_capture_tries = 5;

constexpr auto snapshot_rules_entry = ".coppice-rules";

/// Creates an empty folder for copies of *bytes*.
result<> make_copy_folder(const fs::path& dir, uint64_t bytes) {
  constexpr uint64_t spare_bytes = uint64_t{64} << 20;
  std::error_code err;
  fs::remove_all(dir, err);
  if (::mkdir(dir.c_str(), 0700) != 0)
    return error{ec::system_failure,
                 file_refusal(dir, "cannot be created", errno).message};
  auto free = fs::space(dir, err).available;
  if (err || bytes + std::min(bytes, spare_bytes) <= free)
    return ok();
  return error{ec::invalid_argument,
               "a copy needs " + render_bytes(bytes)
                 + " on the worker's disk, which has only " + render_bytes(free)
                 + " free"};
}

/// Returns the size of the part of *x* that is stored, if it has only grown.
/// The upload verifies all of that part, but cannot repair a snapshot.
uint64_t stored_prefix_bytes(const folder_snapshot& saved,
                             const scanned_file& x) {
  auto* old = saved.find(x.entry.path());
  if (!old || old->stamp.inode != x.stamp.inode || old->entry.chunks_size() < 2
      || !old->entry.patches().empty() || x.entry.size() <= old->entry.size()
      || saved.rewritten.contains(x.entry.path()))
    return 0;
  const unique_fd file{
    ::open(x.from.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC)};
  auto first = read_part(file.get(), 0, old->entry.chunk_bytes(), x.from);
  // The last chunk may not have been full.
  return first && is_intact(old->entry.chunks(0), first.value())
           ? static_cast<uint64_t>(old->entry.chunks_size() - 1)
               * old->entry.chunk_bytes()
           : 0;
}

/// Adds the file or folder that the command has named to a list of its folder.
result<> add_named(const snapshot_source& from, folder_snapshot& out) {
  const file_source top{from.named, checkpoint_entry};
  // The source may be the attempt's folder itself.
  auto own
    = COPPICE_TRY(scan_files({top}, {.excludes = {".coppice-*"},
                                     .owner = scan_rules_for(from.at).owner,
                                     .top = top,
                                     .with_ctime = true}));
  auto& first = own.files.front().entry;
  std::error_code ignored;
  auto path
    = weakly_canonical(from.named, ignored)
        .lexically_relative(weakly_canonical(from.at.working_folder, ignored))
        .string();
  if (!path.empty() && stays_inside(path)) {
    (out.named = first).set_path(path);
    auto place = join_paths(work_entry, tidy_path(path)) + '/';
    std::erase_if(out.files, [&](auto& x) {
      return x.entry.kind() == proto::FileEntry::FILE
             && (x.entry.path() + '/').starts_with(place);
    });
  }
  out.is_only_change = first.kind() == proto::FileEntry::FILE
                       && first.size() <= max_checkpoint_bytes
                       && out.named.path().find('/') == std::string::npos
                       && from.placed.are_all_of(out.files);
  out.files.insert(out.files.begin(), std::move_iterator{own.files.begin()},
                   std::move_iterator{own.files.end()});
  return ok();
}

result<> copy_selected(const snapshot_source& from, const copy_rules& rules,
                       folder_snapshot& out) {
  uint64_t bytes = 0;
  for (size_t i = 0; i < out.files.size(); ++i)
    if (auto& x = out.files[i];
        x.entry.kind() == proto::FileEntry::FILE && rules.selects(x)) {
      out.copies[i]
        = rules.skips_prefixes ? stored_prefix_bytes(from.saved, x) : 0;
      bytes += x.entry.size() - out.copies[i];
      x.changes = rules.changes_of ? rules.changes_of(x) : nullptr;
    }
  COPPICE_TRY(make_copy_folder(rules.folder, bytes));
  auto began = std::chrono::steady_clock::now();
  auto renew_hold = [&] {
    if (rules.hold)
      rules.hold(true);
  };
  for (auto& [i, hole] : out.copies) {
    hole = COPPICE_TRY(copy_scanned(
      out.files[i], rules.folder / std::to_string(i), renew_hold, hole));
    if (!out.files[i].is_optional)
      out.named_copy_time = std::chrono::steady_clock::now() - began;
  }
  renew_hold();
  return ok();
}

// Freezing the command only makes success likely. The snapshot is known to be
// consistent because all stamps are the same before and after the copy.
result<folder_snapshot> try_capture(const snapshot_source& from,
                                    const copy_rules& rules, bool may_grow) {
  if (rules.hold) {
    rules.hold(true);
    std::this_thread::sleep_for(settling_time);
  }
  if (rules.is_bad_moment && rules.is_bad_moment())
    return error{ec::overloaded, "the command is writing its restart files"};
  auto out = list_snapshot(from);
  if (!out)
    return out;
  // Wait for the clock to tick, so that any later write changes a timestamp.
  if (rules.hold)
    std::this_thread::sleep_for(settling_time);
  for (auto& x : out.value().files)
    x.may_grow = may_grow;
  COPPICE_TRY(copy_selected(from, rules, out.value()));
  auto is_same = [](const scanned_file& x, const scanned_file& y) {
    return x.entry.path() == y.entry.path()
           && (x.stamp == y.stamp || x.has_grown_to(y.stamp));
  };
  if (auto after = list_snapshot(from);
      !after
      || !std::ranges::equal(out.value().files, after.value().files, is_same))
    return error{ec::conflict,
                 rules.hold ? "the task's files keep changing even while its "
                              "command is paused"
                            : "other processes keep changing the task's files"};
  return out;
}

} // namespace

result<> write_snapshot_rules(const fs::path& folder, proto::TaskFiles rules) {
  rules.clear_inputs();
  // What earlier snapshots have cost says nothing about the next one.
  std::error_code ignored;
  fs::remove(folder / snapshot_budget_entry, ignored);
  return write_internal_file(folder / snapshot_rules_entry,
                             rules.SerializeAsString());
}

proto::TaskFiles read_snapshot_rules(const fs::path& folder) {
  proto::TaskFiles out;
  if (!out.ParseFromString(
        read_internal_file(folder / snapshot_rules_entry, {})))
    out.Clear();
  return out;
}

// -- folder_snapshot ----------------------------------------------------------

folder_snapshot folder_snapshot::read(const fs::path& list,
                                      std::optional<uid_t> owner) {
  proto::FolderSnapshot x;
  if (!x.ParseFromString(read_internal_file(list, owner)))
    return {};
  x.mutable_named()->set_mode(x.named().mode() & 0777);
  folder_snapshot out{.taken_ms = x.taken_ms(),
                      .named = x.named(),
                      .is_only_change = x.is_only_change(),
                      .rules = x.files()};
  for (auto& y : x.items()) {
    if (y.has_copy())
      out.copies[out.files.size()] = y.hole_bytes();
    if (y.is_rewritten())
      out.rewritten.insert(y.entry().path());
    out.files.push_back(
      {y.entry(),
       y.from(),
       {y.device(), y.inode(), static_cast<int64_t>(y.entry().size()),
        y.entry().written_ns(), y.changed_ns()}});
    out.files.back().is_optional = y.entry().path().starts_with(work_entry);
  }
  return out;
}

result<> folder_snapshot::write(const fs::path& list) const {
  proto::FolderSnapshot out;
  out.set_taken_ms(taken_ms);
  *out.mutable_named() = named;
  out.set_is_only_change(is_only_change);
  *out.mutable_files() = rules;
  for (size_t i = 0; i < files.size(); ++i) {
    const auto& x = files[i];
    auto& y = *out.add_items();
    *y.mutable_entry() = x.entry;
    y.set_from(x.from);
    y.set_device(x.stamp.device);
    y.set_inode(x.stamp.inode);
    y.set_changed_ns(x.stamp.changed_ns);
    y.set_is_rewritten(rewritten.contains(x.entry.path()));
    if (auto copy = copies.find(i); copy != copies.end()) {
      y.set_has_copy(true);
      y.set_hole_bytes(copy->second);
    }
  }
  return write_internal_file(list, out.SerializeAsString());
}

const scanned_file* folder_snapshot::find(const std::string& path) const {
  auto i = std::ranges::lower_bound(
    files, path, {}, [](auto& x) -> auto& { return x.entry.path(); });
  return i != files.end() && i->entry.path() == path ? &*i : nullptr;
}

const scanned_file* folder_snapshot::find_stored(const scanned_file& x) const {
  auto* old = x.is_optional ? find(x.entry.path()) : nullptr;
  return old && old->stamp == x.stamp && !old->entry.chunks().empty()
             && is_quiet(x, taken_ms)
           ? old
           : nullptr;
}

std::shared_ptr<stored_prefix>
folder_snapshot::prefix_of(const scanned_file& x, uint64_t bytes) const {
  auto* old = find(x.entry.path());
  if (!old || old->entry.chunks().empty() || !old->entry.patches().empty()
      || bytes > old->entry.size() || bytes > x.entry.size()
      || bytes % old->entry.chunk_bytes() != 0)
    return nullptr;
  auto first = old->entry.chunks().begin();
  auto count = static_cast<int>(bytes / old->entry.chunk_bytes());
  return std::make_shared<stored_prefix>(
    stored_prefix{x.from, {first, first + count}, old->entry.chunk_bytes()});
}

// -- taking one ---------------------------------------------------------------

bool is_quiet(const scanned_file& x, int64_t at_ms) {
  return x.stamp.written_ns / 1'000'000 < at_ms - mapped_lag_ms;
}

result<folder_snapshot> list_snapshot(const snapshot_source& from) {
  for (auto tries = 1;; ++tries) {
    folder_snapshot out{.taken_ms = wall_clock_ms()};
    *out.rules.mutable_excludes() = from.files.excludes();
    auto found = scan_working_folder(from.at, from.files);
    if (found)
      out.files = std::move(found.value());
    auto done = !found               ? found.error()
                : from.named.empty() ? ok()
                                     : add_named(from, out);
    if (done)
      return out;
    // A running command may remove what is being scanned.
    if (tries == max_capture_tries || !is_vanished_file(done.error()))
      return done.error();
  }
}

result<folder_snapshot> capture_snapshot(const snapshot_source& from,
                                         const copy_rules& rules) {
  auto out = try_capture(from, rules, false);
  for (auto i = 1;
       i < max_capture_tries && !out && out.error().code == ec::conflict; ++i)
    out = try_capture(from, rules, !rules.hold && i > 1);
  if (rules.hold)
    rules.hold(false);
  if (std::error_code ignored; !out)
    fs::remove_all(rules.folder, ignored);
  return out;
}

} // namespace coppice
