// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/event_key_rows.hpp"

#include "runtime/invariant.hpp"
#include "runtime/sha256.hpp"
#include "storage/rows/codec.hpp"

#include <string>

namespace coppice {

using namespace row_codec;

namespace {

/// Returns the row key for an event key. A key that is too long for LMDB is
/// truncated, and its hash is appended.
std::string stored_event_key(std::string_view key) {
  constexpr size_t max_plain_key_bytes = 400;
  if (key.size() <= max_plain_key_bytes)
    return std::string{key};
  sha256 hash;
  hash.update(key);
  return std::string{key.substr(0, max_plain_key_bytes)} + hash.finish();
}

} // namespace

std::optional<uint64_t> find_event_key(const table_view& view,
                                       std::string_view key) {
  if (key.empty())
    return std::nullopt;
  return get_number<uint64_t>(view, table::event_key, stored_event_key(key));
}

void put_event_key(table_view& view, std::string_view key, event_key_age age) {
  COPPICE_AUDIT(!find_event_key(view, key));
  auto stored = stored_event_key(key);
  view.put(table::event_key, stored, to_bytes(age.event));
  view.put(table::event_key_age, to_bytes(age.event),
           to_bytes(static_cast<uint64_t>(age.time_ms)) + stored);
}

void expire_event_key(table_view& view, event_key_age limit) {
  auto oldest = view.lower_bound(table::event_key_age, {});
  if (!oldest || oldest->first >= to_bytes(limit.event))
    return;
  auto [number, value] = *oldest;
  if (value.size() <= sizeof(uint64_t))
    return fail_row(view, table::event_key_age, number);
  if (static_cast<int64_t>(read_big_endian<uint64_t>(value, 0))
      >= limit.time_ms)
    return;
  view.erase(table::event_key, value.substr(sizeof(uint64_t)));
  view.erase(table::event_key_age, number);
}

} // namespace coppice
