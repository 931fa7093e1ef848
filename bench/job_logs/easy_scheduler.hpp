// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "bench/job_logs/job_log.hpp"

#include <list>
#include <optional>

namespace coppice::bench {

/// The textbook's EASY backfilling, without delays or shares, for comparison.
/// Each job goes to the fullest worker on which it fits.
class easy_scheduler {
public:
  explicit easy_scheduler(const job_log& log)
    : log_(log),
      workers_(log.workers),
      starts_(log.jobs.size()) {}

  /// Returns the start time of each job.
  std::vector<int64_t> run() {
    auto& jobs = log_.jobs;
    auto end_of = [&](size_t i) { return starts_[i] + jobs[i].duration_ms; };
    for (size_t next = 0; next < jobs.size() || !queue_.empty();) {
      now_ = next < jobs.size() ? jobs[next].submit_ms : INT64_MAX;
      for (auto& x : workers_)
        for (auto i : x)
          now_ = std::min(now_, end_of(i));
      for (auto& x : workers_)
        std::erase_if(x, [&](size_t i) { return end_of(i) <= now_; });
      while (next < jobs.size() && jobs[next].submit_ms <= now_)
        queue_.push_back(next++);
      reserved_.reset();
      queue_.remove_if([this](size_t i) { return try_to_start(i); });
    }
    return starts_;
  }

private:
  /// The indices of the running jobs.
  using worker = std::vector<size_t>;

  struct reservation {
    const worker* on;
    int64_t start_ms;
    uint32_t slots;
  };

  uint32_t free_at(const worker& x, int64_t ms) const {
    auto out = log_.slots_per_worker;
    for (auto i : x)
      if (starts_[i] + log_.jobs[i].limit_ms > ms)
        out -= log_.jobs[i].slots;
    return out;
  }

  bool delays_reservation(const logged_job& job, const worker& x) const {
    return reserved_ && reserved_->on == &x
           && now_ + job.limit_ms > reserved_->start_ms
           && free_at(x, reserved_->start_ms) < reserved_->slots + job.slots;
  }

  void reserve(uint32_t slots) {
    for (auto& x : workers_)
      for (auto i : x)
        if (auto end = starts_[i] + log_.jobs[i].limit_ms;
            (!reserved_ || end < reserved_->start_ms)
            && free_at(x, end) >= slots)
          reserved_ = {&x, end, slots};
  }

  bool try_to_start(size_t i) {
    auto& job = log_.jobs[i];
    worker* best = nullptr;
    for (auto& x : workers_)
      if (free_at(x, now_) >= job.slots && !delays_reservation(job, x)
          && (!best || free_at(x, now_) < free_at(*best, now_)))
        best = &x;
    if (best) {
      best->push_back(i);
      starts_[i] = now_;
    } else if (!reserved_) {
      reserve(job.slots);
    }
    return best != nullptr;
  }

  const job_log& log_;
  std::vector<worker> workers_;
  std::vector<int64_t> starts_;
  std::list<size_t> queue_;
  std::optional<reservation> reserved_;
  int64_t now_ = 0;
};

} // namespace coppice::bench
