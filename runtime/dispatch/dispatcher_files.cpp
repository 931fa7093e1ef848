// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the dispatcher that takes the files of tasks into account.

#include "runtime/dispatch/dispatcher.hpp"
#include "runtime/dispatch/recent_files.hpp"

#include <algorithm>

namespace coppice {

namespace {

uint64_t count_cached_bytes(const proto::CachedFiles& cached,
                            const std::vector<uint64_t>& keys) {
  uint64_t out = 0;
  for (auto key : keys)
    if (auto i = cached.bytes().find(key); i != cached.bytes().end())
      out += i->second;
  return out;
}

} // namespace

void dispatcher::hear_files(const worker_key& worker, const proto::Pull& x) {
  if (x.has_cached())
    cached_[worker] = x.cached();
  if (!x.awaits_store().empty())
    awaiting_store_[worker]
      = {x.awaits_store().begin(), x.awaits_store().end()};
  else if (awaiting_store_.erase(worker) > 0)
    line_.wake(wakeups_.awaiting_store);
}

void dispatcher::forget_reports(const worker_key& worker) {
  running_.forget(worker);
  cached_.erase(worker);
  awaiting_store_.erase(worker);
}

dispatcher::worker_state*
dispatcher::nearest_worker(queue_reader& queue, const task_shape& x,
                           const task_id& id, worker_state* best,
                           const std::vector<std::string>& avoided) {
  if (cached_.empty() || x.kind != "exec")
    return best;
  auto keys = queue.files_of(id);
  if (keys.empty())
    return best;
  auto is_suitable = [&, first = best](const worker_state& w, uint64_t bytes) {
    auto wastes_gpus = x.size.milli_gpus == 0 && w.offered.total.milli_gpus > 0
                       && first->offered.total.milli_gpus == 0;
    return &w == first
           || (x.matching.contains(w.what) && w.room.fits(x.size)
               && w.room.idle.covers(x.size) && !wastes_gpus
               && !is_preempted_for_other(x, w)
               && (bytes >= unsaved_work_bytes
                   || std::ranges::count(avoided, w.key.node) == 0));
  };
  uint64_t best_bytes = 0;
  for (auto& [key, cached] : cached_) {
    auto bytes = count_cached_bytes(cached, keys);
    auto i
      = bytes > 0 && bytes >= best_bytes ? workers_.find(key) : workers_.end();
    if (i != workers_.end() && is_suitable(i->second, bytes)
        && (bytes > best_bytes
            || most_free{x.size.scarcest()}(&i->second, best)
                 != x.is_packed())) {
      best = &i->second;
      best_bytes = bytes;
    }
  }
  return best;
}

bool dispatcher::awaits_store(uint32_t product) const {
  return std::ranges::any_of(
    awaiting_store_, [&](auto& x) { return x.second.contains(product); });
}

} // namespace coppice
