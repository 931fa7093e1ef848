// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/regeneration/instance_history.hpp"

#include "runtime/health/ageing/growth.hpp"
#include "runtime/health/regeneration/regeneration_rules.hpp"
#include "runtime/service/service_rules.hpp"

#include <algorithm>

namespace coppice {

namespace {

constexpr int64_t first_urgent_backoff_ms = 5'000;

/// Maximum backoff for an instance that starts below its limit and exceeds it.
constexpr int64_t max_limit_backoff_ms = 60'000;

/// A problem counts as a relapse if it returns within this time of the earliest
/// moment at which it could be detected.
constexpr int64_t relapse_ms = 60'000;

/// Growth is confirmed as a leak once memory use reaches this fraction of the
/// memory that the instance can get.
constexpr double near_share = 0.9;

/// Maximum number of regenerations in a row for unconfirmed growth: before, and
/// after, an instance has shown that it grows up to its limit.
constexpr int max_unconfirmed_restarts = 2;
constexpr int max_restarts_after_leak = 8;

const proto::Vital* find_vital(const instance_history::vital_list& xs,
                               std::string_view name) {
  auto found = std::ranges::find(xs, name, &proto::Vital::name);
  return found == xs.end() ? nullptr : &*found;
}

bool is_unconfirmed_growth(const proto::Vital& x) {
  auto reachable
    = x.value() + x.growth_per_hour() * x.left_s() / seconds_per_hour;
  return x.name() == "memory" && x.growth_per_hour() > 0
         && x.value() < near_share * std::min(reachable, x.limit());
}

/// Returns how long it takes to detect that an instance hangs again; 0 if the
/// regeneration *x* was not caused by a hang.
int64_t hang_ms(const proto::RegenerationRow& x) {
  constexpr double max_hang_s = 24 * seconds_per_hour;
  auto* silence = find_vital(x.evidence(), silence_vital);
  return silence && silence->limit() > 0
           ? static_cast<int64_t>(1'000
                                  * std::min(silence->limit(), max_hang_s))
           : 0;
}

} // namespace

instance_history::instance_history(
  const proto::RegenerationRow& target,
  const std::vector<proto::RegenerationRow>& all) {
  for (auto& x : all)
    if (x.service() == target.service() && x.instance() == target.instance())
      rows_.push_back(&x);
}

bool instance_history::has_dealt_with(uint64_t epoch) const {
  return std::ranges::any_of(rows_, [&](auto* x) {
    return is_under_way(*x)
           || (epoch != 0 && x->epoch() == epoch && x->successor() != 0);
  });
}

int64_t
instance_history::urgent_from_ms(std::chrono::milliseconds cooldown) const {
  int64_t from = 0;
  int64_t backoff = 0;
  for (auto* x : rows_) {
    if (!is_urgent(x->evidence()) || x->steps().empty())
      continue;
    auto is_relapse
      = backoff > 0 && x->steps(0).at_ms() <= from + relapse_ms + hang_ms(*x);
    auto must_hold = x->outcome() == proto::REGENERATED && hang_ms(*x) == 0;
    auto max_backoff = std::min(
      cooldown.count(), must_hold ? max_limit_backoff_ms : cooldown.count());
    backoff = std::min(is_relapse ? 2 * backoff : first_urgent_backoff_ms,
                       max_backoff);
    from = x->ended_ms() + backoff + (is_relapse ? hang_ms(*x) : 0);
  }
  return from;
}

instance_history::vital_list
instance_history::without_doubtful_growth(vital_list xs) const {
  auto left = max_unconfirmed_restarts;
  for (auto* x : rows_)
    if (auto* memory = find_vital(x->evidence(), "memory"))
      left
        = is_unconfirmed_growth(*memory) ? left - 1 : max_restarts_after_leak;
  auto has_gauge = std::ranges::any_of(
    xs, [](auto& x) { return x.is_gauge() && x.unit() == "B"; });
  for (auto& x : xs)
    if (is_unconfirmed_growth(x) && (has_gauge || left <= 0))
      x.set_worn(false);
  return xs;
}

} // namespace coppice
