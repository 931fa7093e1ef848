// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/task_index.hpp"

#include "runtime/key_codec.hpp"
#include "runtime/stable_hash.hpp"
#include "storage/rows/codec.hpp"

#include <string>

namespace coppice {

using namespace row_codec;

namespace {

/// The first byte of a term tells what it is about.
index_term make_term(char kind, uint64_t value) {
  return index_term{uint64_t{static_cast<uint8_t>(kind)} << 56
                    | (value & ~uint64_t{0} >> 8)};
}

std::string index_prefix(index_term term) {
  std::string out;
  append_big_endian(out, static_cast<uint64_t>(term));
  return out;
}

std::string index_key(index_term term, const task_id& id) {
  auto out = index_prefix(term);
  append_key(out, block_of(id));
  return out;
}

} // namespace

index_term state_term(proto::TaskState x) {
  return make_term(
    's', static_cast<uint64_t>(x == proto::RUNNING ? proto::LEASED : x));
}

index_term owner_term(std::string_view owner) {
  return make_term(
    'o', stable_hash(owner.substr(0, owner.size() - owner.ends_with('?'))));
}

index_term name_term(std::string_view name) {
  return make_term('n', stable_hash(name));
}

void update_index(table_view& view, const index_changes& xs) {
  for (auto& [where, change] : xs) {
    if (change == 0)
      continue;
    auto key = index_key(where.first, where.second);
    auto count
      = int64_t{get_number<uint32_t>(view, table::task_index, key).value_or(0)}
        + change;
    if (count > 0)
      view.put(table::task_index, key, to_bytes(static_cast<uint32_t>(count)));
    else
      view.erase(table::task_index, key);
  }
}

std::optional<task_id> first_block(const table_view& view, index_term term,
                                   const task_id& id) {
  auto key = index_key(term, id);
  table_cursor cursor{view, table::task_index};
  auto row = cursor.seek(key);
  // All but the sequence number must be equal.
  if (!row || row->first.size() != key.size()
      || !row->first.starts_with(
        std::string_view{key}.substr(0, key.size() - sizeof(id.sequence))))
    return std::nullopt;
  return task_id_from_key(row->first.substr(sizeof(term)));
}

uint64_t count_indexed(const table_view& view, index_term term,
                       uint32_t product) {
  uint64_t out = 0;
  auto prefix = index_prefix(term);
  if (product != 0)
    append_big_endian(prefix, product);
  for_each_row(view, table::task_index, prefix, [&](auto, auto value) {
    out += value.size() == sizeof(uint32_t)
             ? read_big_endian<uint32_t>(value, 0)
             : 0;
    return true;
  });
  return out;
}

} // namespace coppice
