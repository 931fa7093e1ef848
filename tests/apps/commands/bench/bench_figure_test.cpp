// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/bench/figure.hpp"
#include "runtime/percentile.hpp"

#include <caf/test/dsl.hpp>

#include <vector>

using namespace coppice;
using namespace std::chrono_literals;

CAF_TEST(a percentile is the sample of the nearest rank) {
  CAF_CHECK(percentile({}, 0.5) == 0);
  CAF_CHECK(percentile({3, 1, 2}, 0) == 1);
  CAF_CHECK(percentile({3, 1, 2}, 0.5) == 2);
  CAF_CHECK(percentile({3, 1, 2}, 0.99) == 3);
}

CAF_TEST(a rate is shown with its sample and its limit) {
  auto x = task_rate_figure(100'000, 2.5s);
  x.limit = "slots";
  CAF_CHECK(render_figure("batches", x)
            == "batches   40,000 tasks/s (100,000 tasks in 2.5 s)\n"
               "          limit: slots\n");
  CAF_CHECK(transfer_figure(1'000, 2s).numbers.at("bytesPerSecond") == 500);
}

CAF_TEST(a start is placed in the middle of its millisecond) {
  std::vector<latency_sample> xs(98, {1'000, 1'002, 1'005});
  xs.push_back({1'000, 1'010, 1'020});
  xs.push_back({1'000, 1'050, 1'060});
  auto x = latency_figure(xs);
  CAF_CHECK(x.summary
            == "median 2.5 ms, p99 10.5 ms from submit to start (100 tasks)");
  CAF_CHECK(x.warnings.empty());
}

CAF_TEST(a start in the millisecond of the submit is not negative) {
  auto x = latency_figure({{1'000.75, 1'000, 1'002}});
  CAF_CHECK(x.numbers.at("startMedianMs") == 0.125);
}

CAF_TEST(start times from a clock that differs are not reported) {
  for (auto started : {990.0, 1'010.0}) {
    auto x = latency_figure({{1'000, started, 1'005}});
    CAF_CHECK(!x.numbers.contains("startMedianMs"));
    CAF_CHECK(x.numbers.at("endMedianMs") == 5);
    CAF_CHECK(x.warnings.at(0).starts_with("start times are unknown"));
  }
}
