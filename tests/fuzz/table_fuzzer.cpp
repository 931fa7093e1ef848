// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/fill/item_fields.hpp"
#include "runtime/spec/item_list.hpp"
#include "runtime/spec/item_table.hpp"
#include "runtime/spec/split_spec.hpp"
#include "tests/fuzz/property.hpp"

#include <algorithm>

using namespace coppice;
using namespace coppice::fuzz;

namespace {

void check_table(const proto::Table& x) {
  auto split = parse_split(as_split_text(x));
  require(split && std::ranges::equal(split.value().items(), x.rows()),
          "a flow gets the same rows");
  require(check_items(split.value()).has_value(), "each row is a valid item");
  for (auto& row : x.rows())
    for (const item_fields fields{row}; auto& column : x.columns())
      require(fields.find("item." + column).has_value(),
              "each row has each column");
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  for (auto& wanted : {std::vector<std::string>{}, {"sample"}})
    if (auto table = read_table(as_text(data, size), wanted))
      check_table(table.value());
  return 0;
}
