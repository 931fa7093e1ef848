// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/dispatch/explain.hpp"

#include "runtime/spec/dependencies.hpp"
#include "runtime/task/reason_text.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>

namespace coppice {

namespace {

std::string span(int64_t from_ms, int64_t to_ms) {
  return format_duration(
    std::chrono::milliseconds{std::max<int64_t>(0, to_ms - from_ms)});
}

constexpr auto others_go_on
  = "it waits until another run of its trigger, or of its flow, has ended";

const char* rule_text(proto::RunIf x) {
  switch (x) {
    case proto::NONE_FAILED:
      return "when all jobs before it have ended and none has failed";
    case proto::ANY_SUCCEEDED:
      return "as soon as a job before it has succeeded";
    case proto::ANY_FAILED:
      return "as soon as a job before it has failed";
    case proto::ALL_ENDED:
    case proto::ALWAYS:
      return "when all jobs before it have ended";
    default:
      return "when all jobs before it have succeeded";
  }
}

/// Names the first dependencies, beginning with those that block it for good.
void explain_dependencies(const proto::Task& x, std::vector<std::string>& out) {
  constexpr size_t max_lines = 10;
  std::vector all(x.dependencies().begin(), x.dependencies().end());
  std::stable_partition(all.begin(), all.end(), is_blocked);
  for (size_t i = 0; i < std::min(all.size(), max_lines); ++i)
    out.push_back(describe_dependency(all[i]));
  if (all.size() > max_lines)
    out.push_back("it waits for " + std::to_string(all.size() - max_lines)
                  + " more tasks");
}

void explain_approval(const proto::Task& x, int64_t now_ms,
                      std::vector<std::string>& out) {
  auto& approvers = x.approval().approvers();
  out.push_back("it waits for approval"
                + (approvers.empty() ? "" : " by " + join(approvers, " or "))
                + ": 'coppice approve " + x.id() + "' starts it");
  if (x.approval().deadline_ms() != 0)
    out.push_back("it times out in "
                  + span(now_ms, x.approval().deadline_ms()));
}

void explain_waiting(const proto::Task& x, int64_t now_ms,
                     std::vector<std::string>& out) {
  if (x.reason() == proto::AFTER_OTHERS) {
    out.push_back(x.after().empty()
                    ? "its run has not begun: " + std::string{others_go_on}
                    : std::string{"it runs "} + rule_text(x.run_if()));
    return;
  }
  explain_dependencies(x, out);
  if (x.reason() == proto::DEPENDENCIES && !x.paused())
    return;
  if (x.reason() == proto::NEEDS_APPROVAL)
    explain_approval(x, now_ms, out);
  else if (x.paused())
    out.push_back("it is paused; 'coppice resume " + x.id() + "' continues it");
  else if (x.due_ms() != 0 && x.attempt() == 0)
    out.push_back("it starts in " + span(now_ms, x.due_ms()));
  else if (x.due_ms() != 0)
    out.push_back("its next attempt can start in " + span(now_ms, x.due_ms()));
  else
    out.push_back("it has been in the queue for "
                  + span(x.changed_ms(), now_ms));
  if (!x.node_wait().empty())
    out.push_back(x.node_wait());
  if (x.attempt() > 0)
    out.push_back(
      "attempt " + std::to_string(x.attempt())
      + " ended: " + describe(x.reason())
      + (x.error().message().empty() ? "" : ": " + x.error().message()));
}

/// Rounds down, so that only what is complete is 100; NaN counts as 0.
std::string percent_text(double x) {
  return std::to_string(x > 0 ? static_cast<int>(std::min(x, 100.0)) : 0) + "%";
}

void explain_progress(const proto::Progress& x, int64_t now_ms,
                      std::vector<std::string>& out) {
  if (x.changed_ms() == 0) {
    if (!x.message().empty())
      out.push_back(x.message());
    return;
  }
  out.push_back("it is at " + percent_text(x.percent())
                + (x.message().empty() ? "" : " (" + x.message() + ")")
                + ", reported " + span(x.changed_ms(), now_ms) + " ago");
}

void explain_pieces(const proto::Task& x, std::vector<std::string>& out) {
  auto& pieces = x.has_jobs() ? x.jobs() : x.pieces();
  auto parts = std::string{x.has_jobs() ? "jobs" : "pieces"};
  out.push_back(std::to_string(pieces.running()) + " of its "
                + std::to_string(pieces.count()) + " " + parts + " run, "
                + std::to_string(pieces.succeeded()) + " have succeeded");
  if (pieces.failed() > 0)
    out.push_back(std::to_string(pieces.failed())
                  + " failed: 'coppice tasks --of " + x.id()
                  + " --state failed' lists them");
  if (pieces.undecided() > 0)
    out.push_back(std::to_string(pieces.undecided())
                  + " have not had their turn: they wait for the queue to "
                    "shorten, or for their pieces in the jobs of 'each'");
  for (auto& job : x.unapproved())
    out.push_back(job + " waits for approval: 'coppice approve " + x.id() + '/'
                  + job + "' starts it");
  if (x.cancel_requested())
    out.push_back("it is being cancelled: nodes were asked to stop its "
                  + parts);
  else if (x.paused())
    out.push_back("it is paused: 'coppice resume " + x.id() + "' continues it");
  else if (pieces.running() == 0 && x.unapproved().empty())
    out.push_back("none of them runs at the moment: 'coppice tasks --of "
                  + x.id() + " --state waiting' lists the next " + parts
                  + ", and 'coppice explain' shows why one of them waits");
}

void explain_queued_run(const proto::Task& x, std::vector<std::string>& out) {
  out.emplace_back("it has not begun, and its timeout is not running yet");
  if (x.cancel_requested())
    out.emplace_back("it is being cancelled: none of its jobs will run");
  else if (x.paused())
    out.push_back(
      "it is paused, and later runs can start before it: 'coppice resume "
      + x.id() + "' continues it");
  else
    out.emplace_back(others_go_on);
}

void explain_live(const proto::Task& x, int64_t now_ms, bool is_preparing,
                  std::vector<std::string>& out) {
  if (x.queued())
    return explain_queued_run(x, out);
  if (x.has_pieces() || x.has_jobs())
    return explain_pieces(x, out);
  auto attempt = "attempt " + std::to_string(x.attempt());
  auto since
    = span(x.began_ms() != 0 ? x.began_ms() : x.changed_ms(), now_ms) + " ago";
  if (x.state() == proto::RUNNING) {
    out.push_back(attempt + (is_preparing ? " is being prepared" : " runs")
                  + " on node " + x.node() + ", which got it " + since);
    explain_progress(x.progress(), now_ms, out);
  } else {
    out.push_back(attempt + " was given to node " + x.node() + ' ' + since
                  + "; the node has not confirmed that it started");
  }
  if (x.paused())
    out.push_back(
      "it is paused: this attempt continues, but no new attempt will start");
  if (x.cancel_requested())
    out.push_back("it is being cancelled: its node was asked to stop it");
}

} // namespace

std::vector<std::string> explain_state(const proto::Task& x, int64_t now_ms,
                                       bool is_preparing) {
  std::vector<std::string> out;
  switch (x.state()) {
    case proto::WAITING:
      explain_waiting(x, now_ms, out);
      break;
    case proto::LEASED:
    case proto::RUNNING:
      explain_live(x, now_ms, is_preparing, out);
      if (x.has_pieces() || x.has_jobs())
        explain_dependencies(x, out);
      break;
    default:
      if (!has_ended(x.state())) {
        out.push_back("this version of Coppice does not know its state");
        break;
      }
      if (!x.cause().empty()) {
        out.push_back(x.reason() == proto::REJECTED
                        ? x.cause()
                        : std::string{"it "}
                            + (x.state() == proto::CANCELLED ? "was " : "")
                            + state_name(x.state()) + ": " + x.cause());
        if (!x.cause_path().empty())
          out.push_back("its output: coppice logs " + x.cause_path());
        break;
      }
      out.push_back(
        "it has ended: "
        + (x.state() == proto::SKIPPED && x.has_piece() ? reason_text(x)
                                                        : describe(x.reason()))
        + (x.error().message().empty() ? "" : ": " + x.error().message()));
      break;
  }
  return out;
}

} // namespace coppice
