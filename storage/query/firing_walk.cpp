// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/firing_walk.hpp"

#include "runtime/trigger/firing.hpp"
#include "storage/rows/codec.hpp"
#include "storage/rows/task_tables.hpp"

#include <utility>

namespace coppice {

using namespace row_codec;

namespace {

constexpr size_t max_keys = 1'000;

constexpr size_t max_due = 500;

constexpr size_t day_bytes = 10;

} // namespace

firing_walk::step firing_walk::next(const table_view& view, int64_t before) {
  step out;
  auto oldest = time_zone{}.local_text(before).substr(0, day_bytes);
  table_cursor cursor{view, table::key};
  for (size_t rows = 0; rows < max_keys && out.due.size() < max_due; ++rows) {
    auto row = cursor.seek(to_bytes(product_) + key_);
    if (!row) {
      out.finished = true;
      restart();
      break;
    }
    auto product = read_big_endian<uint32_t>(row->first, 0);
    std::string key{row->first.substr(sizeof(product))};
    auto day = day_of_firing(key);
    if (!key.starts_with('@')) {
      if (key < "@")
        pass(product, "@");
      else
        pass(product + 1, "@");
    } else if (day.empty()) {
      pass(product, key + '\0');
    } else if (day < oldest) {
      pass(product, key + '\0');
      if (!get_task(view, task_id_from_key(row->second))) {
        auto& x = out.due.emplace_back();
        x.set_product(product);
        x.set_key(std::move(key));
      }
    } else {
      // All other keys of the trigger are later. '0' sorts right after '/'.
      key.resize(static_cast<size_t>(day.data() - key.data()) - 1);
      pass(product, key + "0");
    }
  }
  return out;
}

} // namespace coppice
