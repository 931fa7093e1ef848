// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Command of the cluster group about flows, triggers and calendars.

#include "runtime/flow/flow_plan.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/backlog_rows.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/rows/node_list_rows.hpp"
#include "storage/rows/trust_rows.hpp"
#include "storage/state_machine/commands.hpp"
#include "storage/state_machine/revocations.hpp"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <optional>

namespace coppice::state_machine {

namespace {

/// Longer than any text of a firing, in bytes.
constexpr size_t max_note = size_t{1} << 10;

/// Finds out why a command must be refused as a whole. Checks only what a row
/// needs: the leader has checked the rest, and its rules may change.
class reviewer {
public:
  reviewer(context ctx, const proto::DefinitionCommand& command) : ctx_(ctx) {
    for (auto& x : command.put())
      check_name(x.name());
    for (auto& x : command.put_triggers())
      check_name(x.name());
    for (auto& x : command.put_calendars())
      check_name(full_name(x));
    check_known(command.remove(), definition_kind::flow, "flow");
    check_known(command.remove_triggers(), definition_kind::trigger, "trigger");
    check_known(command.remove_calendars(), definition_kind::calendar,
                "calendar");
    for (auto* names : {&command.pause(), &command.resume()})
      for (auto& name : *names)
        if (!is_name(name)
            || (!get_trigger(ctx_.view, name) && !is_new(command, name)))
          refuse(ec::not_found, "there is no trigger '" + name + "'");
    for (const auto& name : command.discard())
      check_name(name);
    if (keeps_revocations(ctx))
      check_revoked(command);
    const auto& events = command.settled_events();
    if (has_event_after(ctx.view, command.handled_event(),
                        {events.begin(), events.end()}))
      refuse(ec::overloaded, "an event has arrived meanwhile; try again");
  }

  const std::optional<error>& why_refused() const {
    return why_;
  }

private:
  using name_list = google::protobuf::RepeatedPtrField<std::string>;

  static bool is_name(const std::string& x) {
    return !x.empty() && x.size() <= max_flow_name_bytes;
  }

  /// Returns whether the command adds a trigger, or a flow that may have one.
  static bool is_new(const proto::DefinitionCommand& command,
                     const std::string& name) {
    auto is_it = [&](auto& x) { return x.name() == name; };
    return std::any_of(command.put().begin(), command.put().end(), is_it)
           || std::any_of(command.put_triggers().begin(),
                          command.put_triggers().end(), is_it);
  }

  void refuse(ec code, std::string what) {
    if (!why_)
      why_ = error{code, std::move(what)};
  }

  void check_name(const std::string& x) {
    if (!is_name(x))
      refuse(ec::invalid_argument, "the name of a flow is too long");
  }

  /// A revocation may have overtaken the command, so the leader cannot do this.
  void check_revoked(const proto::DefinitionCommand& command) {
    if (auto by = ctx_.effects.by.value_or(""); is_locked_out(ctx_.view, by))
      refuse(ec::forbidden, by + " is revoked");
    for (auto& name : command.resume())
      if (auto row
          = is_name(name) ? get_trigger(ctx_.view, name) : std::nullopt;
          row && !is_new(command, name)
          && is_locked_out(ctx_.view, row->owner()))
        refuse(ec::conflict, "trigger " + name + " belongs to " + row->owner()
                               + ", who is revoked; 'coppice apply --take-over "
                                 "FILE' makes it yours");
  }

  void check_known(const name_list& xs, definition_kind what,
                   const char* text) {
    for (auto& name : xs)
      if (!is_name(name) || !get_definition(ctx_.view, what, name))
        refuse(ec::not_found,
               std::string{"there is no "} + text + " '" + name + "'");
  }

  context ctx_;

  std::optional<error> why_;
};

proto::DefinitionRow changed_row(context ctx, definition_kind what,
                                 const std::string& name) {
  auto row
    = get_definition(ctx.view, what, name).value_or(proto::DefinitionRow{});
  row.set_revision(row.revision() + 1);
  row.set_changed_ms(ctx.date_ms);
  row.clear_file();
  if (keeps_people(ctx))
    row.set_owner(ctx.effects.by.value_or(""));
  return row;
}

/// Makes a trigger ignore everything that was due up to now.
void begin_anew(context ctx, proto::DefinitionRow& row) {
  row.set_since_ms(ctx.date_ms);
  row.clear_carried_s();
  if (get_format(ctx.view) >= events_format)
    row.set_since_event(get_node_list_head(ctx.view).last_event);
}

/// Makes a trigger ignore everything that was due before its schedule changed.
void follow_schedule(context ctx, const proto::Schedule* before,
                     const proto::Schedule* after, proto::DefinitionRow& row) {
  using google::protobuf::util::MessageDifferencer;
  if (!after) {
    row.clear_since_ms();
    row.clear_carried_s();
    row.clear_since_event();
    row.clear_paused();
  } else if (!before || !MessageDifferencer::Equals(*before, *after)) {
    begin_anew(ctx, row);
  }
}

void put(context ctx, const proto::Flow& x) {
  auto row = changed_row(ctx, definition_kind::flow, x.name());
  follow_schedule(ctx,
                  row.flow().has_trigger() ? &row.flow().trigger() : nullptr,
                  x.has_trigger() ? &x.trigger() : nullptr, row);
  *row.mutable_flow() = x;
  put_definition(ctx.view, row);
}

void put(context ctx, const proto::Trigger& x) {
  auto row = changed_row(ctx, definition_kind::trigger, x.name());
  follow_schedule(ctx, row.has_trigger() ? &row.trigger().schedule() : nullptr,
                  &x.schedule(), row);
  *row.mutable_trigger() = x;
  put_definition(ctx.view, row);
}

void put(context ctx, const proto::Calendar& x) {
  auto row = changed_row(ctx, definition_kind::calendar, full_name(x));
  *row.mutable_calendar() = x;
  put_definition(ctx.view, row);
}

void set_origins(context ctx, const proto::DefinitionCommand& command) {
  for (auto& [name, event] : command.cluster_since_events())
    if (auto row = get_trigger(ctx.view, name)) {
      row->set_cluster_since_event(event);
      put_definition(ctx.view, *row);
    }
  if (command.origins().empty()
      || get_format(ctx.view) < lasting_changes_format)
    return;
  for (auto& x : command.origins()) {
    auto kind = x.kind() == proto::DefinitionOrigin::FLOW
                  ? definition_kind::flow
                : x.kind() == proto::DefinitionOrigin::TRIGGER
                  ? definition_kind::trigger
                  : definition_kind::calendar;
    auto row = x.name().size() <= max_flow_name_bytes
                 ? get_definition(ctx.view, kind, x.name())
                 : std::nullopt;
    if (row && row->owner() == ctx.effects.by.value_or("")) {
      row->set_file(x.file());
      put_definition(ctx.view, *row);
    }
  }
}

/// Pauses or resumes a trigger.
void set_paused(context ctx, const std::string& name, bool paused) {
  auto row = get_trigger(ctx.view, name);
  if (!row || row->paused() == paused)
    return;
  row->set_paused(paused);
  if (!paused)
    begin_anew(ctx, *row);
  put_definition(ctx.view, *row);
}

/// Records where the leader wants the due times of changed triggers to
/// continue.
void edit_schedules(context ctx, const proto::DefinitionCommand& command) {
  for (auto& x : command.schedule_edits())
    if (auto row = x.trigger().size() <= max_flow_name_bytes
                     ? get_trigger(ctx.view, x.trigger())
                     : std::nullopt) {
      row->set_since_ms(x.since_ms());
      *row->mutable_carried_s() = x.carried_s();
      row->set_edited_ms(command.edited_ms());
      put_definition(ctx.view, *row);
    }
}

/// Makes a trigger drop its backlog, and ignore all earlier events.
void discard_events(context ctx, const std::string& name) {
  auto row = get_trigger(ctx.view, name);
  if (!row)
    return;
  clear_backlog(ctx.view, name);
  row->set_since_event(get_node_list_head(ctx.view).last_event);
  row->set_discarded_event(row->since_event());
  put_definition(ctx.view, *row);
}

/// Returns whether the firing has ended somewhere, or another node starts it.
bool is_taken(const std::vector<proto::NodeFiring>& known,
              const proto::NodeFiring& x) {
  return std::any_of(known.begin(), known.end(), [&](auto& y) {
    return y.node() != x.node() || has_ended(y.state());
  });
}

bool is_told(context ctx, const proto::NodeFiring& x) {
  auto known = get_firings(ctx.view, x.trigger(), x.key());
  return std::any_of(known.begin(), known.end(),
                     [&](auto& y) { return y.node() == x.node() && y.told(); });
}

bool is_sane(const proto::NodeFiring& x) {
  return !x.trigger().empty() && !x.node().empty() && !x.key().empty()
         && fits_table(x) && x.run().size() <= max_note
         && x.note().size() <= max_note;
}

/// Writes what nodes report about the triggers that they start by themselves.
void put_all(context ctx, const proto::DefinitionCommand& command,
             proto::DefinitionOutcome& outcome) {
  for (auto i = 0; i < command.put_firings_size(); ++i) {
    auto x = command.put_firings(i);
    if (!is_sane(x))
      continue;
    if (x.state() == proto::LEASED
        && is_taken(get_firings(ctx.view, x.trigger(), x.key()), x)) {
      outcome.add_taken(static_cast<uint32_t>(i));
      continue;
    }
    x.set_changed_ms(ctx.date_ms);
    // A node may repeat its report.
    if (!x.told())
      x.set_told(is_told(ctx, x));
    put_firing(ctx.view, x);
  }
  for (auto& x : command.remove_firings())
    if (is_sane(x))
      erase_firing(ctx.view, x);
}

void change_backlogs(context ctx, const proto::DefinitionCommand& command) {
  constexpr size_t least_expired = 100;
  expire_started(ctx.view, ctx.now_ms,
                 least_expired + static_cast<size_t>(command.backlog_size()));
  for (auto& x : command.backlog())
    if (!x.trigger().empty() && x.trigger().size() <= max_flow_name_bytes
        && x.trigger().find('\0') == std::string::npos)
      change_backlog(ctx.view, x, ctx.now_ms);
}

/// Returns whether a command changes any definition.
bool changes_any(const proto::DefinitionCommand& x) {
  return x.put_size() + x.remove_size() + x.put_triggers_size()
           + x.remove_triggers_size() + x.put_calendars_size()
           + x.remove_calendars_size() + x.pause_size() + x.resume_size()
           + x.discard_size()
         > 0;
}

} // namespace

void suspend_trigger(context ctx, const proto::DefinitionRow& x) {
  const auto& name = x.has_trigger() ? x.trigger().name() : x.flow().name();
  set_paused(ctx, name, true);
  if (keeps_revocations(ctx))
    discard_events(ctx, name);
  if (get_format(ctx.view) >= events_format)
    raise_count(ctx.view, definition_count::version,
                get_count(ctx.view, definition_count::version) + 1);
}

void apply_definition(context ctx, const proto::DefinitionCommand& command,
                      proto::DefinitionOutcome& outcome) {
  reviewer review{ctx, command};
  if (auto& why = review.why_refused())
    return set_error(*outcome.mutable_error(), why->code, why->message);
  for (const auto& name : command.discard())
    discard_events(ctx, name);
  for (auto& x : command.put())
    put(ctx, x);
  for (auto& x : command.put_triggers())
    put(ctx, x);
  for (auto& x : command.put_calendars())
    put(ctx, x);
  for (auto& name : command.remove())
    erase_definition(ctx.view, definition_kind::flow, name);
  for (auto& name : command.remove_triggers())
    erase_definition(ctx.view, definition_kind::trigger, name);
  for (auto& name : command.remove_calendars())
    erase_definition(ctx.view, definition_kind::calendar, name);
  for (auto& name : command.pause())
    set_paused(ctx, name, true);
  for (auto& name : command.resume())
    set_paused(ctx, name, false);
  edit_schedules(ctx, command);
  set_origins(ctx, command);
  if (command.handled_ms() > 0)
    put_handled(ctx.view, std::min(command.handled_ms(), max_time_ms));
  if (get_format(ctx.view) < events_format)
    return;
  if (get_format(ctx.view) >= backlog_format)
    change_backlogs(ctx, command);
  change_last_runs(ctx, command);
  using count = definition_count;
  raise_count(ctx.view, count::handled_event, command.handled_event());
  if (command.followed_event() != 0)
    put_count(ctx.view, count::followed_event, command.followed_event());
  for (auto& x : command.events()) {
    proto::NoteOutcome ignored;
    apply_note(ctx, x, ignored);
  }
  auto version = get_count(ctx.view, count::version) + changes_any(command);
  raise_count(ctx.view, count::version, version);
  outcome.set_version(version);
  put_all(ctx, command, outcome);
}

} // namespace coppice::state_machine
