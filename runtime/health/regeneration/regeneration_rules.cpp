// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/regeneration/regeneration_rules.hpp"

#include "runtime/service/service_rules.hpp"
#include "runtime/text/duration.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>

namespace coppice {

namespace {

/// Limit for all names; those of nodes and services are shorter anyway.
constexpr size_t max_target_bytes = 128;

/// Longest duration that is shown: nobody waits for what is a year away.
constexpr double longest_told_s = 365.0 * 24 * 3'600;

std::string short_number(double x) {
  std::array<char, 32> text{};
  auto digits = x < 10 ? 1 : 0;
  std::snprintf(text.data(), text.size(), "%.*f", digits, x);
  return text.data();
}

std::string amount(double x, const std::string& unit) {
  if (unit != "B")
    return short_number(x) + (unit.empty() ? "" : " " + unit);
  auto* prefix = "";
  for (auto* next : {"Ki", "Mi", "Gi", "Ti"}) {
    if (std::abs(x) < 1'024)
      break;
    x /= 1'024;
    prefix = next;
  }
  return short_number(x) + ' ' + prefix + 'B';
}

std::string duration_text(double seconds) {
  auto x = std::clamp(seconds, 0.0, longest_told_s);
  return format_duration(
    std::chrono::seconds{static_cast<int64_t>(std::lround(x))});
}

result<> wrong(std::string what) {
  return error{ec::invalid_argument, std::move(what)};
}

} // namespace

const char* describe(proto::RegenerationPhase x) noexcept {
  switch (x) {
    case proto::QUIESCE:
      return "quiesce";
    case proto::DRAIN:
      return "drain";
    case proto::CAPTURE:
      return "capture";
    case proto::RESTART:
      return "restart";
    case proto::RESTORE:
      return "restore";
    case proto::VERIFY:
      return "verify";
    case proto::READMIT:
      return "readmit";
    default:
      return "unknown";
  }
}

const char* describe(proto::RegenerationCause x) noexcept {
  switch (x) {
    case proto::ASKED:
      return "asked for"; // In stored events, which must not differ by version.
    case proto::WEAR:
      return "wear";
    case proto::LIMIT:
      return "limit";
    case proto::AGE:
      return "age";
    case proto::DAMAGE:
      return "damage";
    default:
      return "unknown";
  }
}

const char* describe(proto::RegenerationEnd x) noexcept {
  switch (x) {
    case proto::UNDER_WAY:
      return "under way";
    case proto::REGENERATED:
      return "regenerated";
    case proto::NOT_CURED:
      return "not cured";
    case proto::ROLLED_BACK:
      return "rolled back";
    case proto::LOST:
      return "lost";
    default:
      return "unknown";
  }
}

std::string describe_target(const proto::RegenerationRow& x) {
  if (!x.task().empty())
    return "task " + x.task() + ", attempt " + std::to_string(x.attempt())
           + ", on node " + x.node();
  if (!is_of_service(x))
    return "node " + x.node();
  return "service " + x.service() + '/' + std::to_string(x.instance())
         + " on node " + x.node();
}

bool is_urgent(const google::protobuf::RepeatedPtrField<proto::Vital>& xs) {
  return std::ranges::any_of(xs, [](auto& x) {
    auto full = full_share * x.limit();
    auto has_start = x.initial() > 0 || x.is_gauge();
    return x.worn()
           && (x.name() == silence_vital
               || (has_start && x.initial() < full && x.value() >= full));
  });
}

std::string describe(const proto::Vital& x) {
  if (x.name() == silence_vital)
    return "it has not answered for " + duration_text(x.value());
  auto text = x.name() + ' ' + amount(x.value(), x.unit());
  if (x.limit() > 0)
    text += " of " + amount(x.limit(), x.unit());
  if (x.growth_per_hour() <= 0)
    return text;
  return text + ", " + amount(x.growth_per_hour(), x.unit())
         + " more each hour for " + duration_text(x.seen_s()) + ", full in "
         + duration_text(x.left_s());
}

bool same_target(const proto::RegenerationRow& x,
                 const proto::RegenerationRow& y) {
  return x.node() == y.node() && x.service() == y.service()
         && x.instance() == y.instance();
}

proto::RegenerationRow with_dates(proto::RegenerationRow x) {
  auto shift = x.shift_ms();
  for (auto& step : *x.mutable_steps())
    step.set_at_ms(step.at_ms() + shift);
  if (x.ended_ms() != 0)
    x.set_ended_ms(x.ended_ms() + shift);
  if (x.drain_deadline_ms() != 0)
    x.set_drain_deadline_ms(x.drain_deadline_ms() + shift);
  x.clear_shift_ms();
  return x;
}

void count_regeneration(
  google::protobuf::RepeatedPtrField<proto::RegenerationCount>& to,
  proto::RegenerationEnd x, uint64_t n) {
  auto same = std::find_if(to.begin(), to.end(),
                           [&](auto& y) { return y.outcome() == x; });
  auto& y = same == to.end() ? *to.Add() : *same;
  y.set_outcome(x);
  y.set_count(y.count() + n);
}

google::protobuf::RepeatedPtrField<proto::RegenerationCount>
count_regenerations(const std::vector<proto::RegenerationRow>& kept) {
  google::protobuf::RepeatedPtrField<proto::RegenerationCount> out;
  if (!kept.empty())
    out = kept.back().forgotten();
  for (auto& x : kept)
    count_regeneration(out, x.outcome());
  return out;
}

void keep_latest(std::vector<proto::RegenerationRow>& xs, uint32_t limit) {
  std::ranges::stable_sort(xs, std::ranges::greater{}, [](auto& x) {
    return x.steps().empty() ? 0 : x.steps(0).at_ms();
  });
  xs.resize(std::min(xs.size(), regenerations_to_list(limit)));
}

result<> check_regeneration(const proto::RegenerationRow& x) {
  if (x.node().empty() || x.node().size() > max_target_bytes
      || x.service().size() > max_target_bytes)
    return wrong("a regeneration needs a node name of 1 to "
                 + std::to_string(max_target_bytes) + " bytes");
  if (x.reason().size() > max_regeneration_words)
    return wrong("the reason of a regeneration has at most "
                 + std::to_string(max_regeneration_words) + " bytes");
  if (x.evidence_size() > max_evidence)
    return wrong("a regeneration has at most " + std::to_string(max_evidence)
                 + " pieces of evidence");
  for (auto& y : x.evidence())
    if (y.name().size() > max_target_bytes
        || y.unit().size() > max_target_bytes)
      return wrong("the names of the measurements are too long");
  return ok();
}

} // namespace coppice
