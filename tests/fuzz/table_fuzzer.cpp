// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/fill/item_fields.hpp"
#include "runtime/spec/item_list.hpp"
#include "runtime/spec/item_table.hpp"
#include "runtime/spec/row_files.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/text/user_text.hpp"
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
  require(x.lines_size() == x.rows_size() && x.lines(0) > x.header_line()
            && std::ranges::is_sorted(x.lines()),
          "each row has its line");
  auto name = "item." + x.columns(0);
  auto cell = item_fields{with_cell(x.rows(0), x.columns(0), "\"")}.find(name);
  require(cell && cell.value() == "\"", "a cell can be replaced");
  if (auto paths = paths_in_rows(x, "{{item.sample}}"))
    require(std::ssize(paths.value()) == x.rows_size(), "each row has a path");
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  auto text = read_user_text(std::string{as_text(data, size)}, "it");
  if (!text) {
    require(is_one_line(text.error().message), "an error is one line");
    return 0;
  }
  for (auto& wanted : {std::vector<std::string>{}, {"sample"}})
    for (auto comments : {std::optional<bool>{}, {true}, {false}})
      if (auto table = read_table(text.value(), {wanted, comments}))
        check_table(table.value());
      else
        require(is_one_line(table.error().message), "an error is one line");
  return 0;
}
