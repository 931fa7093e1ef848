// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The events of the cluster group.

#include "runtime/event/event_data.hpp"
#include "runtime/request/user_action.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/cluster_identity.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/rows/event_key_rows.hpp"
#include "storage/rows/node_list_rows.hpp"
#include "storage/state_machine/commands.hpp"

#include <algorithm>
#include <utility>

namespace coppice::state_machine {

namespace {

constexpr size_t max_note_bytes = size_t{1} << 10;

/// Number of events that are kept.
constexpr uint64_t max_events = 10'000;

/// Maximum number of old rows erased per new event. It is above one so that a
/// surplus shrinks.
constexpr int erased_per_event = 2;

uint64_t oldest_event(const table_view& view) {
  uint64_t out = 0;
  for_each_event(view, 0, [&](auto& first) {
    out = first.number();
    return false;
  });
  return out;
}

/// Counts a new event, and erases old ones that triggers have dealt with.
void trim_events(table_view& view) {
  auto count = get_count(view, definition_count::events) + 1;
  auto handled = get_count(view, definition_count::handled_event);
  for (auto i = 0; i < erased_per_event && count > max_events; ++i) {
    auto oldest = oldest_event(view);
    if (oldest > handled)
      break;
    erase_event(view, oldest);
    --count;
  }
  put_count(view, definition_count::events, count);
}

/// Stores the idempotency key of an event. The key is kept as long as the
/// event, and at least for `dedupe_ms`.
void keep_event_key(context ctx, const proto::NoteCommand& x, uint64_t event) {
  event_key_age limit{oldest_event(ctx.view), ctx.now_ms - x.dedupe_ms()};
  for (auto i = 0; i < erased_per_event; ++i)
    expire_event_key(ctx.view, limit);
  put_event_key(ctx.view, x.key(), {event, ctx.now_ms});
}

/// Adds the tasks of *x* to a recent action with the same key, if there is one.
/// @returns The number of that action, or 0.
uint64_t extend_action(table_view& view, const proto::NoteCommand& x) {
  constexpr uint64_t searched_events = 100;
  auto last = get_node_list_head(view).last_event;
  proto::Event known;
  for_each_action(view, last - std::min(last, searched_events), [&](auto& y) {
    if (y.key() == x.key() && y.by() == x.by())
      known = y;
    return known.number() == 0;
  });
  if (known.number() == 0)
    return 0;
  add_to_action(known, x);
  put_event(view, known);
  return known.number();
}

/// Actions are counted separately, so that they push no other event out.
uint64_t write_action(context ctx, const proto::NoteCommand& x) {
  if (auto known = x.key().empty() ? 0 : extend_action(ctx.view, x))
    return known;
  auto head = get_node_list_head(ctx.view);
  proto::Event event;
  event.set_number(++head.last_event);
  event.set_at_ms(ctx.date_ms);
  event.set_kind(proto::Event::ACTION);
  event.set_text(x.text());
  event.set_key(x.key());
  event.set_by(x.by());
  event.set_task(x.task());
  event.set_more(x.more());
  *event.mutable_products() = x.products();
  put_event(ctx.view, event);
  put_node_list_head(ctx.view, head);
  auto count = get_count(ctx.view, definition_count::actions);
  if (count < max_events) {
    put_count(ctx.view, definition_count::actions, count + 1);
    return event.number();
  }
  uint64_t oldest = 0;
  for_each_action(ctx.view, 0, [&](auto& first) {
    oldest = first.number();
    return false;
  });
  erase_action(ctx.view, oldest);
  return event.number();
}

} // namespace

uint64_t write_event(context ctx, proto::Event event) {
  auto head = get_node_list_head(ctx.view);
  event.set_number(++head.last_event);
  if (event.at_ms() == 0)
    event.set_at_ms(ctx.date_ms);
  put_event(ctx.view, event);
  put_node_list_head(ctx.view, head);
  if (get_format(ctx.view) >= backlog_format)
    trim_events(ctx.view);
  else if (auto oldest = oldest_event(ctx.view);
           oldest + max_events <= head.last_event)
    erase_event(ctx.view, oldest);
  return head.last_event;
}

void index_events(table_view& view) {
  auto now_ms = get_time(view).state_ms;
  uint64_t count = 0;
  for_each_event(view, 0, [&](auto& x) {
    ++count;
    if (!x.key().empty() && !find_event_key(view, x.key()))
      put_event_key(view, x.key(), {x.number(), now_ms});
    return true;
  });
  raise_count(view, definition_count::events, count);
}

void apply_note(context ctx, const proto::NoteCommand& command,
                proto::NoteOutcome& outcome) {
  if (command.cluster_id() != 0
      && get_format(ctx.view) >= lasting_changes_format)
    return put_cluster_id(ctx.view, command.cluster_id());
  auto counts_managers = command.managers_size() > 0;
  if ((command.text().empty() && !counts_managers)
      || command.text().size() > max_note_bytes)
    return set_error(*outcome.mutable_error(), ec::invalid_argument,
                     "the text of an event must have 1 to "
                       + std::to_string(max_note_bytes) + " bytes");
  if (command.name().size() > max_note_bytes
      || command.key().size() > max_note_bytes
      || command.by().size() > max_note_bytes
      || command.data().size() > max_event_data)
    return set_error(*outcome.mutable_error(), ec::invalid_argument,
                     "the event violates a limit on name, key or data");
  if (command.is_action())
    return outcome.set_number(write_action(ctx, command));
  if (counts_managers)
    put_present_managers(
      ctx.view, {command.managers().begin(), command.managers().end()});
  if (command.text().empty())
    return;
  auto has_key = command.dedupe_ms() > 0 && !command.key().empty()
                 && get_format(ctx.view) >= backlog_format;
  if (has_key)
    if (auto known = find_event_key(ctx.view, command.key()))
      return outcome.set_number(*known);
  proto::Event event;
  event.set_kind(proto::Event::NOTE);
  event.set_text(command.text());
  event.set_name(command.name());
  event.set_data(command.data());
  event.set_key(command.key());
  event.set_by(command.by());
  if (keeps_people(ctx)) {
    *event.mutable_products() = command.products();
    event.set_is_by_admin(command.is_by_admin());
  }
  event.set_at_ms(std::clamp<int64_t>(command.at_ms(), 0, max_time_ms));
  outcome.set_number(write_event(ctx, std::move(event)));
  if (has_key)
    keep_event_key(ctx, command, outcome.number());
}

} // namespace coppice::state_machine
