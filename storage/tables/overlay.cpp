// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/tables/overlay.hpp"

#include <cstring>
#include <iterator>
#include <new>

namespace coppice {

namespace {

constexpr size_t first_block_bytes = size_t{16} << 10;

/// Returns whether *key* is greater than all keys of *rows*.
bool is_beyond_last(const overlay::map_type& rows, std::string_view key) {
  // The tree's header points to the last row, but `rbegin` searches for it.
  using nodes = overlay::map_type::node_traits;
  auto* last = nodes::get_right(rows.end().pointed_node());
  return rows.empty()
         || overlay::key_order{}(
           overlay::map_type::value_traits::to_value_ptr(last)->key, key);
}

/// Returns the first row whose key is not less than *key*. That is cheap if it
/// is *near*, next to it, or at either end.
template <class Map, class Iterator>
Iterator lower_bound(Map& rows, Iterator near, std::string_view key) {
  overlay::key_order less;
  if (is_beyond_last(rows, key))
    return rows.end();
  if (near != rows.end()) {
    if (less(near->key, key)) {
      if (!less((++near)->key, key))
        return near;
    } else if (near == rows.begin() || less(std::prev(near)->key, key)) {
      return near;
    }
  }
  return less(rows.begin()->key, key) ? rows.lower_bound(key) : rows.begin();
}

} // namespace

overlay::overlay() : arena_(first_block_bytes) {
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
  if (i == map.end() || i->key != key) {
    auto* added = new (arena_.allocate(sizeof(entry), alignof(entry))) entry;
    added->key = store(key);
    added->fresh = fresh;
    if (i == map.end())
      map.push_back(*added);
    else
      map.insert_before(i, *added);
    i = map.iterator_to(*added);
    ++keys_;
  }
  return *i;
}

// -- properties ---------------------------------------------------------------

const overlay::entry* overlay::find(table where, std::string_view key) const {
  auto& map = rows(where);
  overlay::map_type::const_iterator latest = latest_[to_index(where)];
  auto i = lower_bound(map, latest, key);
  return i == map.end() || i->key != key ? nullptr : &*i;
}

} // namespace coppice
