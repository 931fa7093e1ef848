// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/restart_scan.hpp"

#include "files/copies/readonly_inputs.hpp"
#include "files/placed_inputs.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/stable_hash.hpp"
#include "runtime/text/spelling.hpp"

#include <fcntl.h>

#include <algorithm>
#include <iterator>
#include <tuple>

namespace coppice {

namespace {

/// The most symbolic links that Linux follows for one path.
constexpr int max_link_depth = 40;

/// Up to this total size, restart files are compared by content. Above it, they
/// count as changed whenever they are written.
constexpr uint64_t max_compared_bytes = uint64_t{16} << 20;

/// A path whose parent folder has no symbolic links.
struct resolved_path {
  std::filesystem::path real;
  /// Relative to the command's folder; empty if the path is outside of it.
  std::string name;

  resolved_path(const std::filesystem::path& top,
                const std::filesystem::path& path) {
    std::error_code ignored;
    real = std::filesystem::weakly_canonical(path.parent_path(), ignored)
           / path.filename();
    name = real.lexically_normal().lexically_relative(top).string();
    if (!stays_inside(name))
      name.clear();
  }

  file_source as_source() const {
    return {real, join_paths(work_entry, tidy_path(name)), true};
  }
};

/// Adds the symbolic links below *top* that lead to *folder*, without the
/// contents of their targets.
/// @param links_left Ends the search in a loop of links.
void add_folder_links(const std::filesystem::path& top,
                      std::filesystem::path folder, int& links_left,
                      std::vector<file_source>& out) {
  for (; folder.has_relative_path() && links_left > 0;
       folder = folder.parent_path()) {
    std::error_code is_no_link;
    auto target = std::filesystem::read_symlink(folder, is_no_link);
    if (is_no_link)
      continue;
    const resolved_path link{top, folder};
    if (link.name.empty())
      continue;
    out.push_back(link.as_source());
    add_folder_links(top, link.real.parent_path() / target, --links_left, out);
  }
}

/// Adds *path* under its real name below *top*. If it is a link, also adds its
/// target, and all links on the way there.
result<> add_source(const std::filesystem::path& top,
                    std::filesystem::path path, std::vector<file_source>& out) {
  for (auto links_left = max_link_depth; links_left >= 0; --links_left) {
    const resolved_path x{top, path};
    if (x.name.empty())
      return error{ec::invalid_argument,
                   in_quotes(path.string())
                     + " is outside the command's folder"};
    std::error_code err;
    if (!std::filesystem::exists(std::filesystem::symlink_status(x.real, err)))
      break;
    out.push_back(x.as_source());
    auto target = std::filesystem::read_symlink(x.real, err);
    if (err)
      break;
    path = x.real.parent_path() / target;
    add_folder_links(top, path.parent_path(), links_left, out);
  }
  return ok();
}

/// Returns the rules for a list of the working folder.
scan_rules rules_for_checkpoint(const attempt_context& at) {
  auto out = scan_rules_for(at);
  out.top = {at.working_folder, work_entry};
  out.follows = false;
  out.with_ctime = true;
  return out;
}

bool is_excluded_by(const proto::TaskFiles& files, const std::string& path) {
  return std::ranges::any_of(files.excludes(),
                             [&](auto& x) { return is_excluded(x, path); });
}

result<scanned_files> scan_unexcluded(const attempt_context& at,
                                      const proto::TaskFiles& files) {
  auto rules = rules_for_checkpoint(at);
  // `rules.excludes` would be matched against paths that start with "work".
  rules.ignores = [&](const file_source& x, bool) {
    auto path = path_in_work(x.name);
    return is_excluded_by(files, path)
           && std::ranges::count(files.outputs(), path) == 0;
  };
  std::vector<file_source> sources{*rules.top};
  // An output may be in an excluded folder.
  if (std::error_code ignored; !files.excludes().empty())
    for (auto top = weakly_canonical(at.working_folder, ignored);
         auto& pattern : files.outputs())
      for (auto& x : find_sources(top, pattern, {}))
        std::ignore
          = add_source(top, top / x.name, sources); // It may lead out.
  auto found = COPPICE_TRY(scan_files(sources, rules));
  return std::move(found.files);
}

/// Merges two sorted lists, and marks the files from *optional* as optional.
/// For a path in both, *first* wins.
scanned_files merge_lists(scanned_files first, scanned_files optional) {
  for (auto& x : optional)
    x.is_optional = true;
  scanned_files out;
  std::set_union(
    std::move_iterator{first.begin()}, std::move_iterator{first.end()},
    std::move_iterator{optional.begin()}, std::move_iterator{optional.end()},
    std::back_inserter(out), [](const auto& x, const auto& y) {
      return x.entry.path() < y.entry.path();
    });
  return out;
}

/// Returns the hash of a file's content, or its modification time if it cannot
/// be read.
uint64_t hash_content(const scanned_file& x) {
  // O_NONBLOCK: the file may have been replaced by a FIFO since the scan.
  const unique_fd file{
    ::open(x.from.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC)};
  auto data = read_part(file.get(), 0, x.entry.size(), x.from);
  return data ? stable_hash(data.value())
              : static_cast<uint64_t>(x.entry.written_ns());
}

} // namespace

result<scanned_files> scan_restart_files(const attempt_context& at,
                                         const proto::TaskFiles& files) {
  std::error_code ignored;
  auto top = std::filesystem::weakly_canonical(at.working_folder, ignored);
  std::vector<file_source> sources;
  for (auto& pattern : files.resume()) {
    for (auto& x : find_sources(at.working_folder, pattern, {}))
      COPPICE_TRY(is_readonly_link(at, x.from)
                    ? ok()
                    : add_source(top, top / x.name, sources));
  }
  auto found = COPPICE_TRY(scan_files(sources, rules_for_checkpoint(at)));
  // A program may make the folder for its restart files long before it saves.
  for (auto& x : found.files)
    x.is_optional
      = x.entry.kind() == proto::FileEntry::FOLDER
        && std::ranges::count(files.resume(), path_in_work(x.entry.path()),
                              tidy_path)
             > 0;
  return std::move(found.files);
}

result<scanned_files> scan_working_folder(const attempt_context& at,
                                          const proto::TaskFiles& files) {
  auto own = scan_restart_files(at, files);
  if (!own
      || (at.readonly_home.empty()
          && std::ranges::count(files.resume(), "", tidy_path) > 0))
    return own;
  auto others = COPPICE_TRY(scan_unexcluded(at, files));
  return merge_lists(std::move(own.value()), std::move(others));
}

void number_link_groups(scanned_files& xs) {
  std::map<std::pair<uint64_t, uint64_t>, proto::FileEntry*> seen;
  uint32_t groups = 0;
  for (auto& x : xs) {
    if (x.entry.kind() != proto::FileEntry::FILE
        || !x.entry.path().starts_with(work_entry))
      continue;
    auto [first, is_new]
      = seen.try_emplace({x.stamp.device, x.stamp.inode}, &x.entry);
    if (!is_new && first->second->link_group() == 0)
      first->second->set_link_group(++groups);
    x.entry.set_link_group(first->second->link_group());
  }
}

bool is_digest_of_content(const scanned_files& xs) {
  uint64_t bytes = 0;
  for (auto& x : xs)
    bytes += x.is_optional ? 0 : x.entry.size();
  return bytes <= max_compared_bytes;
}

uint64_t digest_restart_files(const scanned_files& xs) {
  auto is_of_content = is_digest_of_content(xs);
  uint64_t out = 0;
  for (auto& x : xs) {
    if (x.is_optional)
      continue;
    auto& entry = x.entry;
    auto version = entry.size() == 0 ? 0
                   : is_of_content ? hash_content(x)
                                   : static_cast<uint64_t>(entry.written_ns());
    out = stable_hash(std::to_string(out) + ' ' + std::to_string(entry.size())
                      + ' ' + std::to_string(version) + ' ' + entry.path()
                      + '\0' + entry.target())
          | 1;
  }
  return out;
}

int64_t last_written_ms(const scanned_files& xs) {
  int64_t out = 0;
  for (auto& x : xs)
    if (!x.is_optional)
      out = std::max(out, x.entry.written_ns() / 1'000'000);
  return out;
}

file_stamps stamps_of(const scanned_files& xs) {
  file_stamps out;
  for (auto& x : xs)
    out.emplace_hint(out.end(), x.entry.path(), x.stamp);
  return out;
}

} // namespace coppice
