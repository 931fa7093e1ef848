// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// How long a reader keeps following the output.
enum class follow_mode {
  /// Stops at the current end of the output.
  no,
  /// Until the attempt has ended.
  attempt,
  /// Until the task has ended, through further attempts.
  task,
};

/// Which output to read.
struct output_order {
  /// The path of a task, or PRODUCT/NAME for the last run of a trigger or flow,
  /// optionally followed by /JOB/PIECE.
  std::string name{};
  /// The node that has started the run by itself; empty: the cluster did.
  std::string node{};
  /// Only this attempt; 0: the latest.
  uint32_t attempt = 0;
  follow_mode follow = follow_mode::no;
  /// With `follow_mode::task`: begins with the first attempt, and adds the
  /// items that tell which output is that of an undisturbed run.
  bool from_first = false;
  /// The command has `separate_streams`.
  bool has_streams = false;
  /// Begins with this many of the last lines that each task has written so far.
  /// A follower gets all lines of the parts that write while it waits.
  std::optional<uint64_t> tail{};
};

/// A chunk of output, or a note about the output.
struct output_item {
  enum class kind {
    /// Bytes that a task wrote.
    data,
    /// With `has_streams`: bytes that are not known to be standard output.
    errors,
    /// Says why output is missing at this place.
    gap,
    /// Names the attempt, job or piece whose output follows.
    heading,
    /// For people only; the output is complete without it.
    remark,
    /// With `from_first`: the attempt named by the text repeats work, so the
    /// task's data beyond `kept_bytes` is void.
    restart,
    /// With `from_first`: the attempt named by the text may repeat an unknown
    /// part of the data.
    overlap,
    /// With `from_first`: the task's output has ended, ...
    end,
    /// ... and a part that no later attempt has replaced is missing.
    incomplete_end,
  };

  kind what = kind::data;
  std::string text;
  /// Size of a gap; 0 if it is unknown.
  uint64_t missing_bytes = 0;
  uint64_t kept_bytes = 0;
};

/// The result of passing one reply to a reader.
struct output_step {
  std::vector<output_item> items;
  /// Delay before the next request.
  std::chrono::milliseconds pause{0};
  bool ends = false;
  /// If *ends* is set: why the output is incomplete. Otherwise: why the request
  /// failed; it may succeed if it is repeated.
  std::optional<error> failure;
  /// With *failure*: the node has removed the output.
  bool is_removed = false;
};

} // namespace coppice
