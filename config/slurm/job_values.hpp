// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/slurm/option_parser.hpp"
#include "runtime/task/job_number.hpp"
#include "runtime/task/task_id.hpp"

#include <cstdint>
#include <optional>

// Parses and formats ids, times, sizes and file names in Slurm's notation. A
// parser returns `nullopt` for anything that Slurm would refuse.

namespace coppice::slurm {

/// Largest number of elements in a job array.
inline constexpr size_t max_array_size = 100'001;

std::optional<uint64_t> parse_number(std::string_view text,
                                     uint64_t max = UINT32_MAX);

/// A job, or some elements of an array: `12`, `12_3` or `12_[1-3]`.
struct job_name {
  task_id task;
  /// The selected array indexes; empty for all.
  std::vector<uint32_t> indexes{};
};

std::optional<job_name> parse_job_name(std::string_view text);

/// Splits at blanks and at the commas outside of brackets.
words split_outside_brackets(std::string_view text);

/// Parses `M`, `M:S`, `H:M:S`, `D-H`, `D-H:M` or `D-H:M:S`.
/// @returns Seconds, rounded up to minutes; 0 if there is no limit.
std::optional<int64_t> parse_time_limit(std::string_view text);

/// Renders seconds as `squeue` does, such as `5:00`, or with *has_hours* as
/// `sacct` does, such as `00:05:00`.
std::string format_slurm_duration(int64_t seconds, bool has_hours);

/// Parses a local date such as `2026-12-24T18:00`, `18:00` or `now+2hours`.
/// @param is_ahead If true, a time of day that has passed means tomorrow.
/// @returns Unix time in seconds.
std::optional<int64_t> parse_date(std::string_view text, int64_t now,
                                  bool is_ahead);

/// Renders Unix time in seconds as a local date.
std::string format_date(int64_t time, const char* format = "%FT%T");

/// Parses a size such as `500` or `2gb`.
/// @returns MiB, rounded up.
std::optional<uint64_t> parse_memory(std::string_view text);

std::string format_memory(uint64_t mib);

struct gpu_request {
  uint32_t count = 0;
  std::string type{};
};

/// Parses the value of `--gpus`: `[TYPE:]N`.
std::optional<gpu_request> parse_gpus(std::string_view text);

/// Parses the value of `--gres`: `gpu[:TYPE][:N]` or `none`.
std::optional<gpu_request> parse_gres(std::string_view text);

/// Expands a list of hosts such as `n[1-2],gpu[08-10]`.
std::optional<words> expand_hosts(std::string_view text);

/// Joins host names into a list with ranges, such as `n[1-2]`.
std::string compress_hosts(words names);

/// Fills in a pattern such as `%x-%5j.out`.
/// @param values The value for each pattern letter. Unknown patterns stay as
///               they are.
std::string fill_file_pattern(std::string_view pattern,
                              const std::map<char, std::string>& values);

} // namespace coppice::slurm
