// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/sharing.pb.h"
#include "runtime/task/resources.hpp"

#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

// Sums of what attempts have booked and used.

namespace coppice {

struct usage_key {
  /// Days since 1970, in UTC.
  uint32_t day = 0;
  uint32_t product = 0;
  std::string owner;

  auto operator<=>(const usage_key&) const = default;
};

using usage_rows = std::map<usage_key, proto::UsageRow>;

struct attempt_usage {
  uint32_t product = 0;
  std::string owner;
  resources size;
  /// Unix time in milliseconds.
  int64_t began_ms = 0;
  /// How long the attempt held its resources.
  int64_t held_ms = 0;
  /// The final part of *held_ms* whose work was lost.
  int64_t lost_ms = 0;
  uint64_t cpu_ms = 0;
  uint64_t peak_bytes = 0;
};

uint32_t usage_day(int64_t date_ms);

/// Returns a day as YYYY-MM-DD.
std::string usage_date(uint32_t day);

/// Splits an attempt's usage among the days on which it ran. Replicas store the
/// result, so this calculation must never change.
void spread_usage(const attempt_usage& x, usage_rows& out);

void add_usage_row(proto::UsageRow& to, const proto::UsageRow& more);

/// Sums up rows, or the replies of shards.
class usage_report {
public:
  void add(const std::vector<std::string>& keys, uint32_t day,
           const proto::UsageRow& x);

  void add(const proto::UsageReply& x);

  proto::UsageReply reply() const;

private:
  std::map<std::vector<std::string>, proto::UsageHours> items_;
  std::map<std::string, proto::UsageHours> days_;
};

} // namespace coppice
