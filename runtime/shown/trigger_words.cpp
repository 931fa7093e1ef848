// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/shown/trigger_words.hpp"

#include "runtime/shown/task_words.hpp"
#include "runtime/task/reason_text.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/trigger/firing.hpp"

#include <algorithm>
#include <format>

namespace coppice {

namespace {

proto::Shown state_with_tone(std::string state, proto::Shown::Tone tone) {
  proto::Shown out;
  out.set_state(std::move(state));
  out.set_tone(tone);
  return out;
}

proto::Shown next_firing(const proto::TriggersReply::Item& x, int64_t now_ms) {
  if (x.definition().paused())
    return state_with_tone(x.backlog() == 0
                             ? "paused"
                             : "paused, backlog " + std::to_string(x.backlog()),
                           proto::Shown::WARN);
  if (x.next_ms() != 0)
    return state_with_tone(due_text(x.next_ms(), now_ms),
                           x.trouble().empty() ? proto::Shown::WAIT
                                               : proto::Shown::BAD);
  if (!x.trouble().empty())
    return state_with_tone("cannot start", proto::Shown::BAD);
  return trigger_in(x.definition()).schedule().on().empty()
           ? state_with_tone("never", proto::Shown::OFF)
           : state_with_tone("on its event", proto::Shown::WAIT);
}

/// Summarizes the outcome of a firing on its nodes: how many succeeded, and the
/// state of the others.
std::string nodes_text(const proto::FiringsReply::Item& x) {
  uint32_t succeeded = 0;
  std::string others;
  for (auto& node : x.nodes()) {
    succeeded += node.state() == proto::SUCCEEDED ? 1 : 0;
    if (node.state() == proto::SUCCEEDED)
      continue;
    others += "; " + node.node() + ": "
              + (node.state() == proto::LEASED
                   ? "begun"
                   : std::string{coppice::state_name(node.state())})
              + (node.note().empty() ? "" : ", " + node.note());
  }
  for (auto& node : x.silent())
    others += "; " + node + ": no report";
  return std::to_string(succeeded) + " of " + std::to_string(x.expected())
         + (x.expected() == 1 ? " node" : " nodes") + others;
}

proto::Shown show_node_firing(const proto::FiringsReply::Item& x) {
  auto worst = std::ranges::find_if(
    x.nodes(), [](auto& y) { return has_failed(y.state()); });
  auto state = (worst != x.nodes().end() ? *worst : x.nodes(0)).state();
  auto out = state_with_tone(state_name(state), tone_of(state));
  out.set_note(nodes_text(x));
  return out;
}

} // namespace

std::string schedule_text(const proto::Schedule& x) {
  auto out = join(x.cron(), ", ");
  auto add = [&out](const std::string& text) {
    if (!text.empty())
      out += (out.empty() ? "" : ", ") + text;
  };
  if (x.has_every())
    add("every " + format_duration(to_milliseconds(x.every())));
  add(join(x.at(), ", "));
  if (!x.on().empty())
    add("on " + join(x.on(), ", "));
  return out + (x.zone().empty() ? "" : "  " + x.zone());
}

std::string due_text(int64_t due_ms, int64_t now_ms) {
  return "in " + render_duration(due_ms - now_ms);
}

proto::Shown show_trigger(const proto::TriggersReply::Item& x, int64_t now_ms) {
  auto& row = x.definition();
  auto out = next_firing(x, now_ms);
  out.set_note(schedule_text(trigger_in(row).schedule()));
  out.add_actions(row.paused() ? "resume" : "pause");
  if (row.paused() && x.backlog() > 0)
    out.add_actions("discard");
  out.add_actions("fire");
  out.set_version(std::format("{}-{:d}-{}", row.revision(), row.paused(),
                              row.paused() ? x.backlog() : 0));
  return out;
}

proto::Shown show_last_run(const proto::LastRun& x) {
  // A firing that `overlap` has skipped has a run.
  auto out = x.state() == proto::SKIPPED && x.id().empty()
               ? state_with_tone("missed", proto::Shown::BAD)
               : state_with_tone(state_name(x.state()), tone_of(x.state()));
  out.set_note(x.cause());
  if (x.began_ms() != 0 && x.state() != proto::SKIPPED)
    out.set_took(render_duration(x.ended_ms() - x.began_ms()));
  return out;
}

proto::Shown show_firing(const proto::FiringsReply::Item& x, int64_t now_ms) {
  if (x.state() != proto::TASK_STATE_UNSPECIFIED) {
    auto out = state_with_tone(state_name(x.state()), tone_of(x.state()));
    out.set_note(x.note());
    return out;
  }
  if (!x.nodes().empty())
    return show_node_firing(x);
  if (!x.has_run())
    return state_with_tone("missed", proto::Shown::BAD);
  if (x.run().state() == proto::TASK_STATE_UNSPECIFIED)
    return state_with_tone("forgotten", proto::Shown::OFF);
  auto run = x.run();
  add_shown(run, now_ms);
  return run.shown();
}

} // namespace coppice
