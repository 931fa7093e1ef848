// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/flow/step_board.hpp"

#include "apps/render/text.hpp"
#include "runtime/task/task_state.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// Narrower terminals get no bars.
constexpr size_t min_columns_for_bars = 72;

constexpr size_t step_bar_width = 17;

constexpr size_t max_step_name_width = 24;

bool is_step_running(const proto::Task& x) {
  return x.state() == proto::LEASED || x.state() == proto::RUNNING;
}

std::string describe_step(const proto::Task& x, unix_ms now) {
  if (!x.has_pieces()) {
    auto& message = x.progress().message();
    return render_standing(x, now)
           + (is_step_running(x) && !message.empty() ? ": " + printable(message)
                                                     : "");
  }
  work_counts counts;
  counts.add(x);
  auto& pieces = x.pieces();
  return std::to_string(pieces.succeeded() + pieces.failed() + pieces.skipped())
         + " of " + std::to_string(pieces.count()) + ": " + counts.text()
         + (x.paused() ? ", paused" : "");
}

} // namespace

void work_counts::add(const proto::Task& job) {
  auto& x = job.pieces();
  // A job can fail as a whole, such as by its timeout.
  failed += std::max<uint32_t>(x.failed(), has_failed(job.state()) ? 1 : 0);
  if (job.has_pieces()) {
    ran += x.succeeded() - std::min(x.reused(), x.succeeded());
    reused += x.reused();
    skipped += x.skipped();
    running += x.running();
  } else if (job.state() == proto::SUCCEEDED) {
    ++(job.reason() == proto::REUSED ? reused : ran);
  } else if (job.state() == proto::SKIPPED) {
    ++skipped;
  }
}

std::string work_counts::text() const {
  auto out = std::to_string(ran) + " ran";
  for (auto [n, what] : {std::pair{reused, " reused"},
                         {failed, " failed"},
                         {skipped, " skipped"},
                         {running, " running"}})
    if (n > 0)
      out += ", " + std::to_string(n) + what;
  return out;
}

std::vector<std::string> step_board::update(std::vector<proto::Task> jobs,
                                            unix_ms now) {
  jobs_ = std::move(jobs);
  std::vector<std::string> out;
  for (auto& x : jobs_) {
    if (!is_step_running(x) && !has_ended(x.state()))
      continue;
    const std::pair stage{is_step_running(x) ? proto::RUNNING : x.state(),
                          static_cast<int>(percent_of(x)) / 25};
    if (std::exchange(reported_[x.name()], stage) != stage)
      out.push_back(printable(x.name()) + ": " + describe_step(x, now));
  }
  return out;
}

std::vector<std::string> step_board::frame(const screen& size, unix_ms now,
                                           const std::string& note) const {
  std::vector<const proto::Task*> shown;
  for (auto& x : jobs_)
    shown.push_back(&x);
  // One line each is for the other jobs, the note and the cursor.
  if (auto limit = std::max<size_t>(size.rows, 4) - 3; shown.size() > limit) {
    std::ranges::stable_partition(shown, [](auto* x) {
      return is_step_running(*x) || has_failed(x->state());
    });
    shown.resize(limit);
    std::ranges::sort(shown); // In the order of the flow.
  }
  size_t width = 0;
  for (auto* x : shown)
    width = std::max(width, std::min(x->name().size(), max_step_name_width));
  auto bar_width = size.columns < min_columns_for_bars ? 0 : step_bar_width;
  std::vector<std::string> out;
  for (auto* x : shown)
    out.push_back(pad(clip(printable(x->name()), width), width) + ' '
                  + render_bar(percent_of(*x), bar_width) + ' '
                  + describe_step(*x, now));
  if (shown.size() < jobs_.size())
    out.push_back("and " + std::to_string(jobs_.size() - shown.size())
                  + " more");
  if (!note.empty())
    out.push_back(printable(note));
  for (auto& line : out)
    line = clip(line, size.columns);
  return out;
}

} // namespace coppice
