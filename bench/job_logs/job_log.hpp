// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Reads job logs in the Standard Workload Format (SWF) of the Parallel
// Workloads Archive.

#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <istream>
#include <numeric>
#include <sstream>
#include <string>
#include <vector>

namespace coppice::bench {

/// A job that runs on one worker.
struct logged_job {
  int64_t submit_ms = 0;
  int64_t duration_ms = 0;
  int64_t limit_ms = 0;
  uint32_t slots = 0;
  uint32_t user = 0;
};

/// Jobs in the order of their submits, and a cluster for them.
struct job_log {
  std::vector<logged_job> jobs;
  uint32_t workers = 0;
  uint32_t slots_per_worker = 0;
};

/// Returns the jobs that have a run time and a size. A limit that is missing or
/// shorter than the run time is replaced by the run time.
inline std::vector<logged_job> read_swf(std::istream& in) {
  enum { submit = 1, ran = 3, size, asked_size = 7, limit, user = 11, count };
  constexpr double max_value = 4e9;
  std::vector<logged_job> out;
  for (std::string line; std::getline(in, line);) {
    std::istringstream words{line};
    std::array<double, count> x{};
    for (auto& value : x) {
      words >> value;
      value = std::clamp(value, 0.0, max_value); // Unknown values are -1.
    }
    auto ms = [&](size_t i) { return static_cast<int64_t>(x.at(i) * 1'000); };
    auto slots = static_cast<uint32_t>(x[size] > 0 ? x[size] : x[asked_size]);
    if (words && ms(ran) > 0 && slots > 0)
      out.push_back({ms(submit), ms(ran), std::max(ms(ran), ms(limit)), slots,
                     static_cast<uint32_t>(x[user])});
  }
  std::ranges::stable_sort(out, {}, &logged_job::submit_ms);
  return out;
}

/// Makes the workers of *x* as large as its largest job, and spaces the submits
/// so that the jobs ask for the fraction *load* of the cluster. One slot is the
/// greatest common divisor of their sizes.
/// @pre Not all jobs have the same submit time.
inline void scale_log(job_log& x, double load) {
  uint32_t unit = 0;
  for (auto& job : x.jobs)
    unit = std::gcd(unit, job.slots);
  double work = 0;
  for (auto& job : x.jobs) {
    job.slots /= std::max(unit, 1u);
    x.slots_per_worker = std::max(x.slots_per_worker, job.slots);
    work += static_cast<double>(job.duration_ms) * job.slots;
  }
  auto first = x.jobs.front().submit_ms;
  auto factor = work / (load * x.workers * x.slots_per_worker)
                / static_cast<double>(x.jobs.back().submit_ms - first);
  for (auto& job : x.jobs)
    job.submit_ms = static_cast<int64_t>(
      static_cast<double>(job.submit_ms - first) * factor);
}

} // namespace coppice::bench
