// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/script/snapshot.hpp"

#include "actors/worker/kinds/checkpoint_file.hpp"
#include "apps/render/text.hpp"
#include "files/attempt_files.hpp"
#include "files/file_copy.hpp"
#include "files/file_scan.hpp"
#include "runtime/os/files.hpp"

#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <system_error>

namespace coppice {

namespace {

error cannot_copy(const scanned_file& x) {
  return {ec::system_failure, "cannot copy " + quote(x.from.string()) + ": "
                                + std::strerror(errno)};
}

result<> copy_entry(const scanned_file& x, const std::filesystem::path& to) {
  if (x.entry.kind() == proto::FileEntry::FILE) {
    auto done = copy_scanned(x, to);
    return done ? result<>{ok()} : done.error();
  }
  auto failed = x.entry.kind() == proto::FileEntry::LINK
                  ? ::symlink(x.entry.target().c_str(), to.c_str())
                  : ::mkdir(to.c_str(), x.entry.mode() | 0700);
  return failed != 0 ? result<>{cannot_copy(x)} : ok();
}

result<> copy_tree(const std::filesystem::path& from,
                   const std::filesystem::path& draft) {
  // Exclude Coppice's own files: the source may be the attempt's folder itself.
  const file_source top{from, checkpoint_entry};
  auto scan = scan_files({top}, {.excludes = {".coppice-*"}, .top = top});
  if (!scan)
    return scan.error();
  // Refuse an empty checkpoint: a failed write must not replace a good one.
  if (scan.value().files.size() == 1 && scan.value().files[0].entry.size() == 0)
    return error{ec::invalid_argument, from.string() + " is empty"};
  auto done = make_folders(draft);
  for (auto& x : scan.value().files)
    if (done)
      done = copy_entry(x, draft / x.entry.path());
  return done;
}

} // namespace

result<std::filesystem::path>
write_snapshot(const std::filesystem::path& folder,
               const std::filesystem::path& from) {
  auto place = folder / snapshot_name;
  auto draft = place.string() + "-" + std::to_string(::getpid());
  auto former = draft + "-former";
  auto done = copy_tree(from, draft);
  std::error_code err;
  if (done) {
    std::filesystem::rename(place, former, err); // The node may have taken it.
    std::filesystem::rename(draft, place, err);
  }
  if (done && err)
    done = error{ec::system_failure,
                 "cannot write " + place.string() + ": " + err.message()};
  for (auto& path : {draft, former})
    std::filesystem::remove_all(path, err);
  if (!done)
    return done.error();
  return place;
}

} // namespace coppice
