// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/resume_files.hpp"

#include "files/copies/readonly_inputs.hpp"
#include "files/file_copy.hpp"
#include "files/object_writer.hpp"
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

/// Longer than a tick of the clock for files, and than a process takes to stop.
constexpr auto settling_time = std::chrono::milliseconds{20};

/// The time of a mapped file may be this far behind its contents.
constexpr int64_t mapped_lag_ms = 60'000;

constexpr int max_captures = 5;

/// Links in a row that a named path may lead through.
constexpr int max_link_depth = 8;

/// Disk space that the copies leave to the commands.
constexpr uint64_t spare_bytes = uint64_t{64} << 20;

/// Adds *path* under the name that it really has below *top*, and if it is a
/// link to something there, that too.
result<> add_source(const std::filesystem::path& top,
                    std::filesystem::path path, std::vector<file_source>& out) {
  for (auto depth = 0; depth < max_link_depth; ++depth) {
    std::error_code err;
    auto real = std::filesystem::weakly_canonical(path.parent_path(), err)
                / path.filename();
    auto name = real.lexically_normal().lexically_relative(top).string();
    if (name.empty() || !stays_inside(name))
      return error{ec::invalid_argument,
                   in_quotes(path.string())
                     + " is outside the command's folder"};
    if (!std::filesystem::exists(std::filesystem::symlink_status(real, err)))
      break;
    out.push_back({real, join_paths(work_entry, tidy_path(name)), true});
    auto target = std::filesystem::read_symlink(real, err);
    if (err)
      break;
    path = real.parent_path() / target;
  }
  return ok();
}

result<> check_room(const std::filesystem::path& dir, uint64_t bytes) {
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

/// Makes *x* stand for a copy of its file.
result<> replace_by_copy(scanned_file& x, const std::filesystem::path& to,
                         const command_holder& hold) {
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

resume_files::resume_files(attempt_place at, const proto::TaskFiles& files)
  : at_(std::move(at)),
    patterns_(files.resume().begin(), files.resume().end()),
    copies_(at_.folder.string() + "-copy") {
  // nop
}

void resume_files::note_start() {
  if (auto found = scan())
    first_ = saved_ = stamps_of(found.value());
}

result<> resume_files::check_fit(const file_access& how) const {
  auto found = scan();
  // A running command may remove what is being scanned.
  for (auto i = 1;
       i < max_captures && !found && !is_beyond_limits(found.error()); ++i)
    found = scan();
  if (!found)
    return found.error().message.ends_with(std::strerror(ENOENT))
             ? result<>{ok()}
             : found.error();
  auto store = object_writer::open(how);
  if (!store)
    return store.error();
  manifest entries;
  for (auto& x : found.value())
    entries.push_back(std::move(x.entry));
  return check_size(entries, store.value().max_tree_bytes());
}

resume_files::saved resume_files::save_running(const file_access& how,
                                               const command_holder& hold) {
  if (auto now = scan(); now && stamps_of(now.value()) == saved_)
    return {std::nullopt};
  if (auto fits = check_fit(how); !fits)
    return fits.error();
  auto save = [&](bool copies_all) -> saved {
    auto moment = capture(hold, copies_all);
    return moment ? store(how, moment.value()) : moment.error();
  };
  auto out = save(false);
  // What was not copied has changed.
  if (!out && out.error().code == ec::conflict && !how.is_cancelled())
    out = save(true);
  if (out && out.value())
    saved_ = std::move(captured_);
  std::error_code ignored;
  std::filesystem::remove_all(copies_, ignored);
  return out;
}

resume_files::saved resume_files::save_ended(const file_access& how) {
  auto found = scan();
  if (!found)
    return found.error();
  if (stamps_of(found.value()) == first_)
    return {std::nullopt};
  return store(how, found.value());
}

result<resume_files::listing> resume_files::scan() const {
  auto rules = rules_for(at_);
  rules.top = {at_.working_folder, work_entry};
  rules.follows = false;
  std::error_code ignored;
  auto top = std::filesystem::weakly_canonical(at_.working_folder, ignored);
  std::vector<file_source> sources;
  for (auto& pattern : patterns_)
    for (auto& x : find_sources(at_.working_folder, pattern, {}))
      if (auto okay = is_readonly_link(at_, x.from)
                        ? ok()
                        : add_source(top, top / x.name, sources);
          !okay)
        return okay.error();
  auto found = scan_files(sources, rules);
  if (!found)
    return found.error();
  return std::move(found.value().files);
}

result<resume_files::listing> resume_files::capture(const command_holder& hold,
                                                    bool copies_all) {
  auto out = copy_moment(hold, copies_all);
  for (auto i = 1; i < max_captures && !out && out.error().code == ec::conflict;
       ++i)
    out = copy_moment(hold, copies_all);
  if (std::error_code ignored; !out)
    std::filesystem::remove_all(copies_, ignored);
  hold(false);
  return out;
}

// The pause only makes success likely. The proof of one moment is that all
// stamps are the same before and after the copy.
result<resume_files::listing>
resume_files::copy_moment(const command_holder& hold, bool copies_all) {
  if (auto made = make_empty_folder(copies_); !made)
    return made.error();
  hold(true);
  std::this_thread::sleep_for(settling_time);
  auto out = scan();
  if (!out)
    return out;
  auto before = stamps_of(out.value());
  // Any later write gets another time.
  std::this_thread::sleep_for(settling_time);
  auto quiet_since_ns = (wall_clock_ms() - mapped_lag_ms) * 1'000'000;
  std::vector<scanned_file*> lively;
  uint64_t bytes = 0;
  for (auto& x : out.value()) {
    auto known = saved_.find(x.entry.path());
    auto is_quiet = known != saved_.end() && known->second == x.stamp
                    && x.stamp.written_ns < quiet_since_ns;
    if (x.entry.kind() != proto::FileEntry::FILE || (is_quiet && !copies_all))
      continue;
    x.head = copies_all ? nullptr : head_of(x);
    lively.push_back(&x);
    bytes += x.entry.size() - (x.head ? x.head->bytes() : 0);
  }
  auto done = check_room(copies_, bytes);
  for (size_t i = 0; done && i < lively.size(); ++i)
    done = replace_by_copy(*lively[i], copies_ / std::to_string(i), hold);
  if (!done)
    return done.error();
  hold(true);
  if (auto after = scan(); !after || stamps_of(after.value()) != before)
    return error{ec::conflict, "its files change even while it is paused"};
  captured_ = std::move(before);
  return out;
}

std::shared_ptr<stored_head>
resume_files::head_of(const scanned_file& x) const {
  auto& path = x.entry.path();
  auto* before = find_entry(stored_, path);
  auto known = saved_.find(path);
  if (!before || known == saved_.end() || known->second.inode != x.stamp.inode
      || x.entry.size() <= before->size() || rewritten_.contains(path))
    return nullptr;
  // The last chunk may not have been full.
  auto& ids = before->chunks();
  return std::make_shared<stored_head>(
    stored_head{x.from, {ids.begin(), ids.end() - 1}, before->chunk_bytes()});
}

resume_files::saved resume_files::store(const file_access& how,
                                        const listing& xs) {
  // A program may remove its restart file before it writes the next one.
  if (std::ranges::all_of(
        xs, [](auto& x) { return x.entry.kind() == proto::FileEntry::FOLDER; }))
    return {std::nullopt};
  auto done = store_and_attach(how, at_, xs, true);
  for (auto& x : xs)
    if (x.head && x.head->is_rewritten)
      rewritten_.insert(x.entry.path());
  if (!done)
    return done.error();
  stored_ = std::move(done.value().large_files);
  return {std::optional{std::move(done.value().tree)}};
}

resume_files::stamps resume_files::stamps_of(const listing& xs) {
  stamps out;
  for (auto& x : xs)
    out.emplace_hint(out.end(), x.entry.path(), x.stamp);
  return out;
}

} // namespace coppice
