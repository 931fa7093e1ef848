// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/render/render_outcomes.hpp"

#include "apps/render/text.hpp"
#include "runtime/output/last_run_finder.hpp"
#include "runtime/request/task_path.hpp"
#include "runtime/shown/trigger_words.hpp"
#include "runtime/task/reason_text.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/trigger/schedule.hpp"

#include <algorithm>
#include <cstdlib>

namespace coppice {

namespace {

constexpr size_t max_work_column_chars = 40;
constexpr size_t max_result_column_chars = 80;

std::string run_summary_text(const proto::Task& x) {
  if (has_failed(x.state()) || x.reason() == proto::REJECTED)
    return x.cause();
  if (x.state() == proto::SUCCEEDED)
    return clip(printable(x.result()), max_result_column_chars);
  return has_ended(x.state()) ? reason_text(x.reason())
                              : x.progress().message();
}

} // namespace

std::string render_failed(const std::vector<proto::Task>& xs) {
  std::vector<std::vector<std::string>> rows;
  for (auto& x : xs)
    rows.push_back(
      {x.id(), x.product(),
       clip(printable(x.has_piece()
                        ? "piece " + name_of_piece(x) + ": " + x.command()
                      : x.name().empty() ? x.command()
                                         : x.name()),
            max_work_column_chars),
       state_name(x.state()), render_time(x.changed_ms()), x.cause()});
  return render_table({"ID", "PRODUCT", "WORK", "STATE", "ENDED", "CAUSE"},
                      rows, {"STATE", "PRODUCT"});
}

std::string render_runs(const std::vector<proto::Task>& xs, unix_ms now) {
  std::vector<std::vector<std::string>> rows;
  for (auto& x : xs) {
    rows.push_back({x.id(), shown_state(x), render_time(x.submitted_ms()),
                    render_took(x, now), render_own_time(x),
                    clip(render_parameters(x.parameters()), 80),
                    run_summary_text(x)});
    if (auto& note = rows.back().back(); x.spec().flow().is_from_file())
      note = "from a file" + (x.owner().empty() ? "" : ", by " + x.owner())
             + (note.empty() ? "" : "; " + note);
  }
  std::vector<std::string> heading{"ID",  "STATE",      "SUBMITTED", "TOOK",
                                   "FOR", "PARAMETERS", "NOTE"};
  for (auto column : {5, 4}) {
    if (std::ranges::any_of(
          rows, [&](auto& row) { return !row.begin()[column].empty(); }))
      continue;
    heading.erase(heading.begin() + column);
    for (auto& row : rows)
      row.erase(row.begin() + column);
  }
  return render_table(heading, rows);
}

void add_last_run(const proto::LastRun& x, std::vector<std::string>& row) {
  if (x.ended_ms() == 0)
    return row.resize(row.size() + 3, "-");
  auto shown = show_last_run(x);
  row.push_back(shown.state());
  row.push_back(
    render_time(x.state() == proto::SKIPPED ? x.scheduled_ms() : x.ended_ms()));
  row.push_back(shown.took().empty() ? "-" : shown.took());
}

std::string render_last_failure(const std::string& name,
                                const proto::LastRun& x) {
  if (!has_failed(x.state()))
    return {};
  return printable("!  " + name + ' ' + state_name(x.state()) + ": "
                   + x.cause())
         + "\n";
}

} // namespace coppice
