// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/tables/overlay.hpp"

#include <cstring>
#include <iterator>
#include <new>
#include <utility>

namespace coppice {

namespace {

constexpr size_t first_block_bytes = size_t{16} << 10;

template <size_t... Is>
auto& make_maps(std::pmr::memory_resource* arena, std::index_sequence<Is...>) {
  using maps = std::array<overlay::map_type, sizeof...(Is)>;
  auto* where = arena->allocate(sizeof(maps), alignof(maps));
  return *new (where) maps{((void)Is, overlay::map_type{arena})...};
}

/// Returns the first row whose key is not less than *key*. That is cheap if it
/// is *near*, next to it, or at either end.
template <class Map, class Iterator>
Iterator lower_bound(Map& rows, Iterator near, std::string_view key) {
  overlay::key_order less;
  if (near != rows.end() && less(near->first, key)) {
    // A step beyond the last row would climb the whole tree.
    if (less(std::prev(rows.end())->first, key))
      return rows.end();
    if (!less((++near)->first, key))
      return near;
  } else if (near == rows.begin() || less(std::prev(near)->first, key)) {
    return near;
  } else if (!less(rows.begin()->first, key)) {
    return rows.begin();
  }
  return rows.lower_bound(key);
}

} // namespace

overlay::overlay()
  : arena_(first_block_bytes),
    maps_(make_maps(&arena_, std::make_index_sequence<table_count>())) {
  for (size_t i = 0; i < table_count; ++i)
    latest_[i] = maps_[i].end();
}

// -- modifiers ----------------------------------------------------------------

void overlay::put(table where, std::string_view key, std::string_view value) {
  auto& x = at(where, key, false);
  x.value = store(value);
  x.erased = false;
}

void overlay::insert_new(table where, std::string_view key,
                         std::string_view value) {
  // An existing tombstone hides a row below, so its entry is not fresh.
  auto& x = at(where, key, true);
  x.value = store(value);
  x.erased = false;
}

void overlay::erase(table where, std::string_view key) {
  auto& x = at(where, key, false);
  if (x.fresh) {
    auto& latest = latest_[to_index(where)];
    latest = maps_[to_index(where)].erase(latest);
    --keys_;
    return;
  }
  x.value = {};
  x.erased = true;
}

std::string_view overlay::store(std::string_view x) {
  bytes_ += x.size();
  if (x.empty())
    return {};
  auto* copy = static_cast<char*>(arena_.allocate(x.size(), 1));
  std::memcpy(copy, x.data(), x.size());
  return {copy, x.size()};
}

overlay::entry& overlay::at(table where, std::string_view key, bool fresh) {
  ++changes_[to_index(where)];
  auto& map = maps_[to_index(where)];
  auto& i = latest_[to_index(where)];
  i = lower_bound(map, i, key);
  if (i == map.end() || i->first != key) {
    i = map.emplace_hint(i, store(key), entry{{}, false, fresh});
    ++keys_;
  }
  return i->second;
}

// -- properties ---------------------------------------------------------------

const overlay::entry* overlay::find(table where, std::string_view key) const {
  auto& map = rows(where);
  overlay::map_type::const_iterator latest = latest_[to_index(where)];
  auto i = lower_bound(map, latest, key);
  return i == map.end() || i->first != key ? nullptr : &i->second;
}

} // namespace coppice
