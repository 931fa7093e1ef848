// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/restart_poll.hpp"

#include "files/placed_inputs.hpp"
#include "runtime/os/process_info.hpp"

#include <algorithm>
#include <set>

namespace coppice {

std::set<std::string> restart_poll::open_files() const {
  std::set<std::string> out;
  for (auto pid : with_descendants({main_process_}))
    for (auto& path : files_written_by(pid))
      out.insert(std::move(path));
  return out;
}

bool restart_poll::has_begun_write() const {
  auto later = *this;
  later.find_busy();
  auto open = open_files();
  std::error_code ignored;
  auto top = weakly_canonical(at_.working_folder, ignored);
  return std::ranges::any_of(later.busy_, [&](auto& x) {
    return !std::ranges::binary_search(busy_, x)
           && open.contains(top / path_in_work(x));
  });
}

std::vector<std::string> restart_poll::find_busy() {
  auto found = scan_restart_files(at_, files_);
  if (!found) // Most likely, the command has just renamed or removed a file.
    return busy_;
  auto open = busy_.empty() ? std::set<std::string>{} : open_files();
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
