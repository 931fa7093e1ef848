// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/codec.hpp"

#include "runtime/key_codec.hpp"
#include "runtime/text/strings.hpp"

#include <array>

namespace coppice::row_codec {

void fail_row(const table_view& view, table where, std::string_view key) {
  view.fail({ec::corrupt_store, "the row " + to_hex(key) + " of the table '"
                                  + to_string(where) + "' is damaged"});
}

void put_message(table_view& view, table where, std::string_view key,
                 const google::protobuf::MessageLite& x) {
  // Most rows are small and written often: avoid the heap.
  std::array<char, 512> small;
  auto size = x.ByteSizeLong();
  if (size <= small.size()) {
    x.SerializeWithCachedSizesToArray(reinterpret_cast<uint8_t*>(small.data()));
    view.put(where, key, {small.data(), size});
  } else {
    view.put(where, key, x.SerializeAsString());
  }
}

std::string behind(std::string prefix) {
  while (!prefix.empty() && prefix.back() == '\xFF')
    prefix.pop_back();
  if (!prefix.empty())
    ++prefix.back();
  return prefix;
}

} // namespace coppice::row_codec
