// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/key_codec.hpp"
#include "runtime/task/task_id.hpp"
#include "runtime/text/message_text.hpp"
#include "storage/tables/table_view.hpp"

#include <google/protobuf/message_lite.h>

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

// Shared by the files that read and write typed rows. For them only.

namespace coppice::row_codec {

/// Reports the row *key* of *where* as damaged, as the failure of *view*.
void fail_row(const table_view& view, table where, std::string_view key);

/// Writes a message as a row.
void put_message(table_view& view, table where, std::string_view key,
                 const google::protobuf::MessageLite& x);

/// Decodes the row *key*, whose value is *encoded*.
template <class T>
std::optional<T> decode(const table_view& view, table where,
                        std::string_view key, std::string_view encoded) {
  std::optional<T> x{std::in_place};
  if (!parse_message(*x, encoded)) {
    fail_row(view, where, key);
    x.reset();
  }
  return x; // A second return statement would make this a move.
}

template <class T>
std::optional<T>
get_message(const table_view& view, table where, std::string_view key) {
  auto encoded = view.get(where, key);
  return encoded ? decode<T>(view, where, key, *encoded) : std::nullopt;
}

/// Reads a number from the beginning of the row *key*.
template <class T>
std::optional<T>
get_number(const table_view& view, table where, std::string_view key) {
  auto value = view.get(where, key);
  if (!value)
    return std::nullopt;
  if (value->size() >= sizeof(T))
    return read_big_endian<T>(*value, 0);
  fail_row(view, where, key);
  return std::nullopt;
}

template <class T>
std::string to_bytes(T x) {
  std::string out;
  append_big_endian(out, x);
  return out;
}

/// Returns the key of a task's row, followed by the numbers *xs*.
template <class... Ts>
auto task_key(const task_id& id, Ts... xs) noexcept {
  return big_endian_key(id.product, id.binding, id.sequence, xs...);
}

inline std::string to_bytes(const task_id& x) {
  std::string out;
  out.reserve(task_key_size);
  append_key(out, x);
  return out;
}

/// Returns the first key after all that begin with *prefix*, or an empty one if
/// there is none.
std::string behind(std::string prefix);

/// Calls *fun* for the rows whose keys begin with *prefix*, in order, until it
/// returns false. *fun* must not change the table.
template <class F>
void for_each_row(const table_view& view, table where, std::string_view prefix,
                  F fun) {
  table_cursor cursor{view, where};
  for (auto row = cursor.seek_within(prefix, prefix); row;
       row = cursor.next_within(prefix))
    if (!fun(row->first, row->second))
      return;
}

/// Returns all rows of a table, ordered by key, up to the first damaged one.
template <class T>
std::vector<T> get_rows(const table_view& view, table from) {
  std::vector<T> out;
  for_each_row(view, from, {},
               [&](std::string_view key, std::string_view value) {
                 auto x = decode<T>(view, from, key, value);
                 if (x)
                   out.push_back(std::move(*x));
                 return x.has_value();
               });
  return out;
}

} // namespace coppice::row_codec
