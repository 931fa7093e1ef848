// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/stale_results.hpp"

#include "files/file_scan.hpp"
#include "files/local_edits.hpp"
#include "files/target_folder.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/os/files.hpp"
#include "runtime/text/message_text.hpp"
#include "runtime/text/printable.hpp"
#include "runtime/text/spelling.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <functional>
#include <set>
#include <utility>

namespace coppice {

namespace {

/// The coarsest file systems round times down to this.
constexpr int64_t coarsest_time_ns = 2'000'000'000;

std::string parent_in_tree(const std::string& path) {
  return path.substr(0, path.contains('/') ? path.rfind('/') : 0);
}

std::string name_in_tree(const std::string& path) {
  return path.substr(path.rfind('/') + 1);
}

bool is_as_fetched(const proto::FileEntry& x, const struct stat& file) {
  if (x.kind() == proto::FileEntry::LINK)
    return S_ISLNK(file.st_mode);
  auto written_ns = stamp_of(file).written_ns;
  return S_ISREG(file.st_mode) && std::cmp_equal(file.st_size, x.size())
         && written_ns <= x.written_ns()
         && written_ns + coarsest_time_ns > x.written_ns();
}

/// Refuses to replace a file that is not a result, such as a sample's input.
result<> check_replaced_files(const std::filesystem::path& folder,
                              const manifest& fetched, const manifest& xs) {
  for (auto& x : xs) {
    auto path = folder / x.path();
    if (struct stat file{};
        !find_entry(fetched, x.path()) && ::lstat(path.c_str(), &file) == 0
        && !S_ISDIR(file.st_mode) && !find_fetch_record(path, file)
        && stamp_of(file).written_ns != x.written_ns())
      return error{ec::conflict, "a result would replace your file "
                                   + in_quotes(path.lexically_normal().string())
                                   + "; name another folder with --to"};
  }
  return ok();
}

/// @param is_replaced The new run has this file too, so it stays if unchanged.
result<> remove_stale_file(target_folder& from, const proto::FileEntry& x,
                           bool is_replaced, stale_results& out) {
  auto dir = from.enter(parent_in_tree(x.path()));
  auto name = name_in_tree(x.path());
  struct stat file{};
  auto has = [&](const std::string& y) {
    return ::fstatat(dir.value(), y.c_str(), &file, AT_SYMLINK_NOFOLLOW) == 0;
  };
  if (!dir || !has(name) || S_ISDIR(file.st_mode))
    return ok();
  if (is_as_fetched(x, file)) {
    if (is_replaced)
      return ok();
    if (::unlinkat(dir.value(), name.c_str(), 0) != 0)
      return from.cannot_write(x.path());
    ++out.removed;
    return ok();
  }
  std::string suffix = ".local";
  for (auto n = 2; has(name + suffix); ++n)
    suffix = ".local" + std::to_string(n);
  if (::renameat(dir.value(), name.c_str(), dir.value(),
                 (name + suffix).c_str())
      != 0)
    return from.cannot_write(x.path());
  out.kept.push_back(x.path() + suffix);
  return ok();
}

std::string encode_fetched_list(const manifest& xs) {
  proto::FilePage out;
  for (auto& x : xs)
    (*out.add_entries() = x).clear_chunks();
  return out.SerializeAsString();
}

} // namespace

result<stale_results> remove_stale_results(const std::filesystem::path& folder,
                                           const std::string& flow,
                                           const manifest& xs) {
  auto name = ".coppice-results-" + flow;
  std::ranges::replace(name, '/', '+');
  auto list = folder / name;
  std::string before;
  if (std::error_code ignored; exists(list, ignored))
    before = COPPICE_TRY(read_file(list));
  auto now = encode_fetched_list(xs);
  stale_results out;
  proto::FilePage fetched;
  if (!parse_message(fetched, before))
    return error{ec::invalid_argument,
                 printable(list.string()) + " is damaged; remove it"};
  const manifest earlier{fetched.entries().begin(), fetched.entries().end()};
  COPPICE_TRY(check_replaced_files(folder, earlier, xs));
  if (earlier.empty() && xs.empty())
    return out;
  auto from = COPPICE_TRY(target_folder::open(folder, {}));
  // Each folder comes before the one that contains it.
  std::set<std::string, std::greater<>> folders;
  for (auto& x : earlier) {
    if (!is_inner_path(x.path()))
      continue;
    auto* same = find_entry(xs, x.path());
    auto is_replaced = same && same->kind() == x.kind();
    auto is_folder = x.kind() == proto::FileEntry::FOLDER;
    if (!is_folder)
      COPPICE_TRY(remove_stale_file(from, x, is_replaced, out));
    if (is_replaced)
      continue;
    for (auto path = is_folder ? x.path() : parent_in_tree(x.path());
         !path.empty(); path = parent_in_tree(path))
      folders.insert(path);
  }
  // This fails for a folder that is not empty.
  for (auto& path : folders)
    if (auto dir = from.enter(parent_in_tree(path)))
      ::unlinkat(dir.value(), name_in_tree(path).c_str(), AT_REMOVEDIR);
  COPPICE_TRY(replace_file(list, now));
  // Others may fetch into this folder, too.
  ::chmod(list.c_str(), 0644);
  return out;
}

} // namespace coppice
