// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// One worker under drains, preemptions, regenerations, cancels, shutdowns,
// crashes and lost connections. The worker's logic is real; the manager,
// the launcher and the commands are models. The rules:
//
// 1. Each admitted attempt is reported once, dropped or handed over, and its
//    slots return.
// 2. Two attempts of a task never overlap, unless one was abandoned.
// 3. No command launches after a drain has reached EXEC_HOST, except in a
//    regeneration of the node.
// 4. An eviction without a passed deadline never discards a success, except
//    after a held exit.
// 5. A checkpoint named before a move is durable before the end, or the end
//    says why not.
// 6. No request for a checkpoint outlives its last eviction.
// 7. A checkpoint from before an adoption does not count as the next one.
// 8. A command whose offer is accepted is not started again.
// 9. No attempt takes over the files of a command that has failed by itself, or
//    a success that did not happen.

#include "tests/cluster/worker/scenario.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <cstdint>
#include <map>
#include <stdexcept>
#include <string>

using namespace coppice;

CAF_TEST(a worker keeps its rules whatever happens) {
  std::map<std::string, uint64_t> counts;
  auto seeds = test::slow_seeds(500);
  // These seeds hit cases that only one seed in thousands does.
  if (!test::replays()) {
    // An assignment is rejected between a command's attempt and the attempt
    // that takes it over.
    seeds.insert(seeds.end(), {4056, 4829, 8383, 8725});
    // A command that has skipped its checkpoint does not hear of its move.
    seeds.insert(seeds.end(), {347969739, 347970490});
    // The same, after an exit that was held and then counted as a failure.
    seeds.push_back(611165395);
  }
  for (auto seed : seeds) {
    try {
      for (auto& [what, n] : test::worker_simulation::scenario{seed}.run())
        counts[what] += n;
    } catch (const test::violation& x) {
      CAF_ERROR("COPPICE_SEED=" << seed << ": " << x.what);
    } catch (const std::logic_error& x) {
      CAF_ERROR("COPPICE_SEED=" << seed << ": " << x.what());
    }
  }
  if (test::replays())
    return;
  for (auto& [what, n] : counts)
    CAF_MESSAGE(n << " times " << what);
  // The rules prove nothing about cases that never come up.
  for (auto* what :
       {"end COMPLETED", "end NODE_DRAINED", "end NODE_STOPPED",
        "end PREEMPTED", "end TASK_REGENERATED", "end CANCEL_REQUESTED",
        "adopt", "withdraw", "durable", "kill", "drain waits", "take command",
        "take outputs", "take restart files", "late success"})
    CAF_CHECK(counts[what] > 0);
}
