// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/trigger/last_run_concern.hpp"

#include "runtime/task/task_state.hpp"

namespace coppice {

bool needs_attention(const proto::LastRun& x) {
  return has_failed(x.state()) || x.state() == proto::SKIPPED;
}

proto::Concern concern_of(const proto::LastRun& x, const time_zone& zone,
                          int64_t now) {
  constexpr int64_t day_s = 86'400;
  auto is_missed = x.state() == proto::SKIPPED;
  auto at_ms = is_missed ? x.scheduled_ms() : x.ended_ms();
  auto when = zone.format(at_ms / 1'000, now - at_ms / 1'000 < day_s
                                           ? " at %H:%M"
                                           : " on %Y-%m-%d at %H:%M");
  if (auto name = zone.abbreviation(at_ms / 1'000); name != "UTC")
    when += ' ' + name;
  proto::Concern out;
  out.set_weight(proto::Concern::WARNING);
  out.set_since_ms(at_ms);
  out.set_is_dated(true);
  out.set_text(x.trigger() + ' '
               + (is_missed ? "missed its run" : state_name(x.state())) + when
               + (x.cause().empty() ? "" : ": " + x.cause()));
  out.set_hint(!x.cause_path().empty() ? "coppice logs " + x.cause_path()
               : is_missed || x.id().empty()
                 ? "coppice trigger history " + x.trigger()
                 : "coppice flow status " + x.id());
  auto& task = x.cause_id().empty() ? x.id() : x.cause_id();
  out.set_about(task.empty() ? "/v1/triggers/" + x.trigger()
                             : "/v1/tasks/" + task);
  return out;
}

bool skips_for_long(const proto::SkippedFirings& x) {
  return x.count() >= 3 && x.last_ms() - x.first_ms() >= 3'600'000;
}

proto::Concern concern_of_skips(const proto::LastRun& x) {
  proto::Concern out;
  out.set_weight(proto::Concern::NOTICE);
  out.set_since_ms(x.skipped().first_ms());
  out.set_text("trigger " + x.trigger() + " has skipped "
               + std::to_string(x.skipped().count())
               + " firings in a row, because an earlier run is still active");
  out.set_hint("coppice trigger history " + x.trigger());
  out.set_about("/v1/triggers/" + x.trigger());
  return out;
}

} // namespace coppice
