// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/regeneration_tables.hpp"

#include "storage/rows/codec.hpp"

namespace coppice {

using namespace row_codec;

std::optional<proto::RegenerationRow> get_regeneration(const table_view& view,
                                                       uint64_t number) {
  return get_message<proto::RegenerationRow>(view, table::regeneration,
                                             to_bytes(number));
}

std::vector<proto::RegenerationRow> get_regenerations(const table_view& view) {
  return get_rows<proto::RegenerationRow>(view, table::regeneration);
}

void put_regeneration(table_view& view, const proto::RegenerationRow& x) {
  put_message(view, table::regeneration, to_bytes(x.number()), x);
}

void append_regeneration(table_view& view, proto::RegenerationRow x,
                         uint64_t most) {
  constexpr std::string_view key = "regenerations";
  x.set_number(get_number<uint64_t>(view, table::meta, key).value_or(0) + 1);
  view.put(table::meta, key, to_bytes(x.number()));
  put_regeneration(view, x);
  if (x.number() > most)
    erase_regeneration(view, x.number() - most);
}

void erase_regeneration(table_view& view, uint64_t number) {
  view.erase(table::regeneration, to_bytes(number));
}

} // namespace coppice
