// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Replays a job log through the real dispatcher in virtual time, and compares
// the waits with those of EASY backfilling.

#include "bench/job_logs/easy_scheduler.hpp"
#include "tests/runtime/dispatch/simulated_placement.hpp"

#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <iostream>

using namespace coppice;
using namespace coppice::bench;

namespace {

constexpr auto usage = R"(usage: job_replay LOG.swf [OPTION NUMBER]...
  --workers   each is as large as the largest job (default: 4)
  --load      requested work, in percent of the capacity (default: 85)
  --products  the users are divided among them (default: 1)
  --shards    the products are divided among them (default: 1)
  --margin    seconds that are added to each time limit (default: 0)
  --limits    0 hides the time limits from Coppice (default: 1)
  --owners    1 makes the log's users the owners (default: 0)
  --seed      for the delays of messages (default: 1)
)";

using settings = std::map<std::string, uint32_t>;

std::optional<settings> read_settings(int argc, char** argv) {
  settings out{{"--workers", 4}, {"--load", 85},  {"--products", 1},
               {"--shards", 1},  {"--margin", 0}, {"--limits", 1},
               {"--owners", 0},  {"--seed", 1}};
  if (argc % 2 != 0)
    return std::nullopt;
  for (auto i = 2; i < argc; i += 2) {
    const std::string name = argv[i];
    std::istringstream text{argv[i + 1]};
    auto value = 0;
    auto min
      = name == "--margin" || name == "--limits" || name == "--owners" ? 0 : 1;
    if (!out.contains(name) || !(text >> value) || !text.eof() || value < min)
      return std::nullopt;
    out[name] = static_cast<uint32_t>(value);
  }
  return out;
}

/// Returns the start time of each job.
std::vector<int64_t> replay(const job_log& log, const settings& how) {
  test::simulated_placement cluster{
    std::vector<resources>(log.workers, log.slots_per_worker),
    how.at("--shards"), how.at("--seed")};
  // Jobs take hours, but a demand must arrive before the last one expires.
  cluster.demand_interval_ms = how.at("--shards") > 1 ? 4'000 : 60'000;
  auto deadline_ms = log.jobs.back().submit_ms;
  for (auto& job : log.jobs) {
    auto product = 1 + job.user % how.at("--products");
    test::simulated_placement::task x{job.slots, job.duration_ms,
                                      product % how.at("--shards"), product};
    if (how.at("--owners") != 0)
      x.owner = job.user;
    if (how.at("--limits") != 0)
      x.traits.limit = std::chrono::milliseconds{job.limit_ms};
    cluster.after(job.submit_ms, [&cluster, x] { cluster.submit(x); });
    deadline_ms += job.duration_ms + 60'000;
  }
  while (cluster.tasks.size() < log.jobs.size() || cluster.waiting > 0)
    if (!cluster.step(deadline_ms))
      std::abort(); // Even one after the other, all jobs would have ended.
  std::vector<int64_t> out;
  out.reserve(cluster.tasks.size());
  for (auto& x : cluster.tasks)
    out.push_back(x.started_ms);
  return out;
}

/// Waits are in minutes. A large job needs more than half of a worker.
struct score {
  /// The percentage of slots in use from the first submit to the last.
  double utilisation = 0;
  double mean_wait = 0;
  double large_mean_wait = 0;
  double large_worst_wait = 0;
};

score score_of(const job_log& log, const std::vector<int64_t>& starts) {
  auto is_large = [&](auto& x) { return x.slots > log.slots_per_worker / 2; };
  auto large = static_cast<double>(std::ranges::count_if(log.jobs, is_large));
  auto last_ms = log.jobs.back().submit_ms;
  auto capacity
    = static_cast<double>(last_ms) * log.workers * log.slots_per_worker;
  score out;
  for (size_t i = 0; i < starts.size(); ++i) {
    auto& job = log.jobs[i];
    auto ran_ms = std::clamp<int64_t>(last_ms - starts[i], 0, job.duration_ms);
    auto wait = static_cast<double>(starts[i] - job.submit_ms) / 60'000;
    out.utilisation += 100 * static_cast<double>(ran_ms) * job.slots / capacity;
    out.mean_wait += wait / static_cast<double>(starts.size());
    if (is_large(job)) {
      out.large_mean_wait += wait / large;
      out.large_worst_wait = std::max(out.large_worst_wait, wait);
    }
  }
  return out;
}

void print_row(const char* name, const score& x) {
  std::printf("%-13s %11.2f %10.2f %17.2f %11.2f\n", name, x.utilisation,
              x.mean_wait, x.large_mean_wait, x.large_worst_wait);
}

} // namespace

int main(int argc, char** argv) {
  auto how = read_settings(argc, argv);
  if (!how) {
    std::cerr << usage;
    return 2;
  }
  std::ifstream file{argv[1]};
  job_log log{read_swf(file), how->at("--workers")};
  if (log.jobs.empty()
      || log.jobs.front().submit_ms == log.jobs.back().submit_ms) {
    std::cerr << argv[1]
              << ": cannot read two jobs with different submit times\n"
              << usage;
    return 1;
  }
  scale_log(log, how->at("--load") / 100.0);
  for (auto& job : log.jobs)
    job.limit_ms += int64_t{1'000} * how->at("--margin");
  auto own = score_of(log, replay(log, *how));
  auto easy = score_of(log, easy_scheduler{log}.run());
  std::printf(
    "%zu jobs, %u workers of %u slots; waits in minutes\n"
    "scheduler   utilisation %%  mean wait  large: mean wait  worst wait\n",
    log.jobs.size(), log.workers, log.slots_per_worker);
  print_row("Coppice", own);
  print_row("EASY, packed", easy);
  print_row("ratio",
            {own.utilisation / easy.utilisation, own.mean_wait / easy.mean_wait,
             own.large_mean_wait / easy.large_mean_wait,
             own.large_worst_wait / easy.large_worst_wait});
}
