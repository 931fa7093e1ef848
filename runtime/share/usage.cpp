// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/share/usage.hpp"

#include "runtime/text/strings.hpp"

#include <google/protobuf/util/time_util.h>

#include <algorithm>

namespace coppice {

namespace {

constexpr int64_t usage_day_ms = 86'400'000;

/// Limits the number of daily rows for one attempt, even if a clock was wrong.
constexpr int64_t max_usage_ms = 3'660 * usage_day_ms;

void add_hours(proto::UsageHours& to, const proto::UsageHours& x) {
  to.set_slot_hours(to.slot_hours() + x.slot_hours());
  to.set_cpu_hours(to.cpu_hours() + x.cpu_hours());
  to.set_ram_gib_hours(to.ram_gib_hours() + x.ram_gib_hours());
  to.set_peak_ram_gib_hours(to.peak_ram_gib_hours() + x.peak_ram_gib_hours());
  to.set_gpu_hours(to.gpu_hours() + x.gpu_hours());
  to.set_lost_slot_hours(to.lost_slot_hours() + x.lost_slot_hours());
}

proto::UsageHours in_hours(const proto::UsageRow& x) {
  auto hours = [](uint64_t ms) { return static_cast<double>(ms) / 3'600'000; };
  proto::UsageHours out;
  out.set_slot_hours(hours(x.slots()));
  out.set_cpu_hours(hours(x.cpus()));
  out.set_ram_gib_hours(hours(x.ram_mib()) / 1'024);
  out.set_peak_ram_gib_hours(hours(x.peak_mib()) / 1'024);
  out.set_gpu_hours(hours(x.gpus()) + hours(x.milli_gpus()) / whole_gpu);
  out.set_lost_slot_hours(hours(x.lost_slots()));
  return out;
}

} // namespace

std::string usage_date(uint32_t day) {
  using google::protobuf::util::TimeUtil;
  auto text
    = TimeUtil::ToString(TimeUtil::MillisecondsToTimestamp(day * usage_day_ms));
  return text.substr(0, text.find('T'));
}

uint32_t usage_day(int64_t date_ms) {
  return static_cast<uint32_t>(
    std::clamp<int64_t>(date_ms / usage_day_ms, 0, UINT32_MAX));
}

void spread_usage(const attempt_usage& x, usage_rows& out) {
  auto at = std::max<int64_t>(x.began_ms, 0);
  auto end = at + std::min(x.held_ms, max_usage_ms);
  for (auto cpu_left = x.cpu_ms; at < end;) {
    auto until = std::min(end, (at / usage_day_ms + 1) * usage_day_ms);
    auto ms = static_cast<uint64_t>(until - at);
    auto left = static_cast<uint64_t>(end - at);
    auto lost = until - std::clamp(end - x.lost_ms, at, until);
    proto::UsageRow row;
    row.set_slots(x.size.slots * ms);
    row.set_cpus(cpu_left / left * ms + cpu_left % left * ms / left);
    row.set_ram_mib(x.size.ram_mib * ms);
    row.set_peak_mib((x.peak_bytes >> 20) * ms);
    row.set_gpus(x.size.whole_gpus() * ms);
    row.set_milli_gpus(x.size.gpu_part() * ms);
    row.set_lost_slots(x.size.slots * static_cast<uint64_t>(lost));
    add_usage_row(out[{usage_day(at), x.product, x.owner}], row);
    cpu_left -= row.cpus();
    at = until;
  }
}

void add_usage_row(proto::UsageRow& to, const proto::UsageRow& more) {
  to.set_slots(to.slots() + more.slots());
  to.set_cpus(to.cpus() + more.cpus());
  to.set_ram_mib(to.ram_mib() + more.ram_mib());
  to.set_peak_mib(to.peak_mib() + more.peak_mib());
  to.set_gpus(to.gpus() + more.gpus());
  to.set_milli_gpus(to.milli_gpus() + more.milli_gpus());
  to.set_lost_slots(to.lost_slots() + more.lost_slots());
}

void usage_report::add(const std::vector<std::string>& keys, uint32_t day,
                       const proto::UsageRow& x) {
  add_hours(items_[keys], in_hours(x));
  add_hours(days_[usage_date(day)], in_hours(x));
}

void usage_report::add(const proto::UsageReply& x) {
  for (auto& y : x.items())
    add_hours(
      items_[y.keys().empty() ? std::vector{y.name()}
                              : std::vector(y.keys().begin(), y.keys().end())],
      y);
  for (auto& y : x.days())
    add_hours(days_[y.name()], y);
}

proto::UsageReply usage_report::reply() const {
  proto::UsageReply out;
  for (auto& [keys, x] : items_) {
    auto& item = *out.add_items() = x;
    item.set_name(join(keys, " "));
    if (keys.size() > 1)
      item.mutable_keys()->Add(keys.begin(), keys.end());
  }
  for (auto& [name, x] : days_)
    (*out.add_days() = x).set_name(name);
  return out;
}

} // namespace coppice
