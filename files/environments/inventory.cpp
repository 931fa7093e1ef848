// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/environments/inventory.hpp"

#include "files/file_scan.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/folder_walk.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/os/wall_clock.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstring>
#include <map>

namespace coppice {

namespace fs = std::filesystem;

// For each folder, the file has the 8 bytes of its ctime, its path and a NUL,
// and then its names, each followed by a slash, and another NUL.

namespace {

fs::path inventory_of(const fs::path& folder) {
  return folder.parent_path().string() + inventory_suffix;
}

/// Removes the text up to the next *end* from *rest*, and returns it.
std::string_view take_until(char end, std::string_view& rest) {
  auto out = rest.substr(0, rest.find(end));
  rest.remove_prefix(std::min(out.size() + 1, rest.size()));
  return out;
}

bool has_all_names(int top, std::string_view folder, std::string_view names) {
  for (struct stat info{}; !names.empty();)
    if (auto path = (std::string{folder} + '/').append(take_until('/', names));
        ::fstatat(top, path.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0)
      return false;
  return true;
}

} // namespace

result<> write_inventory(const fs::path& folder) {
  std::map<std::string, std::string> names;
  // The user who built it may have put a link in its place.
  if (std::error_code ignored; !fs::is_symlink(folder, ignored))
    for_each_below(folder, [&](const std::string& path, auto&, int) {
      auto inner = '.' + path.substr(folder.native().size());
      auto slash = inner.rfind('/');
      // Python writes these again.
      if (inner.find("/__pycache__") == inner.npos)
        names[inner.substr(0, slash)].append(inner, slash + 1) += '/';
    });
  std::string text;
  for (auto& [path, list] : names)
    text.append(sizeof(int64_t), '\0').append(path).append(1, '\0').append(list)
      += '\0';
  auto done = replace_file(inventory_of(folder), text);
  std::ignore = has_whole_inventory(folder); // Fills in the times.
  return done;
}

result<bool> has_whole_inventory(const fs::path& folder) {
  auto text = read_file(inventory_of(folder));
  if (!text)
    return error{ec::not_found, text.error().message};
  const unique_fd top{::open(folder.c_str(), O_PATH | O_CLOEXEC)};
  const unique_fd list{
    ::open(inventory_of(folder).c_str(), O_WRONLY | O_NOFOLLOW | O_CLOEXEC)};
  // A further change may not show in a time that is this recent.
  auto recent_ns = (wall_clock_ms() - 1'100) * 1'000'000;
  for (std::string_view rest = text.value(); rest.size() > sizeof(int64_t);) {
    auto offset = rest.data() - text.value().data();
    int64_t known_ns = 0;
    std::memcpy(&known_ns, rest.data(), sizeof(known_ns));
    rest.remove_prefix(sizeof(known_ns));
    auto path = take_until('\0', rest);
    auto names = take_until('\0', rest);
    struct stat info{};
    if (::fstatat(top.get(), path.data(), &info, 0) != 0)
      return false;
    auto ns = stamp_of(info, true).changed_ns;
    if (ns != known_ns && !has_all_names(top.get(), path, names))
      return false;
    // If this write is lost, the folder is only searched again.
    if (ns != known_ns && ns < recent_ns)
      std::ignore = ::pwrite(list.get(), &ns, sizeof(ns), offset);
  }
  return static_cast<bool>(top);
}

} // namespace coppice
