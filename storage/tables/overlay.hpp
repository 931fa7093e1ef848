// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/key_codec.hpp"
#include "storage/tables/table.hpp"

#include <boost/intrusive/set.hpp>

#include <algorithm>
#include <array>
#include <cstddef>
#include <memory_resource>
#include <string_view>

namespace coppice {

/// In-memory layer over the tables, with changes that are not in LMDB yet.
///
/// Keys and values live in an arena and are never moved or overwritten: what
/// `find` returned stays valid as long as the overlay, whatever changes later.
/// The price is that old values take memory, which `bytes` counts, until the
/// whole overlay is dropped.
class overlay {
public:
  // -- member types -----------------------------------------------------------

  /// What the layer knows about a key.
  struct entry : boost::intrusive::set_base_hook<
                   boost::intrusive::link_mode<boost::intrusive::normal_link>> {
    std::string_view key;
    std::string_view value;
    /// The key has been erased, which hides any value in the layers below.
    bool erased = false;
    /// No layer below has a value, so erasing the key needs no tombstone.
    bool fresh = false;
  };

  /// Orders keys by their bytes, as LMDB does.
  struct key_order {
    bool operator()(std::string_view x, std::string_view y) const noexcept {
      // Most keys are a few numbers, too short for a call of memcmp to pay.
      auto common = std::min(x.size(), y.size());
      size_t i = 0;
      for (; i + sizeof(uint64_t) <= common; i += sizeof(uint64_t))
        if (auto a = read_big_endian<uint64_t>(x, i),
            b = read_big_endian<uint64_t>(y, i);
            a != b)
          return a < b;
      for (; i < common; ++i)
        if (x[i] != y[i])
          return static_cast<uint8_t>(x[i]) < static_cast<uint8_t>(y[i]);
      return x.size() < y.size();
    }
  };

  struct key_of_entry {
    using type = std::string_view;

    const type& operator()(const entry& x) const noexcept {
      return x.key;
    }
  };

  /// Unlike `std::map`, it inserts at a known position without comparing keys,
  /// and its destructor does not visit the entries.
  using map_type
    = boost::intrusive::set<entry, boost::intrusive::key_of_value<key_of_entry>,
                            boost::intrusive::compare<key_order>>;

  // -- constructors, destructors, and assignment operators --------------------

  overlay();

  overlay(const overlay&) = delete;

  overlay& operator=(const overlay&) = delete;

  // -- modifiers --------------------------------------------------------------

  /// Writes a row, replacing any existing one.
  void put(table where, std::string_view key, std::string_view value);

  /// Writes a row whose key has no value in the layers below.
  void insert_new(table where, std::string_view key, std::string_view value);

  void erase(table where, std::string_view key);

  // -- properties -------------------------------------------------------------

  /// Returns what this layer knows about *key*, or null if it knows nothing.
  const entry* find(table where, std::string_view key) const;

  /// Returns all entries of a table, ordered by key.
  const map_type& rows(table where) const noexcept {
    return maps_[to_index(where)];
  }

  /// Returns how often a table was changed.
  size_t changes(table where) const noexcept {
    return changes_[to_index(where)];
  }

  /// Returns the number of keys.
  size_t keys() const noexcept {
    return keys_;
  }

  /// Returns the memory taken by keys and values, in bytes, including old ones.
  size_t bytes() const noexcept {
    return bytes_;
  }

private:
  // -- modifiers --------------------------------------------------------------

  std::string_view store(std::string_view x);

  entry& at(table where, std::string_view key, bool fresh);

  // -- member variables -------------------------------------------------------

  std::pmr::monotonic_buffer_resource arena_;

  /// Their entries are in the arena.
  std::array<map_type, table_count> maps_;

  /// The row of each table that was changed last, or the one after it if that
  /// was erased. Most changes come in the order of their keys, so the next key
  /// is nearby.
  std::array<map_type::iterator, table_count> latest_;

  std::array<size_t, table_count> changes_{};

  size_t keys_ = 0;

  size_t bytes_ = 0;
};

} // namespace coppice
