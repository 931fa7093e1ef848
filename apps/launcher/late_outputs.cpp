// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/launcher/late_outputs.hpp"

#include "apps/launcher/process_tree.hpp"
#include "files/file_scan.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/os/own_thread.hpp"

#include <algorithm>
#include <filesystem>
#include <string>
#include <system_error>
#include <utility>

namespace coppice {

namespace {

bool may_write_outputs(const proto::CommandRecord& x,
                       const std::vector<pid_t>& leftovers) {
  auto& outputs = x.leftovers().outputs();
  if (std::ranges::any_of(outputs, [&](auto& pattern) {
        return find_sources(x.folder(), pattern, {}).empty();
      }))
    return true;
  std::error_code ignored;
  auto top = (std::filesystem::canonical(x.folder(), ignored) / "").string();
  auto is_output = [&](const std::string& path) {
    return path.starts_with(top)
           && std::ranges::any_of(outputs, [&](auto& pattern) {
                return is_selected(pattern, path.substr(top.size()));
              });
  };
  return std::ranges::any_of(with_descendants(leftovers), [&](pid_t pid) {
    return std::ranges::any_of(files_written_by(pid), is_output);
  });
}

} // namespace

output_probe::finding output_probe::check(const proto::CommandRecord& x,
                                          const std::vector<pid_t>& leftovers) {
  if (!answer_) {
    answer_ = std::make_shared<std::atomic<finding>>(finding::pending);
    auto find = [to = answer_, x, leftovers] {
      *to = may_write_outputs(x, leftovers) ? finding::busy : finding::quiet;
    };
    if (!run_in_own_thread(find))
      *answer_ = finding::busy;
  }
  auto found = answer_->load();
  if (found == finding::pending)
    return found;
  answer_.reset();
  return std::exchange(was_busy_, found == finding::busy) ? finding::busy
                                                          : found;
}

} // namespace coppice
