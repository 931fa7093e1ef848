// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/commands/bench/load_pacer.hpp"

#include <cstddef>
#include <map>
#include <string>
#include <vector>

// The results of `coppice bench`, as text and as JSON.

namespace coppice {

/// The result of one measurement.
struct bench_figure {
  /// The numbers as a phrase for people.
  std::string summary{};
  /// The same by their JSON names.
  std::map<std::string, double> numbers{};
  /// What limited the figure; empty if that is not evident.
  std::string limit{};
  std::vector<std::string> warnings{};
  /// Instead of numbers: why the measurement failed, or why it does not apply.
  std::string failure{};
  std::string skipped{};
};

/// The life of one task, in Unix milliseconds.
struct latency_sample {
  /// By the client's clock.
  double sent_ms = 0;
  /// By the worker's clock, rounded down to a whole number.
  double started_ms = 0;
  /// By the client's clock: when the client learned of the end.
  double ended_ms = 0;
};

/// Renders "1 slot" or "4,000 slots".
std::string quantity_text(size_t n, const std::string& noun);

bench_figure task_rate_figure(size_t tasks, bench_seconds elapsed);

bench_figure transfer_figure(size_t bytes, bench_seconds elapsed);

/// Reports the time from submit to start. If the samples show that the clocks
/// differ, reports the time to the end instead, with a warning.
bench_figure latency_figure(const std::vector<latency_sample>& xs);

std::string render_figure(const std::string& name, const bench_figure& x);

std::string render_figure_json(const std::string& name, const bench_figure& x);

} // namespace coppice
