// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/client/client.hpp"
#include "runtime/percentile.hpp"

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>
#include <vector>

// Workloads for the benchmarks with whole processes, and their statistics.

namespace coppice::bench {

using clock_type = std::chrono::steady_clock;

double seconds_since(clock_type::time_point x);

double median(std::vector<double> xs);

/// Puts new temporary folders into *where*.
/// @throws std::runtime_error if that is not on a real disk, where measurements
/// of durable work would be meaningless.
void use_disk(const std::filesystem::path& where);

/// Returns the number of synchronous commits of one 100-byte value that LMDB
/// makes per second in *dir*.
double lmdb_commits(const std::filesystem::path& dir,
                    std::chrono::milliseconds span);

/// A stream of `noop` tasks of about 100 bytes.
struct load {
  int tasks = 0;
  /// Submits rotate among them.
  std::vector<std::string> products{"default"};
  /// Rules that a worker must meet.
  std::vector<std::string> labels;
  /// Tasks per submit.
  int batch = 100;
  /// Maximum number of submits awaiting an answer.
  size_t outstanding = 8;
};

struct throughput {
  double tasks_per_second = 0;
  std::vector<double> submit_ms;
  /// The ids of the last tasks. They end last, or almost last.
  std::vector<std::string> last;
};

/// Submits all tasks, and waits until they are acknowledged.
throughput submit_all(client& c, const load& x);

/// Waits until these tasks have succeeded.
void await_success(client& c, const std::vector<std::string>& ids);

/// Submits all tasks, and waits until they have succeeded.
throughput run_all(client& c, const load& x);

/// Drains the worker, or releases it.
void hold(client& c, bool on);

/// Counts the tasks of a product that succeeded, page by page.
uint64_t count_succeeded(client& c, const std::string& product);

/// Lets the machine come to rest, calls *cause*, and returns the milliseconds
/// until somebody writes to *file*.
double ms_until_written(const std::filesystem::path& file,
                        const std::function<void()>& cause);

/// Returns the milliseconds from a submit until the task writes its first line.
/// @param journal File for these lines.
double start_latency(client& c, const std::string& product,
                     const std::filesystem::path& journal);

} // namespace coppice::bench
