// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/runs/job_makers.hpp"

#include "runtime/text/message_text.hpp"
#include "storage/rows/task_tables.hpp"

#include <utility>

namespace coppice {

namespace {

/// Memory for decoded specs. They take up to 30 times their encoded size.
constexpr size_t max_maker_bytes = size_t{192} << 20;

} // namespace

std::shared_ptr<const job_maker>
job_makers::get(const table_view& view, const task_id& run, size_t& work) {
  if (auto known = entries_.find(run); known != entries_.end())
    return known->second.maker;
  auto encoded = get_spec(view, run).value_or("");
  work += encoded.size();
  proto::TaskSpec spec;
  if (!parse_message(spec, encoded))
    spec.Clear();
  auto bytes = sizeof(job_maker) + spec.SpaceUsedLong();
  // Runs are served round-robin, so with LRU eviction every lookup would miss.
  while (!entries_.empty() && bytes_ + bytes > max_maker_bytes)
    erase(entries_.rbegin()->first);
  auto made = std::make_shared<const job_maker>(std::move(spec), to_string(run),
                                                max_payload_);
  bytes_ += bytes;
  entries_.emplace(run, entry{made, bytes});
  return made;
}

void job_makers::erase(const task_id& run) {
  if (auto removed = entries_.extract(run))
    bytes_ -= removed.mapped().bytes;
}

} // namespace coppice
