// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/backlog_rows.hpp"

#include "runtime/event/event_data.hpp"
#include "storage/rows/codec.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/rows/node_list_rows.hpp"

#include <algorithm>
#include <limits>

namespace coppice {

using namespace row_codec;

namespace {

void put_backlog_size(table_view& view, const std::string& trigger,
                      uint64_t size) {
  if (size == 0)
    view.erase(table::backlog_size, trigger);
  else
    view.put(table::backlog_size, trigger, to_bytes(size));
}

/// Returns the encoded event number at the end of a backlog entry's key.
std::string event_in(std::string_view key) {
  return std::string{
    key.substr(key.size() - std::min(key.size(), sizeof(uint64_t)))};
}

/// Adds an entry, and stores a copy of its event unless another entry already
/// refers to the event.
/// @param where `backlog` or `backlog_started`.
/// @returns False if the entry exists, or the event does not.
bool add_entry(table_view& view, table where, std::string_view key) {
  auto number = event_in(key);
  auto uses = get_number<uint64_t>(view, table::backlog_event, number + '#');
  auto event = view.get(table::event, number);
  if (view.get(where, key) || (!uses && !event))
    return false;
  auto bytes = get_count(view, definition_count::backlog_bytes) + key.size();
  if (!uses) {
    view.put(table::backlog_event, number, *event);
    bytes += event->size();
  }
  view.put(where, key, "");
  view.put(table::backlog_event, number + '#', to_bytes(uses.value_or(0) + 1));
  put_count(view, definition_count::backlog_bytes, bytes);
  return true;
}

/// Erases an entry, and the copy of its event if no other entry refers to it.
void erase_entry(table_view& view, table where, std::string_view key) {
  auto number = event_in(key);
  auto uses = get_number<uint64_t>(view, table::backlog_event, number + '#');
  auto event = view.get(table::backlog_event, number);
  if (!uses || !event)
    return fail_row(view, where, key);
  auto bytes = get_count(view, definition_count::backlog_bytes) - key.size();
  if (*uses > 1) {
    view.put(table::backlog_event, number + '#', to_bytes(*uses - 1));
  } else {
    bytes -= event->size();
    view.erase(table::backlog_event, number);
    view.erase(table::backlog_event, number + '#');
  }
  view.erase(where, key);
  put_count(view, definition_count::backlog_bytes, bytes);
}

void enter_backlog(table_view& view, std::string_view key) {
  std::string trigger{key.substr(0, key.find('\0'))};
  if (add_entry(view, table::backlog, key))
    put_backlog_size(view, trigger, get_backlog_size(view, trigger) + 1);
}

std::string key_of_start_time(int64_t time_ms) {
  return to_bytes(static_cast<uint64_t>(std::max<int64_t>(time_ms, 0)));
}

} // namespace

void change_backlog(table_view& view, const proto::BacklogChange& x,
                    int64_t now_ms) {
  auto key = x.trigger() + '\0' + to_bytes(x.event());
  if (x.step() == proto::BacklogChange::WAITS)
    return enter_backlog(view, key);
  if (!view.get(table::backlog, key))
    return;
  if (x.step() == proto::BacklogChange::STARTED)
    add_entry(view, table::backlog_started, key_of_start_time(now_ms) + key);
  erase_entry(view, table::backlog, key);
  put_backlog_size(view, x.trigger(), get_backlog_size(view, x.trigger()) - 1);
}

void clear_backlog(table_view& view, const std::string& trigger) {
  std::vector<std::string> keys;
  for_each_row(view, table::backlog, trigger + '\0', [&](auto key, auto) {
    keys.emplace_back(key);
    return true;
  });
  for (auto& key : keys)
    erase_entry(view, table::backlog, key);
  put_backlog_size(view, trigger, 0);
}

void expire_started(table_view& view, int64_t now_ms, size_t max_events) {
  auto limit = key_of_start_time(now_ms - longest_backup_ms);
  std::vector<std::string> old;
  for_each_row(view, table::backlog_started, {}, [&](auto key, auto) {
    if (key >= limit)
      return false;
    old.emplace_back(key);
    return old.size() < max_events;
  });
  for (auto& key : old)
    erase_entry(view, table::backlog_started, key);
}

void rewind_backlogs(table_view& view, int64_t now_ms) {
  expire_started(view, now_ms, std::numeric_limits<size_t>::max());
  for_each_row(view, table::backlog_started, {}, [&](auto key, auto) {
    if (key.size() > sizeof(uint64_t))
      enter_backlog(view, key.substr(sizeof(uint64_t)));
    else
      fail_row(view, table::backlog_started, key);
    return true;
  });
}

uint64_t get_backlog_size(const table_view& view, const std::string& trigger) {
  return get_number<uint64_t>(view, table::backlog_size, trigger).value_or(0);
}

std::vector<std::string> get_backlogged(const table_view& view) {
  std::vector<std::string> out;
  for_each_row(view, table::backlog_size, {}, [&](auto trigger, auto) {
    out.emplace_back(trigger);
    return true;
  });
  return out;
}

void for_each_in_backlog(const table_view& view, const std::string& trigger,
                         const std::function<bool(const proto::Event&)>& fun) {
  for_each_row(view, table::backlog, trigger + '\0', [&](auto key, auto) {
    auto event
      = get_message<proto::Event>(view, table::backlog_event, event_in(key));
    if (!event)
      fail_row(view, table::backlog, key);
    return event && fun(*event);
  });
}

bool has_event_after(const table_view& view, uint64_t after,
                     const std::set<std::string>& names) {
  auto is_found = false;
  if (!names.empty())
    for_each_event(view, after, [&](auto& x) {
      is_found = names.contains(event_name(x));
      return !is_found;
    });
  return is_found;
}

} // namespace coppice
