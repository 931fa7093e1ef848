// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/file_scan.hpp"

#include "runtime/files/file_paths.hpp"
#include "runtime/files/manifest.hpp"
#include "runtime/os/folder_walk.hpp"
#include "runtime/text/spelling.hpp"

#include <fcntl.h>
#include <glob.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <deque>
#include <iterator>
#include <ranges>
#include <system_error>
#include <utility>

namespace coppice {

namespace fs = std::filesystem;

namespace {

bool is_excluded_by_rules(const scan_rules& rules, const std::string& name) {
  return std::ranges::any_of(rules.excludes,
                             [&](auto& x) { return is_excluded(x, name); });
}

std::string last_name_of(const fs::path& x) {
  std::error_code ignored;
  auto whole = tidy_path(fs::absolute(x, ignored).lexically_normal().string());
  return whole.substr(whole.rfind('/') + 1);
}

std::string without_wildcards(std::string_view text) {
  std::string out;
  for (auto c : text)
    out.append(has_wildcards({&c, 1}) || c == '\\' ? "\\" : "") += c;
  return out;
}

std::vector<std::string> expand_wildcards(const std::string& pattern) {
  glob_t found{};
  std::vector<std::string> out;
  // NOLINTNEXTLINE(concurrency-mt-unsafe): it is safe without GLOB_TILDE.
  if (::glob(pattern.c_str(), 0, nullptr, &found) == 0)
    out.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  ::globfree(&found);
  return out;
}

/// Returns the target that the link *x* needs in the tree of *top*.
fs::path target_in_tree(const file_source& x, const fs::path& target,
                        const file_source& top) {
  auto folder = fs::path{x.name}.parent_path();
  std::error_code ignored;
  auto real_top = fs::weakly_canonical(top.from, ignored);
  // Resolve only the parent folder: if the target is itself a link, it must
  // stay one.
  auto place = (x.from.parent_path() / target).lexically_normal();
  place
    = fs::weakly_canonical(fs::absolute(place.parent_path(), ignored), ignored)
      / place.filename();
  auto below = place.lexically_relative(real_top);
  // The way may lead through a link in the tree, such as a read-only input.
  if (!stays_inside(below.string()) && target.is_absolute())
    below = target.lexically_normal().lexically_relative(real_top);
  if (below.empty() || !stays_inside(below.string()))
    return target;
  auto wanted = (fs::path{"/"} / top.name / below).lexically_normal();
  auto from_top
    = ("/" / folder).lexically_relative(fs::path{"/"} / top.name) / target;
  if (target.is_relative()
      && stays_inside(from_top.lexically_normal().string()))
    return target;
  return wanted.lexically_relative("/" / folder);
}

class file_walk {
public:
  file_walk(const std::vector<file_source>& sources, const scan_rules& rules)
    : sources_(sources),
      rules_(rules) {
    // nop
  }

  result<file_scan> run() {
    for (auto& x : sources_)
      COPPICE_TRY(add(x, rules_.follows, AT_FDCWD, x.from.c_str()));
    while (!folders_.empty()) {
      auto next = std::move(folders_.back());
      folders_.pop_back();
      COPPICE_TRY(add_contents(next));
    }
    auto path = [](auto& x) -> auto& { return x.entry.path(); };
    // Sort pointers, because moving an entry costs much more.
    auto order = found_ | std::views::transform([](auto& x) { return &x; })
                 | std::ranges::to<std::vector>();
    std::ranges::stable_sort(order, {},
                             [&](auto* x) -> auto& { return path(*x); });
    out_.files.reserve(order.size());
    for (auto* x : order)
      out_.files.push_back(std::move(*x));
    auto clash = std::ranges::adjacent_find(out_.files, [](auto& x, auto& y) {
      return x.entry.path() == y.entry.path() && x.stamp.inode != y.stamp.inode
             && x.entry.kind() != proto::FileEntry::LINK
             && y.entry.kind() != proto::FileEntry::LINK;
    });
    if (clash != out_.files.end())
      return error{ec::invalid_argument,
                   in_quotes(clash->from.string()) + " and "
                     + in_quotes(std::next(clash)->from.string())
                     + " would have the same name; use a folder that contains "
                       "both instead"};
    auto are_twins = [&](auto& x, auto& y) { return path(x) == path(y); };
    auto& all = out_.files;
    all.erase(std::unique(all.begin(), all.end(), are_twins), all.end());
    return std::move(out_);
  }

private:
  static error unreadable_source_error(const file_source& x,
                                       const std::string& why) {
    return {ec::invalid_argument, "cannot read "
                                    + in_quotes(x.name.empty() ? "." : x.name)
                                    + ": " + why};
  }

  static error unreadable_source_error(const file_source& x, int code) {
    auto out = unreadable_source_error(x, std::strerror(code));
    if (code == ENOENT)
      out.cause = error_cause::vanished_file;
    return out;
  }

  /// Skips *x* with a warning, or fails if the user named it explicitly.
  result<> leave_out(const file_source& x, const std::string& why) {
    if (!x.is_match)
      return unreadable_source_error(x, why);
    out_.warnings.push_back(in_quotes(x.name) + " is left out: " + why);
    return ok();
  }

  result<> add_contents(const file_source& x) {
    auto above = (x.from / "").string();
    folder_listing list{AT_FDCWD, x.from.c_str()};
    while (auto* name = list.next())
      COPPICE_TRY(add({above + name, join_paths(x.name, name), true}, false,
                      list.fd(), name));
    return list.failure() == 0
             ? ok()
             : result<>{unreadable_source_error(x, list.failure())};
  }

  /// @param path The path of *x* relative to the open folder *dir*.
  result<> add(file_source x, bool follows, int dir, const char* path) {
    if (x.is_match && is_excluded_by_rules(rules_, x.name)) {
      out_.excluded.push_back(x.name);
      auto means_folder
        = [&](auto& y) { return y.ends_with('/') || !is_excluded(y, x.name); };
      if (std::error_code ignored;
          std::ranges::all_of(rules_.excludes, means_folder)
          && !is_directory(x.from, ignored))
        out_.warnings.push_back(
          in_quotes(x.name)
          + " is excluded although it is not a folder; a trailing slash limits "
            "a pattern to folders only in .coppiceignore");
      return ok();
    }
    struct stat info{};
    if (::fstatat(dir, path, &info, follows ? 0 : AT_SYMLINK_NOFOLLOW) != 0)
      return follows && x.is_match && (errno == ENOENT || errno == ELOOP)
               ? leave_out(x, std::strerror(errno))
               : unreadable_source_error(x, errno);
    if (x.is_match && rules_.ignores
        && rules_.ignores(x, S_ISDIR(info.st_mode)))
      return ok();
    if (rules_.owner && info.st_uid != *rules_.owner)
      return unreadable_source_error(x, "it does not belong to worker.user");
    if (found_.size() >= max_manifest_entries)
      return too_many_files();
    proto::FileEntry entry;
    entry.set_path(x.name);
    entry.set_mode(info.st_mode & 0777);
    if (S_ISDIR(info.st_mode)) {
      entry.set_kind(proto::FileEntry::FOLDER);
      folders_.push_back(x);
    } else if (S_ISLNK(info.st_mode)) {
      COPPICE_TRY(read_link(x, entry));
    } else if (S_ISREG(info.st_mode)) {
      entry.set_size(static_cast<uint64_t>(info.st_size));
      entry.set_written_ns(stamp_of(info).written_ns);
    } else {
      return leave_out(x, x.is_match
                            ? "it is not a regular file"
                            : "it is neither a regular file nor a folder");
    }
    if (!x.name.empty())
      found_.push_back(
        {std::move(entry), std::move(x.from),
         stamp_of(info, rules_.with_ctime && S_ISREG(info.st_mode))});
    return ok();
  }

  result<> read_link(const file_source& x, proto::FileEntry& out) {
    std::error_code err;
    auto target = fs::read_symlink(x.from, err);
    if (err)
      return unreadable_source_error(x, err.value());
    if (rules_.top)
      target = target_in_tree(x, target, *rules_.top);
    out.set_kind(proto::FileEntry::LINK);
    out.set_target(target.string());
    auto place = (fs::path{x.name}.parent_path() / target).lexically_normal();
    // With many sources, the search would cost more than the warning is worth.
    if (!stays_inside(place.string())
        || (sources_.size() <= 64
            && std::ranges::none_of(sources_, [&](auto& y) {
                 return is_selected(y.name, tidy_path(place.string()));
               })))
      out_.warnings.push_back(in_quotes(x.name) + " stays a link to "
                              + in_quotes(target.string())
                              + ", which is not among these files");
    return ok();
  }

  const std::vector<file_source>& sources_;

  const scan_rules& rules_;

  /// Folders whose contents have not been scanned yet.
  std::vector<file_source> folders_;

  /// In the order of the walk.
  std::deque<scanned_file> found_;

  file_scan out_;
};

} // namespace

file_source source_above(const file_source& x) {
  auto from = x.from;
  while (from.has_relative_path()
         && (!from.has_filename() || from.filename() == "."))
    from = from.parent_path();
  return {from.parent_path(), fs::path{x.name}.parent_path()};
}

bool file_stamp::matches(const struct stat& x) const {
  return stamp_of(x, changed_ns != 0) == *this;
}

file_stamp stamp_of(const struct stat& x, bool with_ctime) {
  auto ns
    = [](const timespec& t) { return t.tv_sec * 1'000'000'000 + t.tv_nsec; };
  return {x.st_dev, x.st_ino, x.st_size, ns(x.st_mtim),
          with_ctime ? ns(x.st_ctim) : 0};
}

bool restore_attributes(int fd, const proto::FileEntry& x) {
  constexpr int64_t second = 1'000'000'000;
  const std::array<timespec, 2> times{
    {{0, UTIME_OMIT}, {x.written_ns() / second, x.written_ns() % second}}};
  return ::fchmod(fd, x.mode()) == 0
         && (x.written_ns() <= 0 || ::futimens(fd, times.data()) == 0);
}

file_source source_at(const fs::path& base, std::string_view path) {
  auto from = base / path;
  return {from, stays_inside(path) ? tidy_path(path) : last_name_of(from)};
}

std::vector<file_source> find_sources(const fs::path& base,
                                      std::string_view pattern,
                                      const scan_rules& rules) {
  auto is_inside = stays_inside(pattern);
  auto start = pattern.starts_with('/') ? std::string{} : (base / "").string();
  auto source = [&](const std::string& path) -> file_source {
    return {path, is_inside ? tidy_path(path.substr(start.size()))
                            : last_name_of(path)};
  };
  auto literal = start + std::string{pattern};
  if (struct stat info{}; ::lstat(literal.c_str(), &info) == 0
                          || (errno != ENOENT && errno != ENOTDIR))
    return {source(literal)};
  std::vector<file_source> out;
  for (auto& path : expand_wildcards(without_wildcards(start).append(pattern)))
    if (auto x = source(path); !is_excluded_by_rules(rules, x.name)
                               && !path.ends_with("/.")
                               && !path.ends_with("/.."))
      out.push_back({std::move(x.from), std::move(x.name), true});
  return out;
}

result<file_scan> scan_files(const std::vector<file_source>& xs,
                             const scan_rules& rules) {
  return file_walk{xs, rules}.run();
}

bool is_vanished_file(const error& x) {
  return x.cause == error_cause::vanished_file;
}

} // namespace coppice
