// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/share_rows.hpp"

#include "runtime/service/service_owners.hpp"
#include "runtime/share/owner.hpp"
#include "runtime/spec/private_queue.hpp"
#include "storage/rows/codec.hpp"
#include "storage/rows/service_tables.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <cstdlib>
#include <string>

namespace coppice {

using namespace row_codec;

namespace {

/// Size of the day and product at the start of a key; the owner follows them.
constexpr size_t usage_head_size = 2 * sizeof(uint32_t);

template <class F>
void for_each_usage(const table_view& view, uint32_t first_day, F fun) {
  table_cursor cursor{view, table::usage};
  for (auto row = cursor.seek(to_bytes(first_day)); row; row = cursor.next()) {
    auto& [key, value] = *row;
    auto sums = decode<proto::UsageRow>(view, table::usage, key, value);
    if (!sums || key.size() < usage_head_size)
      return fail_row(view, table::usage, key);
    fun(usage_key{read_big_endian<uint32_t>(key, 0),
                  read_big_endian<uint32_t>(key, 4),
                  std::string{key.substr(usage_head_size)}},
        *sums);
  }
}

} // namespace

resources size_of_class(const table_view& view, uint32_t task_class) {
  auto row = get_class(view, task_class).value_or(proto::ClassRow{});
  if (has_queue_label(row.labels()))
    return {};
  return {std::max(row.weight(), 1u), row.ram_mib(), row.gpus(),
          row.milli_gpus()};
}

resources charge_of_class(const table_view& view, uint32_t task_class) {
  auto row = get_class(view, task_class).value_or(proto::ClassRow{});
  return size_of_class(view, task_class) * std::max(row.nodes(), 1u);
}

limits_by_product get_product_limits(const table_view& view) {
  limits_by_product out;
  auto services = get_services(view);
  for (auto& row : get_products(view))
    if (row.has_limits())
      out.emplace(row.number(),
                  minus_services(row.limits(),
                                 resources_of_services(services, row.name())));
  return out;
}

// -- leases -------------------------------------------------------------------

proto::LeasedRow get_leased(const table_view& view, uint32_t product) {
  return get_message<proto::LeasedRow>(view, table::leased, to_bytes(product))
    .value_or(proto::LeasedRow{});
}

void change_leased(table_view& view, const lease_changes& xs,
                   int64_t state_ms) {
  for (auto [name, change] : xs) {
    auto one = size_of_class(view, name.second);
    auto n = static_cast<uint32_t>(std::abs(change));
    auto all = one * n;
    auto row = get_leased(view, name.first);
    auto before = from_room(row.room());
    *row.mutable_room() = to_room(change > 0 ? before + all : before.less(all));
    row.set_changed_ms(state_ms);
    put_message(view, table::leased, to_bytes(name.first), row);
  }
}

void index_leased(table_view& view) {
  lease_changes all;
  for (auto& x : get_all_live(view))
    if (auto row = get_task(view, x.id))
      ++all[{x.id.product, row->task_class()}];
  change_leased(view, all, get_time(view).state_ms);
}

// -- usage --------------------------------------------------------------------

attempt_usage usage_so_far(const table_view& view, uint32_t product,
                           const proto::TaskRow& row, int64_t date_ms) {
  return {product, row.owner(), size_of_class(view, row.task_class()),
          lease_date_of(row), static_cast<int64_t>(held_until(row, date_ms))};
}

void store_usage(table_view& view, const usage_rows& more) {
  for (auto& [name, x] : more) {
    auto key = to_bytes(name.day) + to_bytes(name.product) + name.owner;
    auto row = get_message<proto::UsageRow>(view, table::usage, key)
                 .value_or(proto::UsageRow{});
    add_usage_row(row, x);
    put_message(view, table::usage, key, row);
  }
}

proto::UsageReply sum_usage(const table_view& view,
                            const proto::UsageRequest& what, int64_t date_ms) {
  std::map<uint32_t, std::string> names;
  for (auto& row : get_products(view))
    if (what.product().empty() || what.product() == row.name())
      names.emplace(row.number(), row.name());
  usage_report out;
  auto first_day = usage_day(what.since_ms());
  auto last_day = what.has_until_ms() ? usage_day(what.until_ms()) : UINT32_MAX;
  std::vector<std::string> by{what.by().begin(), what.by().end()};
  if (by.empty()) // For 0.14. Its clients send only `by_owner`.
    by = {what.by_owner() ? "owner" : "product"};
  auto add = [&](const usage_key& key, const proto::UsageRow& x) {
    if (key.day < first_day || key.day > last_day
        || !names.contains(key.product)
        || !is_owner_wanted(key.owner, what.owner()))
      return;
    auto keys = by;
    for (auto& y : keys)
      y = y == "owner"     ? key.owner
          : y == "product" ? names[key.product]
                           : usage_date(key.day).substr(0, y == "day" ? 10 : 7);
    out.add(keys, key.day, x);
  };
  for_each_usage(view, first_day, add);
  usage_rows running;
  for (auto& x : get_all_live(view))
    if (auto row = get_task(view, x.id))
      spread_usage(usage_so_far(view, x.id.product, *row, date_ms), running);
  for (auto& [key, x] : running)
    add(key, x);
  return out.reply();
}

} // namespace coppice
