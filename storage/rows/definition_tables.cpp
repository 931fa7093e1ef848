// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/definition_tables.hpp"

#include "runtime/text/message_text.hpp"
#include "storage/rows/codec.hpp"

#include <string>

namespace coppice {

using namespace row_codec;

namespace {

constexpr std::string_view handled_key = "triggers";

std::string key_of(definition_kind what, std::string_view name) {
  return static_cast<char>(what) + std::string{name};
}

constexpr std::string_view key_of(definition_count x) {
  switch (x) {
    case definition_count::version:
      return "definitions";
    case definition_count::handled_event:
      return "handled_event";
    case definition_count::followed_event:
      return "followed_event";
    case definition_count::events:
      return "events";
    case definition_count::backlog_bytes:
      return "backlog_bytes";
    case definition_count::actions:
      return "actions";
  }
  return "";
}

/// Returns the key prefix for the rows of a trigger at a node. None of the
/// parts contains a zero byte.
std::string firings_of(std::string_view trigger, std::string_view node) {
  return std::string{trigger} + '\0' + std::string{node} + '\0';
}

/// Returns what distinguishes a row of a trigger at a node from the others: the
/// run's key without the name of the trigger, with which it begins.
std::string_view rest_of(std::string_view key, std::string_view trigger) {
  auto prefix = "@" + std::string{trigger} + "/";
  return key.starts_with(prefix) ? key.substr(prefix.size()) : key;
}

std::string key_of(const proto::NodeFiring& x) {
  return firings_of(x.trigger(), x.node())
         + std::string{rest_of(x.key(), x.trigger())};
}

template <class Row>
bool is_good(const std::optional<Row>& row, std::vector<Row>& out) {
  if (row)
    out.push_back(*row);
  return row.has_value();
}

} // namespace

std::string definition_key(const proto::DefinitionRow& x) {
  if (x.has_trigger())
    return key_of(definition_kind::trigger, x.trigger().name());
  if (x.has_calendar())
    return key_of(definition_kind::calendar, full_name(x.calendar()));
  return key_of(definition_kind::flow, x.flow().name());
}

std::optional<proto::DefinitionRow> get_definition(const table_view& view,
                                                   definition_kind what,
                                                   std::string_view name) {
  return get_message<proto::DefinitionRow>(view, table::definition,
                                           key_of(what, name));
}

void for_each_definition(
  const table_view& view, definition_kind what, std::string_view after,
  const std::function<bool(const proto::DefinitionRow&)>& fun) {
  for_each_definition_behind(view, key_of(what, after), [&](auto& x) {
    return definition_key(x).front() == static_cast<char>(what) && fun(x);
  });
}

void for_each_definition_behind(
  const table_view& view, std::string_view key,
  const std::function<bool(const proto::DefinitionRow&)>& fun) {
  table_cursor cursor{view, table::definition};
  auto row = cursor.seek(key);
  if (row && row->first == key)
    row = cursor.next();
  for (; row; row = cursor.next()) {
    auto x = decode<proto::DefinitionRow>(view, table::definition, row->first,
                                          row->second);
    if (!x || !fun(*x))
      return;
  }
}

void put_definition(table_view& view, const proto::DefinitionRow& x) {
  // A definition has maps, and all replicas must store the same bytes.
  view.put(table::definition, definition_key(x), canonical_bytes(x));
}

bool has_definition(const table_view& view, definition_kind what,
                    std::string_view name) {
  return view.get(table::definition, key_of(what, name)).has_value();
}

void erase_definition(table_view& view, definition_kind what,
                      std::string_view name) {
  view.erase(table::definition, key_of(what, name));
}

// -- triggers -----------------------------------------------------------------

std::optional<proto::DefinitionRow> get_trigger(const table_view& view,
                                                std::string_view name) {
  if (auto own = get_definition(view, definition_kind::trigger, name))
    return own;
  auto flow = get_definition(view, definition_kind::flow, name);
  return flow && flow->flow().has_trigger() ? flow : std::nullopt;
}

int64_t get_handled(const table_view& view) {
  return static_cast<int64_t>(
    get_number<uint64_t>(view, table::meta, handled_key).value_or(0));
}

void put_handled(table_view& view, int64_t date_ms) {
  view.put(table::meta, handled_key, to_bytes(static_cast<uint64_t>(date_ms)));
}

// -- counters -----------------------------------------------------------------

uint64_t get_count(const table_view& view, definition_count what) {
  return get_number<uint64_t>(view, table::meta, key_of(what)).value_or(0);
}

void put_count(table_view& view, definition_count what, uint64_t x) {
  view.put(table::meta, key_of(what), to_bytes(x));
}

void raise_count(table_view& view, definition_count what, uint64_t to) {
  if (to > get_count(view, what))
    put_count(view, what, to);
}

// -- triggers that nodes start by themselves ----------------------------------

std::vector<proto::NodeFiring> get_firings(const table_view& view,
                                           std::string_view trigger) {
  std::vector<proto::NodeFiring> out;
  auto prefix = trigger.empty() ? "" : std::string{trigger} + '\0';
  for_each_row(view, table::firing, prefix, [&](auto key, auto value) {
    return is_good(decode<proto::NodeFiring>(view, table::firing, key, value),
                   out);
  });
  return out;
}

std::vector<proto::NodeFiring> get_firings(const table_view& view,
                                           std::string_view trigger,
                                           std::string_view key) {
  std::vector<proto::NodeFiring> out;
  auto prefix = std::string{trigger} + '\0';
  table_cursor cursor{view, table::firing};
  auto row = cursor.seek(prefix);
  while (row && row->first.starts_with(prefix)) {
    auto node = row->first.substr(prefix.size());
    auto own = firings_of(trigger, node.substr(0, node.find('\0')));
    auto wanted = own + std::string{rest_of(key, trigger)};
    row = cursor.seek(wanted);
    if (row && row->first == wanted
        && !is_good(decode<proto::NodeFiring>(view, table::firing, row->first,
                                              row->second),
                    out))
      return out;
    row = cursor.seek(behind(own));
  }
  return out;
}

bool fits_table(const proto::NodeFiring& x) {
  constexpr size_t longest = 511;
  return key_of(x).size() <= longest;
}

void put_firing(table_view& view, const proto::NodeFiring& x) {
  auto own = firings_of(x.trigger(), x.node());
  put_message(view, table::firing, key_of(x), x);
  size_t count = 0;
  std::string oldest;
  for_each_row(view, table::firing, own, [&](auto key, auto) {
    if (count++ == 0)
      oldest = key;
    return true;
  });
  if (count > max_firings)
    view.erase(table::firing, oldest);
}

void erase_firing(table_view& view, const proto::NodeFiring& x) {
  view.erase(table::firing, key_of(x));
}

} // namespace coppice
