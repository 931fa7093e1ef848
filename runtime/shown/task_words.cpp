// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/shown/task_words.hpp"

#include "runtime/output/last_run_finder.hpp"
#include "runtime/spec/spec_change.hpp"
#include "runtime/task/reason_text.hpp"
#include "runtime/task/result_list.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/duration.hpp"

#include <algorithm>
#include <format>
#include <vector>

namespace coppice {

namespace {

bool has_parts(const proto::Task& x) {
  return x.has_jobs() || x.has_pieces();
}

bool is_job_of_run(const proto::Task& x) {
  return !x.parent().empty() && !x.has_piece() && !x.has_rank();
}

proto::Shown::Tone tone_of_task(const proto::Task& x) {
  if (x.has_approval() || !hindrance_of(x).empty())
    return proto::Shown::WARN;
  return x.queued() || x.has_wait() ? proto::Shown::WAIT : tone_of(x.state());
}

std::vector<std::string> actions_on_ended(const proto::Task& x) {
  std::vector<std::string> out;
  if (x.state() == proto::SKIPPED)
    return out;
  if (x.state() != proto::SUCCEEDED)
    out.emplace_back("retry");
  if (is_job_of_run(x))
    out.emplace_back("rerun");
  else if (x.has_jobs() && !x.spec().flow().is_from_file())
    out.emplace_back("latest");
  return out;
}

std::vector<std::string> actions_on_task(const proto::Task& x) {
  if (x.has_rank())
    return {}; // Actions apply to its whole gang.
  if (has_ended(x.state()))
    return actions_on_ended(x);
  if (x.cancel_requested())
    return {};
  if (x.has_approval())
    return {"approve", "reject"};
  if (x.state() == proto::WAITING && x.reason() == proto::AFTER_OTHERS)
    return {"change"};
  if (x.paused() && x.paused_with_parent())
    return {"change", "cancel"};
  return {"change", x.paused() ? "resume" : "pause", "cancel"};
}

/// Later attempts do not count: a task that keeps failing could otherwise never
/// be cancelled.
std::string version_of_state(const proto::Task& x) {
  if (has_ended(x.state()) || x.has_approval())
    return std::format("{}-{}-{}", static_cast<int>(x.state()), x.attempt(),
                       x.changed_ms());
  return std::format("{}-{:d}{:d}{:d}",
                     has_parts(x) ? x.attempt() : std::min(x.attempt(), 1u),
                     x.queued(), x.paused(), x.cancel_requested());
}

std::string version_of_task(const proto::Task& x) {
  int64_t changed_ms = 0;
  for (auto& action : x.actions())
    if (action.kind() == proto::TaskAction::CHANGED)
      changed_ms = action.at_ms();
  return std::format("{}/{}", version_of_state(x), changed_ms);
}

void add_current_options(const proto::TaskSpec& x, proto::Shown& out) {
  for (auto* key : {"ram", "cpus", "timeout", "attempt_timeout", "priority"})
    if (auto text = describe_option(key, x); text != "unset" && text != "0s")
      (*out.mutable_options())[key] = text;
}

} // namespace

std::string hindrance_of(const proto::Task& x) {
  if (has_ended(x.state()))
    return {};
  if (x.cancel_requested())
    return "being cancelled";
  if (x.node_silent())
    return "node silent";
  // The running attempt of a paused task continues.
  if (x.paused() && !x.has_approval()
      && (x.state() == proto::WAITING || has_parts(x)))
    return "paused";
  return x.wait().cause() == proto::QueueWait::NO_NODE ? "cannot start" : "";
}

std::string shown_state(const proto::Task& x) {
  if (auto hindrance = hindrance_of(x); !hindrance.empty())
    return hindrance;
  // A distributed job has *wait* while all its pieces are in the queue.
  return x.queued()     ? "queued"
         : x.has_wait() ? state_name(proto::WAITING)
                        : state_name(x.state());
}

std::string shown_state(const proto::Gang::Rank& x) {
  return x.state() == proto::CANCELLED ? "stopped" : state_name(x.state());
}

std::string reason_note(const proto::Task& x, int64_t now_ms) {
  if (!x.cause().empty())
    return x.cause();
  if (!x.reused_from().empty() || x.state() == proto::SKIPPED)
    return reason_text(x);
  if (x.has_wait())
    return x.wait().text();
  if (x.state() != proto::WAITING)
    return {};
  if (x.has_approval() || x.reason() == proto::DEPENDENCIES)
    return reason_text(x);
  if (x.due_ms() <= now_ms)
    return {};
  return (x.attempt() == 0 ? "begins in " : "next attempt in ")
         + render_duration(x.due_ms() - now_ms);
}

std::string result_note(const proto::Task& x) {
  if (x.result_lost() == results_too_large)
    return "kept with each piece; together they have more than 16 KiB";
  return x.result_lost().empty() ? x.result() : "lost: " + x.result_lost();
}

std::optional<int64_t> running_time(const proto::Task& x, int64_t now_ms) {
  if (x.began_ms() == 0 || x.state() == proto::WAITING
      || x.state() == proto::SKIPPED
      || (x.reason() == proto::REJECTED && !x.has_jobs()))
    return std::nullopt;
  auto end = !has_ended(x.state())  ? now_ms
             : x.ran_until_ms() > 0 ? x.ran_until_ms()
                                    : x.changed_ms();
  return std::max<int64_t>(end - x.began_ms(), 0);
}

int64_t running_time(const proto::Attempt& x, int64_t now_ms) {
  return (x.ended_ms() != 0 ? x.ended_ms() : now_ms)
         - (x.started_ms() != 0 ? x.started_ms() : x.leased_ms());
}

std::string render_took(const proto::Task& x, int64_t now_ms) {
  auto time = running_time(x, now_ms);
  return time ? render_duration(*time) : "";
}

proto::Shown::Tone tone_of(proto::TaskState x) {
  switch (x) {
    case proto::WAITING:
      return proto::Shown::WAIT;
    case proto::LEASED:
    case proto::RUNNING:
      return proto::Shown::RUN;
    case proto::SUCCEEDED:
      return proto::Shown::OK;
    default:
      return has_failed(x) ? proto::Shown::BAD : proto::Shown::OFF;
  }
}

void add_shown(proto::Task& x, int64_t now_ms) {
  auto& out = *x.mutable_shown();
  out.set_state(shown_state(x));
  out.set_tone(tone_of_task(x));
  out.set_note(reason_note(x, now_ms));
  if (out.note().empty())
    out.set_note(has_ended(x.state()) ? x.result() : x.progress().message());
  if (auto result = result_note(x); !result.empty())
    out.add_lines("Result: " + result);
  out.set_took(render_took(x, now_ms));
  out.set_took_ms(running_time(x, now_ms).value_or(0));
  for (auto& action : actions_on_task(x))
    out.add_actions(std::move(action));
  out.set_version(version_of_task(x));
  out.set_time(render_own_time(x));
  if (x.has_spec())
    add_current_options(x.spec(), out);
  for (auto& attempt : x.attempts()) {
    auto& part = *out.add_parts();
    part.set_state(state_name(attempt.outcome()));
    part.set_tone(tone_of(attempt.outcome()));
    part.set_took(render_duration(running_time(attempt, now_ms)));
  }
  if (!x.has_gang())
    return;
  for (auto& rank : *x.mutable_gang()->mutable_ranks()) {
    rank.mutable_shown()->set_state(shown_state(rank));
    rank.mutable_shown()->set_tone(tone_of(rank.state()));
  }
}

} // namespace coppice
