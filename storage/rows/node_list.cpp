// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "proto/command.pb.h"
#include "runtime/health/node_message.hpp"
#include "storage/rows/codec.hpp"
#include "storage/rows/node_list_rows.hpp"

#include <algorithm>

namespace coppice {

using namespace row_codec;

namespace {

constexpr auto head_key = std::string_view{"node_list"};

constexpr auto managers_key = std::string_view{"managers"};

} // namespace

node_list_head get_node_list_head(const table_view& view) {
  auto row = get_message<proto::NodeListHead>(view, table::meta, head_key);
  if (!row)
    return {};
  return {from_message(row->version()), from_message(row->forgotten()),
          row->last_event()};
}

void put_node_list_head(table_view& view, const node_list_head& x) {
  proto::NodeListHead row;
  *row.mutable_version() = to_message(x.version);
  if (x.forgotten != list_version{})
    *row.mutable_forgotten() = to_message(x.forgotten);
  row.set_last_event(x.last_event);
  put_message(view, table::meta, head_key, row);
}

std::optional<node_entry> get_list_row(const table_view& view,
                                       std::string_view node) {
  auto row = get_message<proto::NodeListRow>(view, table::node_list, node);
  return row ? std::optional{from_message(*row)} : std::nullopt;
}

std::vector<node_entry> get_list_rows(const table_view& view) {
  std::vector<node_entry> out;
  for (auto& row : get_rows<proto::NodeListRow>(view, table::node_list))
    out.push_back(from_message(row));
  return out;
}

void put_list_row(table_view& view, const node_entry& x) {
  put_message(view, table::node_list, x.start.node, to_message(x));
}

void erase_list_row(table_view& view, std::string_view node) {
  view.erase(table::node_list, node);
}

// -- events -------------------------------------------------------------------

void put_event(table_view& view, const proto::Event& x) {
  put_message(view,
              x.kind() == proto::Event::ACTION ? table::action : table::event,
              to_bytes(x.number()), x);
}

void erase_action(table_view& view, uint64_t number) {
  view.erase(table::action, to_bytes(number));
}

void erase_event(table_view& view, uint64_t number) {
  view.erase(table::event, to_bytes(number));
}

std::vector<proto::Event> get_events(const table_view& view, uint64_t after,
                                     uint32_t limit) {
  return find_events(view, {.after = after, .limit = limit},
                     [](auto&) { return true; });
}

std::vector<proto::Event>
find_events(const table_view& view, const event_range& range,
            const std::function<bool(const proto::Event&)>& is_wanted) {
  std::vector<proto::Event> out;
  auto last = get_node_list_head(view).last_event;
  if (range.before != 0)
    last = std::min(last, range.before - 1);
  // A cursor moves only forward, so read ever longer spans from the end.
  for (uint64_t span = range.limit;
       last > range.after && out.size() < range.limit; span *= 2) {
    auto first = last - std::min(span, last - range.after);
    auto add = [&](auto& x) {
      if (x.number() <= last && is_wanted(x))
        out.push_back(x);
      return x.number() < last;
    };
    for_each_event(view, first, add);
    if (range.with_actions)
      for_each_action(view, first, add);
    last = first;
  }
  std::ranges::sort(out, {}, &proto::Event::number);
  if (out.size() > range.limit)
    out.erase(out.begin(), out.end() - range.limit);
  return out;
}

namespace {

void for_each_event_in(const table_view& view, table where, uint64_t after,
                       const std::function<bool(const proto::Event&)>& fun) {
  table_cursor cursor{view, where};
  for (auto row = cursor.seek(to_bytes(after + 1)); row; row = cursor.next()) {
    auto x = decode<proto::Event>(view, where, row->first, row->second);
    if (!x || !fun(*x))
      return;
  }
}

} // namespace

void for_each_event(const table_view& view, uint64_t after,
                    const std::function<bool(const proto::Event&)>& fun) {
  for_each_event_in(view, table::event, after, fun);
}

void for_each_action(const table_view& view, uint64_t after,
                     const std::function<bool(const proto::Event&)>& fun) {
  for_each_event_in(view, table::action, after, fun);
}

std::vector<std::string> get_present_managers(const table_view& view) {
  auto row = get_message<proto::NoteCommand>(view, table::meta, managers_key)
               .value_or(proto::NoteCommand{});
  return {row.managers().begin(), row.managers().end()};
}

void put_present_managers(table_view& view,
                          const std::vector<std::string>& xs) {
  proto::NoteCommand row;
  for (auto& x : xs)
    row.add_managers(x);
  put_message(view, table::meta, managers_key, row);
}

} // namespace coppice
