// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/sharing.pb.h"
#include "runtime/error.hpp"
#include "runtime/task/resources.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace coppice {

/// The range of a product's history, which is that of `history.keep`.
inline constexpr std::chrono::milliseconds min_history{1'000};
inline constexpr std::chrono::milliseconds max_history
  = std::chrono::days{3'650};

inline constexpr uint32_t max_share = 1'000'000;

/// The limits of each product that has any, by product number.
using limits_by_product = std::map<uint32_t, proto::ProductLimits>;

uint32_t share_of(const proto::ProductLimits& x);

std::optional<uint64_t> cap_of(const proto::ProductLimits& x, resource what);

/// Returns a resource whose cap the product would exceed if a task of *size*
/// were added to *held*. The cap on memory is rounded like a task's memory.
std::optional<resource> exceeded_cap(const proto::ProductLimits& x,
                                     const resources& held,
                                     const resources& size);

result<> check_limits(const proto::ProductLimits& x);

void apply_change(const proto::LimitsChange& change, proto::ProductLimits& to);

/// Renders a change for users: "share 2, at most 8 slots, no cap on GPUs".
std::string describe(const proto::LimitsChange& x);

} // namespace coppice
