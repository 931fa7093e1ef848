// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/restart_poll.hpp"

#include "runtime/os/process_info.hpp"

#include <algorithm>
#include <set>

namespace coppice {

std::vector<std::string> restart_poll::find_busy() {
  auto found = scan_restart_files(at_, files_, false);
  if (!found) // Most likely, the command has just renamed or removed a file.
    return busy_;
  std::set<std::string> open;
  if (!busy_.empty())
    for (auto pid : with_descendants({main_process_}))
      for (auto& path : files_written_by(pid))
        open.insert(std::move(path));
  auto has_changed = [&](const scanned_file& x) {
    auto known = stamps_->find(x.entry.path());
    return known == stamps_->end() || known->second != x.stamp;
  };
  std::vector<std::string> busy;
  for (auto& x : found.value())
    if (stamps_ && x.entry.kind() == proto::FileEntry::FILE
        && (has_changed(x)
            || (open.contains(x.from)
                && std::ranges::binary_search(busy_, x.entry.path()))))
      busy.push_back(x.entry.path());
  stamps_ = stamps_of(found.value());
  return busy_ = std::move(busy);
}

} // namespace coppice
