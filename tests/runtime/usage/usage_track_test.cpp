// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/usage/usage_track.hpp"

#include "runtime/usage/gpu_report.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

using namespace coppice;

namespace {

struct usage_fixture {
  usage_fixture() {
    track.start(sample.at_ms);
  }

  /// Adds one usage sample per second.
  /// @returns How many usage reports the track produced.
  int pass(int seconds, uint64_t cpu_ms_per_second) {
    auto reports = 0;
    for (auto i = 0; i < seconds; ++i) {
      sample.at_ms += 1'000;
      sample.cpu_ms += cpu_ms_per_second;
      track.add(sample);
      reports += track.take_news().has_value();
    }
    return reports;
  }

  const proto::LiveUsage& last() const {
    return track.series().last();
  }

  usage_sample sample{1'000'000};
  usage_track track;
};

} // namespace

CAF_TEST(a series stays small and loses neither processor time nor a peak) {
  for (auto seed : test::seeds(5)) {
    CAF_MESSAGE("seed " << seed);
    std::mt19937 random{seed};
    usage_fixture x;
    for (auto i = 0; i < 2'000; ++i) {
      auto max_gap = i % 100 == 0 ? 10'000'000u : 5'000u;
      x.sample.at_ms += static_cast<int64_t>(random() % max_gap) + 1;
      x.sample.cpu_ms += random() % 3'000;
      x.sample.memory_bytes = i == 77 ? 5'000 : random() % 1'000;
      x.track.add(x.sample);
    }
    uint64_t cpu_ms = 0;
    uint64_t peak = 0;
    for (auto& step : x.track.series().steps()) {
      cpu_ms += step.cpu_ms();
      peak = std::max(peak, step.memory_bytes());
    }
    auto steps = x.track.series().steps_size();
    CAF_CHECK(steps > 100 && steps <= usage_track::max_steps);
    CAF_CHECK(cpu_ms == x.sample.cpu_ms && peak == 5'000);
  }
}

CAF_TEST(the report of nvidia smi is summed over the GPUs of a task) {
  auto report = "0, GPU-aa11, 90, 1000, 8000\n"
                "1, GPU-bb22, 10, 500, 8000\r\n"
                "2, GPU-cc33, [N/A], [N/A], 4000\n";
  auto two = read_gpu_report(report, {"0", "GPU-bb"}).value();
  CAF_CHECK(two.percent() == 50 && two.memory_bytes() == 1'500u << 20);
  CAF_CHECK(two.total_memory_bytes() == uint64_t{16'000} << 20);
  CAF_CHECK(read_gpu_report(report, {"2"}).value().percent() == 0);
  CAF_CHECK(!read_gpu_report(report, {"7"}));
  CAF_CHECK(!read_gpu_report("NVIDIA-SMI has failed", {"0"}));
}

CAF_TEST_FIXTURE_SCOPE(usage_track_tests, usage_fixture)

CAF_TEST(a command that hangs gets a flat line and sends no reports) {
  pass(60, 2'000);
  CAF_CHECK(last().cpus() == 2 && last().active_ms() == sample.at_ms);
  auto hung_at = sample.at_ms;
  pass(10, 0);
  CAF_CHECK_EQUAL(pass(300, 0), 0);
  CAF_CHECK(last().cpus() == 0 && last().active_ms() == hung_at);
  auto& series = track.series();
  CAF_CHECK(cpus_in_step(series, 0) == 2);
  CAF_CHECK(cpus_in_step(series, series.steps_size() - 1) == 0);
}

CAF_TEST(the processor time of a process that is gone still counts) {
  pass(10, 1'000);
  sample.cpu_ms = 0;
  pass(1, 0);
  pass(5, 1'000);
  CAF_CHECK(last().cpu_ms() == 15'000);
}

CAF_TEST(a saved series continues unless it is damaged or of another command) {
  pass(10, 1'000);
  auto saved = track.series();
  auto steps_after = [&](int64_t at_ms) {
    usage_track next;
    next.start(at_ms, saved);
    return next.series().steps_size();
  };
  CAF_CHECK_EQUAL(steps_after(saved.begin_ms()), 5);
  CAF_CHECK_EQUAL(steps_after(saved.begin_ms() + 1), 0);
  saved.set_step_ms(1);
  CAF_CHECK_EQUAL(steps_after(saved.begin_ms()), 0);
}

CAF_TEST_FIXTURE_SCOPE_END()
