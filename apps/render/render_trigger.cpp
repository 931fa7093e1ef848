// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/render/render_trigger.hpp"

#include "apps/render/render_outcomes.hpp"
#include "apps/render/text.hpp"
#include "runtime/task/reason_text.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/trigger/firing.hpp"

#include <iterator>
#include <vector>

namespace coppice {

namespace {

constexpr size_t longest_action = 60;

constexpr size_t longest_trigger_note = 80;

constexpr size_t longest_nodes = 200;

std::string action_text(const proto::Trigger& x) {
  if (!x.has_task())
    return "flow " + x.flow();
  auto& task = x.task();
  if (task.has_request())
    return task.request().method() + " " + task.request().path();
  return task.has_exec() ? exec_text(task.exec()) : task.kind();
}

/// Renders a key and its value; empty if there is no value.
std::string line(const char* key, const std::string& value) {
  return value.empty() ? "" : std::string{key} + "  " + printable(value) + "\n";
}

std::string duration_text(const google::protobuf::Duration& x) {
  auto ms = to_milliseconds(x);
  return ms.count() == 0 ? "" : format_duration(ms);
}

std::string render_node_firings(const proto::FiringsReply& x, unix_ms now) {
  std::vector<std::vector<std::string>> rows;
  for (auto& item : x.firings()) {
    auto shown = show_firing(item, now);
    auto text = item.state() == proto::WAITING ? "waiting: " + shown.note()
                : item.nodes().empty()         ? shown.state()
                                               : shown.note();
    rows.push_back({item.due(), clip(printable(text), longest_nodes)});
  }
  return render_table({"DUE", "NODES"}, rows);
}

} // namespace

std::string render_triggers(const proto::TriggersReply& x, unix_ms now) {
  std::vector<std::vector<std::string>> rows;
  std::string troubles;
  for (auto& item : x.triggers()) {
    auto trigger = trigger_in(item.definition());
    if (!item.trouble().empty())
      troubles
        += printable("!  " + trigger.name() + " " + item.trouble()) + "\n";
    troubles += render_last_failure(trigger.name(), item.last());
    rows.push_back({trigger.name(), schedule_text(trigger.schedule()),
                    show_trigger(item, now).state()});
    add_last_run(item.last(), rows.back());
    rows.back().push_back(
      clip(printable(action_text(trigger)), longest_action));
  }
  return render_table(
           {"TRIGGER", "WHEN", "NEXT", "LAST", "ENDED", "TOOK", "STARTS"}, rows,
           {"TOOK", "STARTS"})
         + (troubles.empty() ? "" : "\n" + troubles);
}

std::string render_trigger(const proto::TriggersReply::Item& x, unix_ms now) {
  auto& row = x.definition();
  auto trigger = trigger_in(row);
  auto& rules = trigger.schedule();
  constexpr const char* missed[] = {"", "skip", "all"};
  constexpr const char* overlaps[] = {"", "skip", "queue", "replace"};
  constexpr const char* shares[] = {"", "any", "quorum", "all"};
  auto word = [](auto& words, auto n) -> std::string {
    return static_cast<size_t>(n) < std::size(words) ? words[n] : "";
  };
  return printable(trigger.name()) + "  revision "
         + std::to_string(row.revision()) + ", changed "
         + render_age(row.changed_ms(), now) + " ago\n\n"
         + line("when   ", schedule_text(rules))
         + line("next   ", show_trigger(x, now).state())
         + line("trouble", x.trouble())
         + line("if     ", join(rules.when(), ", "))
         + line("starts ", action_text(trigger)) + line("owner  ", row.owner())
         + line("source ", trigger.source())
         + line("node   ", trigger.task().node())
         + line("where  ", rules.where())
         + line("label  ", join(rules.labels(), ", "))
         + line("needs  ", word(shares, rules.needs()))
         + line("ends   ", word(shares, rules.complete()))
         + line("except ", join(rules.except(), ", "))
         + line("jitter ", duration_text(rules.jitter()))
         + line("missed ", word(missed, rules.missed()))
         + line("within ", duration_text(rules.within()))
         + line("overlap", word(overlaps, rules.overlap()));
}

std::string render_firings(const proto::FiringsReply& x, unix_ms now) {
  for (auto& item : x.firings())
    if (!item.nodes().empty())
      return render_node_firings(x, now);
  std::vector<std::vector<std::string>> rows;
  for (auto& item : x.firings()) {
    auto shown = show_firing(item, now);
    auto& run = item.run();
    auto note = run.has_error() && run.cause().empty()
                  ? render_error(run.error())
                : shown.note().empty() ? reason_text(run.reason())
                                       : shown.note();
    auto is_whole = !item.has_run() || !run.cause().empty();
    rows.push_back(
      {item.due(), shown.state(), shown.took(), run.id(),
       is_whole ? note : clip(printable(note), longest_trigger_note)});
  }
  return render_table({"DUE", "STATE", "TOOK", "RUN", "NOTE"}, rows);
}

} // namespace coppice
