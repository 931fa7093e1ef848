// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/runs/run_proposals.hpp"

#include "planning/changes/change_target.hpp"
#include "planning/job_ends.hpp"
#include "planning/runs/run_ends.hpp"
#include "planning/runs/turn_notes.hpp"
#include "runtime/event/failed_events.hpp"
#include "runtime/lease/cause.hpp"
#include "runtime/progress/result_text.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/utf8.hpp"
#include "runtime/trigger/firing.hpp"
#include "storage/query/cause_query.hpp"
#include "storage/rows/change_rows.hpp"
#include "storage/rows/spec_reader.hpp"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

constexpr size_t max_job_error_bytes = size_t{4} << 10;

/// Returns the error code of a task's last attempt, to append to a sentence.
std::string error_of(const table_view& view, const task_id& id) {
  auto row = get_task(view, id);
  auto last = row ? get_attempt(view, id, row->attempt()) : std::nullopt;
  auto code = last ? last->error().code() : "";
  return code.empty() ? "" : ": " + code;
}

void fail_with_bad_input(auto& turn, const std::string& why) {
  turn.set_skipped(proto::BAD_INPUT);
  turn.mutable_error()->set_code("bad_input");
  turn.mutable_error()->set_message(clean_utf8(why, max_job_error_bytes));
}

bool have_same_items(const proto::Split& x, const proto::Split& y) {
  return x.count() == y.count() && x.stored_items() == y.stored_items()
         && std::ranges::equal(x.items(), y.items());
}

} // namespace

void refuse(proto::JobTurn& x, const std::string& why) {
  fail_with_bad_input(x, why);
}

void refuse(proto::PieceTurn& x, const std::string& why) {
  fail_with_bad_input(x, why);
}

job_turn run_proposals::make_turn(const run_graph& graph, const job_decision& x,
                                  size_t& work) const {
  job_turn out{id, {}, {}};
  auto& turn = out.turn;
  turn.set_run(id.sequence);
  turn.set_round(run.attempt());
  turn.set_job(x.job);
  turn.set_skipped(x.skipped);
  turn.set_changes(get_change_count(view));
  if (x.skipped == proto::REASON_UNSPECIFIED)
    add_spec(x, graph.rule_of(x.job).each, out, work);
  add_notes(*this, graph, x, out);
  if (!out.awaits_outputs)
    complete_turn(view, out);
  else if (!out.turn.anew() && !maker.job(x.job).task().reuse())
    out.earlier_spec = spec_reader{}.read(view, parts_of(id, run).at(x.job));
  return out;
}

void run_proposals::add_spec(const job_decision& x,
                             const std::vector<uint32_t>& each, job_turn& out,
                             size_t& work) const {
  auto& turn = out.turn;
  auto jobs = parts_of(id, run);
  auto read = end_reader(view, jobs);
  for (auto place : each)
    if (auto row = get_task(view, jobs.at(place));
        !row || !row->has_job() || row->job().flow()
        || row->state() == proto::SKIPPED || row->reason() == proto::BAD_INPUT)
      return turn.set_skipped(proto::LEFT_OUT);
  // A retry with `--only` may have given one of them other pieces.
  for (size_t i = 1; i < each.size(); ++i)
    if (!have_same_items(read(each[0], false).read_split(),
                         read(each[i], false).read_split()))
      return refuse(turn, "each: the jobs "
                            + in_quotes(maker.job(each[0]).name()) + " and "
                            + in_quotes(maker.job(each[i]).name())
                            + " have different pieces");
  auto spec
    = maker.make(x.job, read, work, changes_of_job(view, id, jobs.at(x.job)));
  if (!spec) {
    refuse(turn, spec.error().message);
  } else if (!spec.value()) {
    turn.set_skipped(proto::NOT_NEEDED);
  } else {
    auto& job = maker.job(x.job);
    turn.set_anew(x.anew);
    turn.set_always(job.run_if() == proto::ALWAYS);
    turn.set_approve(job.approve());
    if (job.approve()) {
      *turn.mutable_approval()->mutable_approvers() = job.approvers();
      turn.mutable_approval()->set_due_ms(
        to_milliseconds(job.approve_within()).count());
    }
    out.spec = spec.value()->SerializeAsString();
    out.awaits_outputs = awaits_outputs(*spec.value());
  }
}

proto::FinishCommand::Item
run_proposals::make_end(uint32_t attempts,
                        const std::vector<uint32_t>& failed) const {
  if (run.cancel_requested()) {
    auto late = run.reason() == proto::TOTAL_TIMEOUT;
    auto out = end_as(late ? proto::TIMED_OUT : proto::CANCELLED, run.reason());
    if (late)
      add_cause(failed, out);
    return out;
  }
  auto jobs = parts_of(id, run);
  auto faults = failed;
  std::erase_if(faults, [&](uint32_t job) {
    auto row = get_task(view, jobs.at(job));
    return row && row->reason() == proto::REJECTED;
  });
  if (!faults.empty()) {
    auto others = faults.size() - 1;
    auto rest = others == 0
                  ? " failed" + error_of(view, jobs.at(faults.front()))
                  : " and " + std::to_string(others) + " more jobs failed";
    auto out = fail(proto::JOB_FAILED, "job_failed",
                    maker.job(faults.front()).name() + rest);
    add_cause(faults, out);
    // Another round would ask for a rejected approval again.
    out.set_again(run.tries() + 1 < attempts && faults.size() == failed.size());
    return out;
  }
  if (!failed.empty()) {
    auto out = end_as(proto::CANCELLED, proto::REJECTED);
    add_cause(failed, out);
    return out;
  }
  auto read = end_reader(view, jobs);
  auto out = end_as(proto::SUCCEEDED, proto::COMPLETED);
  // A trigger's single task does not explicitly ask for a result, so a lost
  // result is reported and does not fail the run.
  if (is_flow_of_task(maker.run().flow())) {
    auto end = read(0, true);
    out.set_result(std::move(end.result));
    out.set_result_lost(std::move(end.result_lost));
    return out;
  }
  auto text = maker.result_of_run(read);
  if (!text)
    return fail(proto::BAD_INPUT, "bad_input",
                "result: " + text.error().message);
  if (text.value().size() > max_result)
    return fail(proto::BAD_INPUT, "result_too_long",
                "the result of the flow has more than 16 KiB");
  out.set_result(std::move(text.value()));
  return out;
}

void run_proposals::add_cause(const std::vector<uint32_t>& failed,
                              proto::FinishCommand::Item& out) const {
  auto jobs = parts_of(id, run);
  // A job that was stopped is the cause only if none has failed by itself.
  auto rank = [](const proto::TaskRow& x) {
    return std::tuple{!has_failed(x.state()), x.attempt() == 0, x.changed_ms()};
  };
  std::optional<std::pair<uint32_t, proto::TaskRow>> first;
  for (auto job : failed)
    if (auto row = get_task(view, jobs.at(job));
        row && (!first || rank(*row) < rank(first->second)))
      first = {job, std::move(*row)};
  auto late = describe_late_run(view, id, run);
  if (!first)
    return out.mutable_cause()->set_text(late);
  auto is_only = is_flow_of_task(maker.run().flow());
  *out.mutable_cause() = cause_in_part(
    {to_string(id), is_only ? "" : maker.job(first->first).name()},
    find_any_cause(view, jobs.at(first->first), first->second));
  if (auto& text = *out.mutable_cause()->mutable_text();
      text.find(late) == text.npos)
    text += "; then " + late;
}

proto::FinishCommand::Item run_proposals::end_as(proto::TaskState state,
                                                 proto::Reason why) const {
  proto::FinishCommand::Item out;
  out.mutable_id()->set_product(id.product);
  out.mutable_id()->set_binding(id.binding);
  out.mutable_id()->set_sequence(id.sequence);
  out.set_attempt(run.attempt());
  out.set_outcome(state);
  out.set_reason(why);
  return out;
}

proto::FinishCommand::Item
run_proposals::fail(proto::Reason why, const char* code,
                    const std::string& message) const {
  auto out = end_as(proto::FAILED, why);
  out.mutable_error()->set_code(code);
  out.mutable_error()->set_message(clean_utf8(message, max_job_error_bytes));
  return out;
}

proto::RunEnd
run_proposals::describe(const proto::FinishCommand::Item& end) const {
  auto& spec = maker.run();
  proto::RunEnd out;
  out.set_id(to_string(id));
  out.set_round(end.attempt());
  // A run from a file must not pass for one of the stored flow with its name.
  if (!spec.is_from_file())
    out.set_flow(spec.flow().name());
  out.set_trigger(spec.trigger());
  out.set_key(maker.key());
  out.set_scheduled_ms(spec.scheduled().seconds() * 1'000);
  out.set_state(end.outcome());
  out.set_result(end.result());
  *out.mutable_error() = end.error();
  *out.mutable_cause() = end.cause();
  if (!end.has_cause() && end.outcome() != proto::SUCCEEDED)
    out.mutable_cause()->set_text(end.error().message());
  auto now = get_time(view);
  out.set_began_ms(run.leased_ms() + now.date_ms - now.state_ms);
  out.set_reason(end.reason());
  out.set_is_nested(run.in_run());
  out.set_is_alert(is_about_failure(spec.event()));
  if (!end.result_lost().empty())
    mark_result_lost(out, end.result_lost());
  return out;
}

} // namespace coppice
