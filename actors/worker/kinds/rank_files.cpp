// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/kinds/rank_files.hpp"

#include "files/placed_inputs.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <functional>

namespace coppice {

namespace {

/// Rank 0 lists more, so that its list covers those of the other ranks.
constexpr int max_files_of_first_rank = 200;
constexpr int max_files_of_later_rank = 20;

constexpr size_t max_listed_name_bytes = 120;

/// The times of files are coarse, and the start is recorded a little late.
constexpr int64_t start_tolerance_ms = 100;

} // namespace

std::optional<proto::WrittenFiles>
list_written_files(const attempt_context& at, const proto::TaskFiles& files,
                   uint32_t rank) {
  if (files.outputs().empty() && files.resume().empty())
    return std::nullopt;
  auto found = scan_restart_files(at, files, true);
  if (!found)
    return std::nullopt;
  auto& all = found.value();
  auto since_ns
    = rank == 0 ? 0 : (at.started_ms - start_tolerance_ms) * 1'000'000;
  std::erase_if(all, [&](auto& x) {
    return x.entry.kind() != proto::FileEntry::FILE
           || x.entry.written_ns() < since_ns;
  });
  std::ranges::stable_sort(all, std::greater{},
                           [](auto& x) { return x.entry.written_ns(); });
  proto::WrittenFiles out;
  for (auto& x : all)
    if (out.names_size()
        < (rank == 0 ? max_files_of_first_rank : max_files_of_later_rank))
      out.add_names(
        clean_utf8(path_in_work(x.entry.path()), max_listed_name_bytes));
  return out;
}

} // namespace coppice
