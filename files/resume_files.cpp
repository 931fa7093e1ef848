// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/resume_files.hpp"

#include "files/changed_inputs.hpp"
#include "files/copies/readonly_inputs.hpp"
#include "files/copies/work_disk.hpp"
#include "files/file_copy.hpp"
#include "files/object_writer.hpp"
#include "files/unnamed_files.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/files/manifest.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/text/size_text.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <system_error>
#include <thread>
#include <utility>

namespace coppice {

namespace {

/// Longer than one tick of file timestamps, and than a process takes to stop.
constexpr auto settling_time = std::chrono::milliseconds{20};

/// The modification time of a memory-mapped file may lag this far behind its
/// contents.
constexpr int64_t mapped_lag_ms = 60'000;

constexpr int max_capture_tries = 5;

/// Disk space that the copies leave to the commands.
constexpr uint64_t spare_bytes = uint64_t{64} << 20;

result<> check_free_disk_space(const std::filesystem::path& dir,
                               uint64_t bytes) {
  std::error_code err;
  auto free = std::filesystem::space(dir, err).available;
  if (err || bytes + spare_bytes <= free)
    return ok();
  return error{ec::invalid_argument,
               "a copy needs " + render_bytes(bytes)
                 + " on the worker's disk, which has only " + render_bytes(free)
                 + " free"};
}

result<> make_empty_folder(const std::filesystem::path& dir) {
  std::error_code ignored;
  std::filesystem::remove_all(dir, ignored);
  if (::mkdir(dir.c_str(), 0700) != 0)
    return error{ec::system_failure,
                 file_refusal(dir, "cannot be created", errno).message};
  return ok();
}

/// Copies the file of *x* to *to*, and points *x* at the copy.
result<> replace_by_copy(scanned_file& x, const std::filesystem::path& to,
                         const command_freezer& hold) {
  auto hole = copy_scanned(
    x, to, [&] { hold(true); }, x.head ? x.head->bytes() : 0);
  if (!hole)
    return hole.error();
  if (hole.value() == 0)
    x.head = nullptr;
  struct stat facts {};
  ::stat(to.c_str(), &facts);
  x.from = to;
  x.stamp = stamp_of(facts);
  return ok();
}

} // namespace

resume_files::resume_files(attempt_context at, proto::TaskFiles files,
                           uint64_t initial_digest)
  : at_(std::move(at)),
    files_(std::move(files)),
    placed_(at_.folder),
    copies_(at_.folder.string() + "-copy"),
    initial_digest_(initial_digest) {
  // nop
}

void resume_files::mark_as_saved() {
  if (auto found = scan(true)) {
    first_ = saved_ = stamps_of(found.value());
    saved_digest_ = digest_restart_files(found.value());
  }
}

result<> resume_files::check_fit(const file_access& how) const {
  auto has_outputs = !files_.outputs().empty();
  return check_fit(how, has_outputs, has_outputs);
}

uint64_t resume_files::unsaved_bytes(const listing& xs) const {
  const std::lock_guard guard{*saved_lock_};
  uint64_t out = 0;
  for (auto& x : xs) {
    auto known = saved_.find(x.entry.path());
    auto old = known != saved_.end() ? known->second : file_stamp{};
    if (old == x.stamp || x.entry.size() == 0
        || placed_.contains(path_in_work(x.entry.path()), x.stamp))
      continue;
    auto has_grown = old.inode == x.stamp.inode && old.size < x.stamp.size;
    out += static_cast<uint64_t>(x.stamp.size - (has_grown ? old.size : 0));
  }
  return out;
}

void resume_files::set_saved(stamps xs) {
  const std::lock_guard guard{*saved_lock_};
  saved_ = std::move(xs);
}

result<> resume_files::check_fit(const file_access& how, bool adds_outputs,
                                 bool needs_space) const {
  auto found = scan(adds_outputs);
  // A running command may remove what is being scanned.
  for (auto i = 1;
       i < max_capture_tries && !found && !is_beyond_limits(found.error()); ++i)
    found = scan(adds_outputs);
  if (!found)
    return found.error().message.ends_with(std::strerror(ENOENT))
             ? result<>{ok()}
             : found.error();
  auto store = object_writer::open(how);
  if (!store)
    return store.error();
  // Not a transient error: the move must report it, and not merely wait.
  if (auto fits = store.value().check_space(
        needs_space ? unsaved_bytes(found.value()) : 0);
      !fits)
    return error{ec::invalid_argument, fits.error().message};
  manifest entries;
  for (auto& x : found.value())
    entries.push_back(std::move(x.entry));
  return check_size(entries, store.value().limits());
}

resume_files::saved resume_files::save_running(const file_access& how,
                                               const command_freezer& hold) {
  return save_what_fits(how, [&](bool adds_outputs) -> saved {
    if (auto now = scan(adds_outputs);
        now
        && (stamps_of(now.value()) == saved_
            || !is_worth_saving(now.value(), adds_outputs)))
      return {std::nullopt};
    if (auto fits = check_fit(how, adds_outputs); !fits)
      return fits.error();
    auto save = [&](bool copies_all) -> saved {
      auto moment = capture(hold, {adds_outputs, copies_all});
      return moment ? store(how, std::move(moment.value()), adds_outputs)
                    : moment.error();
    };
    auto out = save(false);
    // A file that was not copied changed during the upload, so copy all files.
    if (!out && out.error().code == ec::conflict && !how.is_cancelled())
      out = save(true);
    if (out && out.value())
      set_saved(std::move(captured_));
    std::error_code ignored;
    std::filesystem::remove_all(copies_, ignored);
    return out;
  });
}

resume_files::saved resume_files::save_ended(const file_access& how) {
  return save_what_fits(how, [&](bool adds_outputs) -> saved {
    auto found = scan(adds_outputs);
    if (!found)
      return found.error();
    if (stamps_of(found.value()) == first_)
      return {std::nullopt};
    return store(how, std::move(found.value()), adds_outputs);
  });
}

resume_files::saved resume_files::save_failed(const file_access& how) {
  outputs_failure_.clear();
  auto read = read_inputs(how);
  auto found = read ? scan(true) : read.error();
  if (found && !is_worth_saving(found.value(), false))
    return {std::nullopt};
  auto out = found ? store(how, std::move(found.value()), true) : found.error();
  // A full store must not hold up the report of the failure.
  if (!out && out.error().code == ec::storage_failure)
    out.error().code = ec::invalid_argument;
  if (out && out.value())
    out.value()->info.set_is_failure_copy(true);
  return out;
}

resume_files::saved
resume_files::save_what_fits(const file_access& how,
                             const std::function<saved(bool)>& save) {
  outputs_failure_.clear();
  if (auto read = read_inputs(how); !read)
    return read.error();
  auto out = save(true);
  if (out || files_.outputs().empty() || how.is_cancelled())
    return out;
  // Other failures are transient, so a retry may still include the outputs.
  if (auto code = out.error().code; code != ec::invalid_argument
                                    && code != ec::storage_failure
                                    && code != ec::conflict)
    return out;
  outputs_failure_ = out.error().message;
  return save(false);
}

bool resume_files::is_worth_saving(const listing& xs, bool adds_outputs) const {
  // A program may remove its restart file before it writes the next one.
  auto digest = digest_restart_files(xs);
  if (digest == 0
      || (digest != initial_digest_
          && (adds_outputs || digest != saved_digest_)))
    return digest != 0;
  // An edit of a large file may have kept its size and its time.
  return !is_digest_of_content(xs) && std::ranges::any_of(xs, [&](auto& x) {
    auto known = saved_.find(x.entry.path());
    return !x.is_optional && x.entry.kind() == proto::FileEntry::FILE
           && !placed_.contains(path_in_work(x.entry.path()), x.stamp)
           && (known == saved_.end() || known->second != x.stamp);
  });
}

result<> resume_files::read_inputs(const file_access& how) {
  if (inputs_)
    return ok();
  auto trees = copied_trees(files_);
  if (!trees.empty() && at_.disk && !at_.disk->spares.detects_all_writes())
    trees.clear();
  auto all = read_merged_manifest(how, trees);
  if (!all && may_pass(all.error()))
    return all.error();
  inputs_ = all ? std::move(all.value()) : manifest{};
  return ok();
}

const proto::FileEntry* resume_files::find_input(const scanned_file& x) const {
  auto path = path_in_work(x.entry.path());
  return inputs_ && placed_.contains(path, x.stamp) ? find_entry(*inputs_, path)
                                                    : nullptr;
}

result<resume_files::listing> resume_files::scan(bool adds_outputs) const {
  return scan_restart_files(at_, files_, adds_outputs);
}

result<resume_files::listing> resume_files::capture(const command_freezer& hold,
                                                    capture_rules rules) {
  auto out = copy_snapshot(hold, rules);
  for (auto i = 1;
       i < max_capture_tries && !out && out.error().code == ec::conflict; ++i)
    out = copy_snapshot(hold, rules);
  if (std::error_code ignored; !out)
    std::filesystem::remove_all(copies_, ignored);
  hold(false);
  return out;
}

// Freezing the command only makes success likely. The snapshot is known to be
// consistent because all stamps are the same before and after the copy.
result<resume_files::listing>
resume_files::copy_snapshot(const command_freezer& hold, capture_rules rules) {
  if (auto made = make_empty_folder(copies_); !made)
    return made.error();
  hold(true);
  std::this_thread::sleep_for(settling_time);
  auto out = scan(rules.adds_outputs);
  if (!out)
    return out;
  auto before = stamps_of(out.value());
  // Wait for the clock to tick, so that any later write changes a timestamp.
  std::this_thread::sleep_for(settling_time);
  auto quiet_since_ns = (wall_clock_ms() - mapped_lag_ms) * 1'000'000;
  std::vector<scanned_file*> to_copy;
  uint64_t bytes = 0;
  for (auto& x : out.value()) {
    auto known = saved_.find(x.entry.path());
    auto is_quiet
      = (x.is_optional || (known != saved_.end() && known->second == x.stamp))
        && x.stamp.written_ns < quiet_since_ns;
    if (x.entry.kind() != proto::FileEntry::FILE || find_input(x)
        || (is_quiet && !rules.copies_all))
      continue;
    x.head = rules.copies_all ? nullptr : head_of(x);
    to_copy.push_back(&x);
    bytes += x.entry.size() - (x.head ? x.head->bytes() : 0);
  }
  auto done = check_free_disk_space(copies_, bytes);
  for (size_t i = 0; done && i < to_copy.size(); ++i)
    done = replace_by_copy(*to_copy[i], copies_ / std::to_string(i), hold);
  if (!done)
    return done.error();
  hold(true);
  if (auto after = scan(rules.adds_outputs);
      !after || stamps_of(after.value()) != before)
    return error{
      ec::conflict,
      "the task's files keep changing even while its command is paused"};
  captured_ = std::move(before);
  return out;
}

std::shared_ptr<stored_prefix>
resume_files::head_of(const scanned_file& x) const {
  auto& path = x.entry.path();
  auto* before = find_entry(stored_, path);
  auto known = saved_.find(path);
  if (!before || known == saved_.end() || known->second.inode != x.stamp.inode
      || x.entry.size() <= before->size() || rewritten_.contains(path))
    return nullptr;
  // The last chunk may not have been full.
  auto& ids = before->chunks();
  return std::make_shared<stored_prefix>(
    stored_prefix{x.from, {ids.begin(), ids.end() - 1}, before->chunk_bytes()});
}

void resume_files::add_stored_chunks(scanned_file& x) const {
  auto known = saved_.find(x.entry.path());
  auto is_quiet_output = x.is_optional && known != saved_.end()
                         && known->second == x.stamp
                         && x.stamp.written_ns < stored_quiet_ns_;
  auto* before = find_input(x);
  if (!before && is_quiet_output)
    before = find_entry(stored_, x.entry.path());
  if (before) {
    *x.entry.mutable_chunks() = before->chunks();
    x.entry.set_chunk_bytes(before->chunk_bytes());
  }
}

resume_files::saved resume_files::store(const file_access& how, listing xs,
                                        bool adds_outputs) {
  if (!is_worth_saving(xs, adds_outputs))
    return {std::nullopt};
  auto left = list_left_behind(at_, files_, how.cache.get(), xs);
  auto quiet_ns = (wall_clock_ms() - mapped_lag_ms) * 1'000'000;
  for (auto& x : xs)
    add_stored_chunks(x);
  auto done = store_and_attach(how, at_, xs, true);
  for (auto& x : xs)
    if (x.head && x.head->is_rewritten)
      rewritten_.insert(x.entry.path());
  if (!done && done.error().code == ec::not_found) {
    // The reused chunks may have been erased.
    stored_.clear();
    inputs_.emplace();
  }
  if (!done)
    return done.error();
  stored_ = std::move(done.value().large_files);
  stored_quiet_ns_ = quiet_ns;
  saved_digest_ = digest_restart_files(xs);
  checkpoint out{std::move(done.value().tree), {}};
  out.info.set_digest(saved_digest_);
  out.info.set_written_ms(last_written_ms(xs));
  if (!left.empty())
    out.info.add_warnings(left_behind_warning(
      {at_.key.task, at_.number ? at_.number->load() : at_.key.attempt}, left));
  if (adds_outputs)
    *out.info.mutable_outputs() = files_.outputs();
  return {std::optional{std::move(out)}};
}

} // namespace coppice
