// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Measures the utilization of the scarcest resource of a simulated cluster
// while tasks are waiting.
//
//   placement [TASKS [SEEDS]]

#include "tests/runtime/dispatch/simulated_placement.hpp"

#include <cmath>
#include <cstdio>
#include <cstdlib>

using namespace coppice;

namespace {

constexpr uint64_t gib = 1'024;

/// A kind of workload.
struct mix {
  const char* name;
  /// Median memory for each processor, in GiB.
  double gib_per_cpu;
  /// Share of the tasks that need GPUs.
  double with_gpus;
  /// Memory of the largest tasks, in GiB. Tasks above 60 fit only on some
  /// nodes.
  double max_gib = 56;
};

/// The measurements of one simulated run.
struct outcome {
  /// The resource that limits how many tasks run.
  resource scarcest = resource::slots;
  /// Mean utilization of that resource, from the first submit until the last
  /// task starts.
  double utilization = 0;
  size_t refusals = 0;
};

std::vector<resources> make_nodes() {
  std::vector<resources> out(20, {16, 60 * gib});
  out.insert(out.end(), 8, {32, 124 * gib});
  out.insert(out.end(), 4, {32, 252 * gib, 4});
  return out;
}

/// Sizes and durations are log-normal, as in published traces of clusters.
test::simulated_placement::task make_task(const mix& x, std::mt19937& rng) {
  std::discrete_distribution<uint32_t> doublings{50, 20, 15, 10, 5};
  auto has_gpus = std::bernoulli_distribution{x.with_gpus}(rng);
  auto gpus = has_gpus ? 1u << std::min(doublings(rng) / 2, 2u) : 0;
  auto cpus = has_gpus ? 4 * gpus : 1u << doublings(rng);
  auto per_cpu = std::lognormal_distribution{std::log(x.gib_per_cpu), 0.7}(rng);
  auto mib = std::min(per_cpu * cpus, x.max_gib) * gib;
  auto ms = std::lognormal_distribution{std::log(300'000.0), 0.8}(rng);
  return {{cpus, ram_to_book(static_cast<uint64_t>(mib) << 20), gpus},
          static_cast<int64_t>(ms)};
}

/// The parameters of one simulated run.
struct setup {
  size_t tasks;
  uint32_t shards;
  uint32_t seed;
};

outcome simulate(const mix& x, const setup& how) {
  auto nodes = make_nodes();
  test::simulated_placement cluster{nodes, how.shards, how.seed};
  cluster.demand_interval_ms = 4'000; // These tasks take minutes.
  std::mt19937 rng{how.seed};
  for (size_t i = 0; i < how.tasks; ++i) {
    auto next = make_task(x, rng);
    next.product = 1 + rng() % 4;
    next.shard = next.product % how.shards;
    cluster.submit(next);
  }
  resources all;
  for (auto& node : nodes)
    all += node;
  std::map<resource, double> used;
  while (cluster.waiting > 0) {
    auto [before, in_use] = std::pair{cluster.now_ms, cluster.in_use};
    if (!cluster.step(int64_t{365} * 86'400'000))
      std::abort(); // Tasks wait, and nothing will happen.
    for (auto what : all_resources)
      used[what] += static_cast<double>(in_use[what])
                    * static_cast<double>(cluster.now_ms - before)
                    / static_cast<double>(all[what]);
  }
  auto fullest
    = std::ranges::max(all_resources, {}, [&](auto y) { return used[y]; });
  return {fullest, used[fullest] / static_cast<double>(cluster.now_ms),
          cluster.refusals};
}

} // namespace

int main(int argc, char** argv) {
  size_t tasks = argc > 1 ? std::strtoul(argv[1], nullptr, 10) : 10'000;
  auto seeds = argc > 2 ? std::strtoul(argv[2], nullptr, 10) : 5;
  constexpr std::array names{"slots", "memory", "GPUs"};
  std::printf("%zu tasks of 4 products on 32 nodes, %lu seeds\n\n", tasks,
              seeds);
  std::printf("%-16s %6s  %-8s %6s %6s %9s\n", "mix", "shards", "scarcest",
              "mean", "worst", "refusals");
  for (auto& x : {mix{"processors", 1.5, 0.005}, mix{"memory", 6, 0.005},
                  mix{"GPUs", 2, 0.1}, mix{"few large nodes", 6, 0.005, 96}})
    for (auto shards : {1u, 4u}) {
      outcome sum;
      auto worst = 1.0;
      for (uint32_t seed = 1; seed <= seeds; ++seed) {
        auto one = simulate(x, {tasks, shards, seed});
        sum = {one.scarcest, sum.utilization + one.utilization,
               sum.refusals + one.refusals};
        worst = std::min(worst, one.utilization);
      }
      std::printf("%-16s %6u  %-8s %5.1f%% %5.1f%% %9zu\n", x.name, shards,
                  names.at(static_cast<size_t>(sum.scarcest)),
                  100 * sum.utilization / static_cast<double>(seeds),
                  100 * worst, sum.refusals / seeds);
    }
}
