// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/run_graph.hpp"

#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <array>
#include <random>
#include <vector>

using namespace coppice;

CAF_TEST(a star decides like the edges that it stands for) {
  constexpr uint32_t jobs = 6;
  constexpr std::array ends{proto::SUCCEEDED, proto::SUCCEEDED, proto::FAILED,
                            proto::SKIPPED};
  for (auto seed : test::seeds(300)) {
    std::mt19937 rng{seed};
    auto leading = static_cast<uint32_t>(1 + rng() % (jobs - 1));
    std::vector<run_graph::rule> stars(jobs);
    auto edges = stars;
    for (uint32_t i = 1; i < jobs; ++i) {
      stars[i].run_if
        = static_cast<proto::RunIf>(rng() % proto::RunIf_ARRAYSIZE);
      if (i != leading && rng() % 2 == 0)
        stars[i].after.push_back(i - 1);
      edges[i] = stars[i];
      stars[i].leading = i < leading ? 0 : leading;
      for (uint32_t j = 0; j < stars[i].leading; ++j)
        edges[i].after.push_back(j);
    }
    run_graph aut{stars};
    run_graph model{edges};
    std::vector<job_record> records(jobs);
    for (uint32_t round = 1; round < 4; ++round) {
      aut.begin({round}, records);
      model.begin({round}, records);
      while (!model.has_ended()) {
        auto ready = run_graph{model}.decide(jobs);
        CAF_REQUIRE(!ready.empty() && ready == run_graph{aut}.decide(jobs));
        auto job = ready[rng() % ready.size()].job;
        records[job] = {ends[rng() % ends.size()], proto::NOT_NEEDED, round};
        aut.change(job, records[job]);
        model.change(job, records[job]);
      }
      CAF_REQUIRE(aut.has_ended());
    }
  }
}
