// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/render/render.hpp"
#include "apps/render/text.hpp"
#include "runtime/shown/trigger_words.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace coppice {

namespace {

const char* mark(proto::Concern::Weight x) {
  switch (x) {
    case proto::Concern::TROUBLE:
      return "!! ";
    case proto::Concern::WARNING:
      return "!  ";
    default:
      return "   ";
  }
}

std::string render_concern(const proto::Concern& x, unix_ms now,
                           size_t columns) {
  auto text = printable(x.text());
  if (x.since_ms() > 0 && !x.is_dated())
    text += ", for " + render_age(x.since_ms(), now);
  // A cause stays on one line, as everywhere else, so that it can be searched
  // for.
  auto out = x.is_dated() ? "   " + text + "\n" : wrapped(text, columns, 3);
  out.replace(0, 3, mark(x.weight()));
  return x.hint().empty() ? out : out + "   > " + printable(x.hint()) + "\n";
}

bool has_tasks(const proto::CountsReply::Item& x) {
  return x.running() + x.waiting() + x.succeeded() + x.failed() + x.cancelled()
         > 0;
}

/// Returns whether a group has no leader, so that nobody knows its work.
bool is_leaderless(const proto::Status& x) {
  return std::any_of(x.concerns().begin(), x.concerns().end(),
                     [](auto& y) { return y.about() == "/v1/shards"; });
}

std::string render_work(const proto::Status& x) {
  std::vector<std::vector<std::string>> rows;
  for (auto& item : x.work())
    if (has_tasks(item))
      rows.push_back(
        {item.product(), item.kind(), std::to_string(item.running()),
         std::to_string(item.waiting()) + (item.more_wait() ? "+" : ""),
         std::to_string(item.succeeded()), std::to_string(item.failed()),
         std::to_string(item.cancelled())});
  return render_table({"PRODUCT", "KIND", "RUNNING", "WAITING", "SUCCEEDED",
                       "FAILED", "CANCELLED"},
                      rows);
}

} // namespace

std::string render_status(const proto::Status& x, unix_ms now, size_t columns) {
  std::string out;
  if (x.concerns().empty())
    out += "All is well.\n";
  for (auto& concern : x.concerns())
    out += render_concern(concern, now, columns);
  out += "\n";
  auto fails = [](auto& item) { return item.failed() > 0; };
  if (is_leaderless(x))
    out += "Task counts are unavailable, because there is no leader.\n";
  else if (std::none_of(x.work().begin(), x.work().end(), has_tasks))
    out += "No tasks are known to be running, waiting, or to have ended in the "
           "last 24 hours.\n";
  else
    out += render_work(x) + "Counts of ended tasks cover the last 24 hours.\n";
  if (x.has_failures() || std::any_of(x.work().begin(), x.work().end(), fails))
    out += "Which tasks failed: coppice tasks --failed --since 24h\n";
  if (x.sleeping() > 0)
    out += std::to_string(x.sleeping())
           + " more are paused or scheduled for later.\n";
  out += render_fleets(x.fleets());
  if (x.next().empty())
    return out;
  std::vector<std::vector<std::string>> rows;
  for (auto& firing : x.next())
    rows.push_back({firing.trigger(), render_time(firing.due_ms()),
                    due_text(firing.due_ms(), now)});
  return out + "\n" + render_table({"NEXT", "DUE", ""}, rows);
}

} // namespace coppice
