// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"

#include <array>
#include <cstdint>
#include <string_view>

// Running time that was lost with attempts. The names of causes are stored and
// are labels of metrics: never change one.

namespace coppice {

inline constexpr std::array<std::string_view, 13> causes_of_loss{
  "cancelled",   "changed",      "drained",       "failed",    "node_gone",
  "node_silent", "node_stopped", "out_of_memory", "preempted", "regenerated",
  "restored",    "stalled",      "timed_out"};

/// Returns which of `causes_of_loss` has ended an attempt without success.
std::string_view cause_of_loss(const proto::Attempt& x);

void add_loss(proto::LostTime& to, std::string_view cause, uint64_t ms);

/// Returns what the attempts of a task have lost.
proto::LostTime lost_time_of(const proto::Task& x);

} // namespace coppice
