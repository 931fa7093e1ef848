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

std::string next_text(const proto::TriggersReply::Item& x, unix_ms now) {
  if (x.definition().paused())
    return x.backlog() == 0 ? "paused"
                            : "paused, backlog " + std::to_string(x.backlog());
  if (x.next_ms() == 0 && !x.trouble().empty())
    return "";
  if (x.next_ms() == 0)
    return trigger_in(x.definition()).schedule().on().empty() ? "never" : "";
  return "in " + render_duration(x.next_ms() - now);
}

/// Renders a key and its value; empty if there is no value.
std::string line(const char* key, const std::string& value) {
  return value.empty() ? "" : std::string{key} + "  " + printable(value) + "\n";
}

std::string duration_text(const google::protobuf::Duration& x) {
  auto ms = to_milliseconds(x);
  return ms.count() == 0 ? "" : format_duration(ms);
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

std::string render_node_firings(const proto::FiringsReply& x) {
  std::vector<std::vector<std::string>> rows;
  for (auto& item : x.firings())
    rows.push_back(
      {item.due(), item.state() == proto::WAITING ? "waiting: " + item.note()
                   : item.nodes().empty()
                     ? "missed"
                     : clip(printable(nodes_text(item)), longest_nodes)});
  return render_table({"DUE", "NODES"}, rows);
}

} // namespace

std::string schedule_text(const proto::Schedule& x) {
  auto out = join(x.cron(), ", ");
  auto add = [&out](const std::string& text) {
    if (!text.empty())
      out += (out.empty() ? "" : ", ") + text;
  };
  if (x.has_every())
    add("every " + duration_text(x.every()));
  add(join(x.at(), ", "));
  if (!x.on().empty())
    add("on " + join(x.on(), ", "));
  return out + (x.zone().empty() ? "" : "  " + x.zone());
}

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
                    next_text(item, now)});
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
         + line("next   ", next_text(x, now)) + line("trouble", x.trouble())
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
      return render_node_firings(x);
  std::vector<std::vector<std::string>> rows;
  for (auto& item : x.firings()) {
    if (item.state() != proto::TASK_STATE_UNSPECIFIED) {
      rows.push_back(
        {item.due(), state_name(item.state()), "", "", item.note()});
      continue;
    }
    auto& run = item.run();
    auto is_known = run.state() != proto::TASK_STATE_UNSPECIFIED;
    auto state = !item.has_run() ? std::string{"missed"}
                 : is_known      ? std::string{shown_state(run)}
                                 : std::string{"forgotten"};
    auto has_run = is_known && run.state() != proto::SKIPPED && !run.queued();
    auto end = has_ended(run.state()) ? run.changed_ms() : now;
    auto note = run.has_error()                   ? render_error(run.error())
                : run.queued()                    ? run.progress().message()
                : run.state() == proto::SUCCEEDED ? run.result()
                                                  : reason_text(run.reason());
    rows.push_back(
      {item.due(), state,
       has_run ? render_duration(end - run.submitted_ms()) : "", run.id(),
       run.cause().empty() ? clip(printable(note), longest_trigger_note)
                           : run.cause()});
  }
  return render_table({"DUE", "STATE", "TOOK", "RUN", "NOTE"}, rows);
}

} // namespace coppice
