// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/resume_files.hpp"

#include "files/changed_inputs.hpp"
#include "files/copies/readonly_inputs.hpp"
#include "files/copies/work_disk.hpp"
#include "files/file_changes.hpp"
#include "files/object_writer.hpp"
#include "files/rank_parts.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/files/manifest.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/text/spelling.hpp"

#include <fcntl.h>

#include <algorithm>
#include <map>
#include <system_error>
#include <utility>

namespace coppice {

namespace {

/// Limits the part of a rank whose gang may never save a checkpoint.
constexpr uint64_t max_optional_part_bytes = uint64_t{64} << 20;

/// Checks the paths in a list that the command may have written itself.
bool is_valid_list(const scanned_files& xs) {
  std::string_view last;
  return std::ranges::all_of(xs, [&](auto& x) {
    const std::string_view path = x.entry.path();
    auto top = path.substr(0, path.find('/'));
    return std::exchange(last, path) < path && is_inner_path(path)
           && (top == work_entry || top == checkpoint_entry)
           && x.entry.chunks().empty() && x.entry.patches().empty();
  });
}

/// Returns the checksums of a restart file; null if it needs or has none.
std::shared_ptr<file_changes> read_sums(const scanned_file& x) {
  if (x.is_optional || x.entry.size() < min_compared_file_bytes)
    return nullptr;
  auto out = std::make_shared<file_changes>(x.entry.size());
  const unique_fd file{
    ::open(x.from.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC)};
  for (uint64_t at = 0; at < x.entry.size(); at += large_chunk_bytes)
    if (!out->scan(file.get(), chunk_at(at, large_chunk_bytes, x.entry.size())))
      return nullptr;
  return out;
}

} // namespace

resume_files::resume_files(attempt_context at, proto::TaskFiles files,
                           uint64_t initial_digest)
  : at_(std::move(at)),
    files_(std::move(files)),
    placed_(at_.folder),
    own_copies_(at_.folder.string() + "-copy"),
    initial_digest_(initial_digest),
    saved_(folder_snapshot::read(at_.folder / saved_list_entry, ::geteuid())) {
  // nop
}

void resume_files::mark_as_saved(const manifest& stored) {
  auto found = list_snapshot(source());
  if (!found)
    return set_saved({});
  auto& xs = found.value().files;
  first_ = stamps_of(xs);
  saved_digest_ = digest_restart_files(xs);
  for (auto& x : xs)
    if (auto* y = find_entry(stored, x.entry.path())) {
      copy_chunks(*y, x.entry);
      if (y->size() == x.entry.size() && !placed_.contains(x))
        x.changes = read_sums(x);
    }
  set_saved(std::move(found.value()));
}

void resume_files::set_saved(folder_snapshot x) {
  x.copies.clear();
  // If this fails, `coppice checkpoint` only copies more than it has to.
  if (files_.resume().empty())
    std::ignore = x.write(at_.folder / saved_list_entry);
  const std::lock_guard guard{*saved_lock_};
  saved_ = std::move(x);
}

// -- limits -------------------------------------------------------------------

result<> resume_files::check_fit(const file_access& how) const {
  auto found = list_snapshot(source());
  if (!found)
    return is_vanished_file(found.error()) ? ok() : result<>{found.error()};
  auto& xs = found.value().files;
  return check_fit(how, xs, unsaved_bytes(xs));
}

uint64_t resume_files::unsaved_bytes(const scanned_files& xs) const {
  const std::lock_guard guard{*saved_lock_};
  uint64_t out = 0;
  for (auto& x : xs) {
    auto* known = saved_.find(x.entry.path());
    auto old = known ? known->stamp : file_stamp{};
    if (old == x.stamp || x.entry.size() == 0 || placed_.contains(x))
      continue;
    auto has_grown = old.inode == x.stamp.inode && old.size < x.stamp.size;
    out += static_cast<uint64_t>(x.stamp.size - (has_grown ? old.size : 0));
  }
  return out;
}

result<> resume_files::check_fit(const file_access& how,
                                 const scanned_files& xs,
                                 uint64_t needed_bytes) const {
  auto store = COPPICE_TRY(object_writer::open(how));
  // Not a transient error: the move must report it, and not merely wait.
  if (auto fits = store.check_space(needed_bytes); !fits)
    return error{ec::invalid_argument, fits.error().message};
  manifest entries(xs.size());
  std::ranges::transform(xs, entries.begin(), &scanned_file::entry);
  return check_size(entries, store.limits());
}

// -- the ways to save ---------------------------------------------------------

resume_files::saved
resume_files::save_running(const file_access& how, const command_freezer& hold,
                           const std::filesystem::path& named,
                           const std::function<bool()>& is_bad_moment) {
  COPPICE_TRY(prepare(how));
  // A rank is paused already, so it has no time for a first scan.
  if (!at_.rank)
    if (auto now = list_snapshot(source(named))) {
      auto& xs = now.value().files;
      if (named.empty()
          && (stamps_of(xs) == stamps_of(saved_.files)
              || !is_worth_saving(xs, true)))
        return {std::nullopt};
      COPPICE_TRY(check_fit(how, xs, 0));
    }
  auto save = [&](bool copies_all) -> saved {
    auto needs_copy = [&, now_ms = wall_clock_ms()](const scanned_file& x) {
      auto* known = saved_.find(x.entry.path());
      auto may_stay = (x.is_optional || (known && known->stamp == x.stamp))
                      && is_quiet(x, now_ms);
      return !find_chunks(x) && (copies_all || !may_stay);
    };
    auto compare = [&](const scanned_file& x) {
      return copies_all ? nullptr : changes_of(x);
    };
    auto moment = COPPICE_TRY(
      capture_snapshot(source(named), {own_copies_, needs_copy, !copies_all,
                                       hold, is_bad_moment, compare}));
    return store(how, std::move(moment), own_copies_);
  };
  auto out = save(std::exchange(has_lost_snapshot_, false));
  // A file that was not copied changed during the upload, so copy all files. A
  // rank must wait for the next pause of its gang.
  if (!out && out.error().code == ec::conflict && !how.is_cancelled()) {
    has_lost_snapshot_ = at_.rank.has_value();
    out = at_.rank ? out : save(true);
  }
  std::error_code ignored;
  std::filesystem::remove_all(own_copies_, ignored);
  return out;
}

resume_files::saved
resume_files::save_captured(const file_access& how,
                            const std::filesystem::path& folder) {
  COPPICE_TRY(prepare(how));
  auto x = folder_snapshot::read(folder / snapshot_list_entry,
                                 scan_rules_for(at_).owner);
  proto::ExecPayload rules;
  *rules.mutable_files()->mutable_excludes() = x.rules.excludes();
  if (x.files.empty() || !is_valid_list(x.files) || !check_files(rules))
    return error{ec::invalid_argument,
                 "the copy that 'coppice checkpoint' has made is damaged"};
  return store(how, std::move(x), folder);
}

resume_files::saved resume_files::save_ended(const file_access& how) {
  auto read = prepare(how);
  auto found = read ? list_snapshot(source()) : read.error();
  if (found && !at_.rank && stamps_of(found.value().files) == first_)
    return {std::nullopt};
  if (found && how.uploader.is_optional()
      && unsaved_bytes(found.value().files) > max_optional_part_bytes)
    return {std::nullopt};
  return found ? store(how, std::move(found.value())) : found.error();
}

resume_files::saved resume_files::save_failed(const file_access& how) {
  auto read = prepare(how);
  auto found = read ? list_snapshot(source()) : read.error();
  if (found && !is_worth_saving(found.value().files, false))
    return {std::nullopt};
  auto out = found ? store(how, std::move(found.value())) : found.error();
  if (out && out.value())
    out.value()->info.set_is_failure_copy(true);
  return out;
}

// -- what they have in common -------------------------------------------------

bool resume_files::is_worth_saving(const scanned_files& xs,
                                   bool counts_others) const {
  // A program may remove its restart file before it writes the next one.
  auto digest = digest_restart_files(xs);
  if (digest == 0
      || (digest != initial_digest_
          && (counts_others || digest != saved_digest_)))
    return digest != 0;
  // An edit of a large file may have kept its size and its time.
  return !is_digest_of_content(xs) && std::ranges::any_of(xs, [&](auto& x) {
    auto* known = saved_.find(x.entry.path());
    return !x.is_optional && x.entry.kind() == proto::FileEntry::FILE
           && !placed_.contains(x) && (!known || known->stamp != x.stamp);
  });
}

result<> resume_files::prepare(const file_access& how) {
  if (inputs_)
    return ok();
  auto all = read_merged_manifest(how, copied_trees(files_));
  if (!all && may_pass(all.error()))
    return all.error();
  inputs_ = all ? std::move(all.value()) : manifest{};
  return ok();
}

const proto::FileEntry* resume_files::find_chunks(const scanned_file& x) const {
  if (auto* known = saved_.find_stored(x))
    return &known->entry;
  auto* input = placed_.contains(x)
                  ? find_entry(*inputs_, path_in_work(x.entry.path()))
                  : nullptr;
  return input && input->size() == x.entry.size()
             && (x.is_optional || !at_.disk
                 || at_.disk->spares.detects_all_writes())
           ? input
           : nullptr;
}

std::shared_ptr<file_changes>
resume_files::changes_of(const scanned_file& x) const {
  auto size = x.entry.size();
  if (size < min_compared_file_bytes)
    return nullptr;
  auto* old = saved_.find(x.entry.path());
  // Ranks are merged by the ids of their chunks, which patches would set apart.
  return old && old->changes ? std::make_shared<file_changes>(
                                 size, old->entry, *old->changes, !at_.rank)
                             : std::make_shared<file_changes>(size);
}

result<scanned_files>
resume_files::locate(const folder_snapshot& snapshot,
                     const std::filesystem::path& copies) const {
  auto out = snapshot.files;
  number_link_groups(out);
  for (size_t i = 0; i < out.size(); ++i) {
    auto& x = out[i];
    auto copy = snapshot.copies.find(i);
    auto has_copy = copy != snapshot.copies.end();
    if (x.entry.kind() != proto::FileEntry::FILE || x.entry.size() == 0)
      continue;
    if (auto* known = find_chunks(x)) {
      copy_chunks(*known, x.entry);
      auto* old = saved_.find_stored(x);
      x.changes = old ? old->changes : nullptr;
      continue;
    }
    if (!x.changes)
      x.changes = changes_of(x);
    if (has_copy && copy->second > 0)
      x.head = saved_.prefix_of(x, copy->second);
    if (has_copy)
      x.from = copies / std::to_string(i);
    // The upload verifies this stamp, so it cannot be led to another's file.
    struct stat info{};
    if (::stat(x.from.c_str(), &info) != 0
        || (at_.owner && info.st_uid != at_.owner->user
            && !(has_copy && copies == own_copies_))
        || (has_copy ? copy->second > 0 && !x.head : !x.stamp.matches(info)))
      return error{ec::conflict, in_quotes(path_in_checkpoint(x.entry.path()))
                                   + " changed before it was stored"};
    x.stamp = stamp_of(info, !has_copy);
  }
  return out;
}

resume_files::saved resume_files::store(const file_access& how,
                                        folder_snapshot snapshot,
                                        const std::filesystem::path& copies) {
  // The excludes may have changed since the snapshot was taken.
  *snapshot.rules.mutable_resume() = files_.resume();
  checkpoint out{.tree = {}, .info = saved_part(snapshot.rules)};
  for (auto& tree : copied_trees(files_))
    out.info.add_inputs(std::move(tree));
  auto xs = COPPICE_TRY(locate(snapshot, copies));
  auto is_new = files_.resume().empty() || is_worth_saving(xs, true);
  if (!is_new && !at_.rank)
    return {std::nullopt};
  for (auto& path : drop_readonly_links(at_, xs))
    out.info.add_removed_links(std::move(path));
  // The next attempt on this worker takes restart files from their folder.
  auto uncached = how;
  uncached.fills_cache = files_.resume().empty();
  auto done = at_.rank
                ? store_checkpoint_part(how, at_, xs, snapshot.named.path())
                : store_and_attach(uncached, at_, xs, true);
  snapshot.rewritten = saved_.rewritten;
  for (auto& x : xs)
    if (x.head && x.head->is_rewritten)
      snapshot.rewritten.insert(x.entry.path());
  if (!done && done.error().code == ec::not_found) {
    // The reused chunks may have been erased.
    set_saved({});
    inputs_.emplace();
  } else if (!done && snapshot.rewritten != saved_.rewritten) {
    auto known = saved_;
    known.rewritten = std::move(snapshot.rewritten);
    set_saved(std::move(known));
  }
  if (!done)
    return done.error();
  out.tree = std::move(done.value().tree);
  saved_digest_ = digest_restart_files(xs);
  out.info.set_digest(is_new ? saved_digest_ : 0);
  out.info.set_written_ms(files_.resume().empty() ? snapshot.taken_ms
                                                  : last_written_ms(xs));
  if (!snapshot.named.path().empty() && !at_.rank)
    *out.info.mutable_named() = snapshot.named;
  std::map<std::string, std::shared_ptr<file_changes>> sums;
  for (auto& x : xs)
    if (x.changes)
      (sums[x.entry.path()] = x.changes)->forget_old();
  for (auto& x : snapshot.files)
    if (auto* stored = find_entry(done.value().entries, x.entry.path())) {
      x.entry = *stored;
      auto found = sums.find(x.entry.path());
      x.changes = found == sums.end() ? nullptr : found->second;
    }
  set_saved(std::move(snapshot));
  return {std::optional{std::move(out)}};
}

} // namespace coppice
