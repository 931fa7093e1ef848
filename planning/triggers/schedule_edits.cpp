// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/triggers/schedule_edits.hpp"

#include "runtime/trigger/firing.hpp"
#include "runtime/trigger/firing_place.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/rows/task_tables.hpp"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>

namespace coppice {

namespace {

/// An edit carries over at most this many due times of a trigger.
constexpr size_t max_carried_times = 1'000;

/// The same for all triggers together, so that the change fits into a log
/// entry.
constexpr size_t max_carried_in_all = 50'000;

/// Returns whether a due time that may have started is still recognised after
/// an edit. Its key has the zone, and each place has separate keys.
bool has_same_keys(const proto::Trigger& before, const proto::Schedule& after) {
  proto::Trigger edited;
  *edited.mutable_schedule() = after;
  return before.schedule().zone() == after.zone()
         && is_for_nodes(before) == is_for_nodes(edited)
         && service_of(before) == service_of(edited);
}

class schedule_editor {
public:
  schedule_editor(const table_view& view, const trigger_planner& planner,
                  int64_t now_ms, proto::DefinitionCommand& command)
    : view_(view),
      planner_(planner),
      now_ms_(now_ms),
      command_(command) {}

  /// Makes the edits of a node apply from their dates in the cluster.
  void follow(const proto::FollowReply& origin) {
    for (auto& row : origin.definitions())
      if (row.has_trigger() || row.flow().has_trigger()) {
        // A node that joins does not catch up on the time before.
        auto name = trigger_in(row).name();
        if (!origin.whole() || get_trigger(view_, name))
          since_ms_[name] = std::min(row.since_ms(), now_ms_);
      }
  }

  void put(const std::string& name, const proto::Schedule& after) {
    auto row = get_trigger(view_, name);
    if (!row)
      return add(name, since_ms(name), nullptr);
    auto before = trigger_in(*row);
    if (google::protobuf::util::MessageDifferencer::Equals(before.schedule(),
                                                           after))
      return;
    if (has_same_keys(before, after))
      add(name, since_ms(name), &*row);
    else
      add(name, now_ms_, nullptr);
  }

  void resume(const std::string& name) {
    if (auto row = get_trigger(view_, name); row && row->paused())
      add(name, since_ms(name), nullptr);
  }

  /// Keeps the triggers that use these calendars from firing for a past time
  /// that a calendar has excluded.
  void change_calendars(const std::set<std::string>& names) {
    for_each_definition_behind(view_, "", [&](auto& row) {
      if (!row.has_trigger() && !row.flow().has_trigger())
        return true;
      auto trigger = trigger_in(row);
      auto is_changed = [&](auto& name) { return names.contains(name); };
      if (std::ranges::any_of(trigger.schedule().except(), is_changed)
          && has_excluded_time(row))
        add(trigger.name(), now_ms_, &row);
      return true;
    });
  }

private:
  /// Returns whether a new leader would look at a past time that a calendar of
  /// the trigger excludes.
  bool has_excluded_time(const proto::DefinitionRow& row) const {
    auto without = row;
    (row.has_trigger() ? without.mutable_trigger()->mutable_schedule()
                       : without.mutable_flow()->mutable_trigger())
      ->clear_except();
    auto now = now_ms_ / 1'000;
    auto after = planner_.handled_until(view_, row, now);
    auto all = planner_.due_times(view_, without, now);
    auto due = planner_.due_times(view_, row, now);
    return all && due
           && all.value().last(after, now, max_carried_times)
                != due.value().last(after, now, max_carried_times);
  }

  int64_t since_ms(const std::string& name) const {
    auto x = since_ms_.find(name);
    return x == since_ms_.end() ? now_ms_ : x->second;
  }

  /// @param before Its due times are carried over; null: none are.
  void add(const std::string& name, int64_t from_ms,
           const proto::DefinitionRow* before) {
    if (!edited_.insert(name).second)
      return;
    auto& x = *command_.add_schedule_edits();
    x.set_trigger(name);
    x.set_since_ms(from_ms);
    command_.set_edited_ms(now_ms_);
    if (!before)
      return;
    auto times = planner_.unstarted(view_, *before, from_ms / 1'000,
                                    std::min(max_carried_times, times_left_));
    times_left_ -= times.size();
    x.mutable_carried_s()->Assign(times.begin(), times.end());
  }

  const table_view& view_;

  const trigger_planner& planner_;

  int64_t now_ms_;

  proto::DefinitionCommand& command_;

  /// Dates from which schedules apply, where that is not `now_ms_`.
  std::map<std::string, int64_t> since_ms_;

  std::set<std::string> edited_;

  size_t times_left_ = max_carried_in_all;
};

/// Returns the names by which triggers refer to the calendars that *x* changes.
std::set<std::string> changed_calendars(const proto::DefinitionCommand& x) {
  std::set<std::string> out;
  for (auto& calendar : x.put_calendars())
    out.insert(calendar.name());
  for (auto& name : x.remove_calendars())
    out.insert(name.substr(name.find('/') + 1));
  return out;
}

} // namespace

void add_schedule_edits(const table_view& view, const trigger_planner& planner,
                        int64_t now_ms, proto::DefinitionCommand& x,
                        const proto::FollowReply& origin) {
  x.clear_schedule_edits();
  x.clear_edited_ms();
  schedule_editor editor{view, planner, edit_time_ms(view, now_ms), x};
  editor.follow(origin);
  for (auto& name : x.resume())
    editor.resume(name);
  for (auto& flow : x.put())
    if (flow.has_trigger())
      editor.put(flow.name(), flow.trigger());
  for (auto& trigger : x.put_triggers())
    editor.put(trigger.name(), trigger.schedule());
  if (auto names = changed_calendars(x); !names.empty())
    editor.change_calendars(names);
}

} // namespace coppice
