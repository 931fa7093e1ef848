// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the DIRECTORY that answers requests about products.

#include "actors/directory/directory.hpp"
#include "actors/replies.hpp"
#include "runtime/group_name.hpp"
#include "runtime/share/product_limits.hpp"
#include "runtime/share/usage.hpp"
#include "runtime/spec/spec_check.hpp"
#include "storage/rows/task_tables.hpp"

#include <utility>

namespace coppice {

namespace {

void copy_product_row(const proto::ProductRow& row, proto::Product& out) {
  out.set_name(row.name());
  out.set_number(row.number());
  *out.mutable_shards() = row.shards();
  if (row.has_limits())
    *out.mutable_limits() = row.limits();
}

} // namespace

proto::Reply directory_state::products(const proto::ProductsRequest& x) const {
  proto::Reply reply;
  auto& out = *reply.mutable_products();
  auto add = [&](const std::optional<proto::ProductRow>& row) {
    if (row)
      copy_product_row(*row, *out.add_products());
  };
  auto read = read_cluster([&](const table_view& view) {
    for (auto number : x.numbers())
      add(get_product(view, number));
    for (auto& product : x.names())
      if (auto number = find_product(view, product))
        add(get_product(view, *number));
    if (x.numbers_size() == 0 && x.names_size() == 0)
      for (auto& row : get_products(view))
        add(row);
  });
  return read ? reply : not_leader(cluster_group);
}

void directory_state::bind(const lead_info& to, const proto::BindRequest& x,
                           const reply_handler& f,
                           const proto::LimitsChange* limits) {
  proto::Command command;
  auto& product = *command.mutable_product();
  product.set_name(x.product());
  product.set_shard(x.shard());
  product.set_rebind(!x.keep());
  if (limits)
    *product.mutable_limits() = *limits;
  auto known = shard_count();
  // Happens shortly after the first start; the caller retries.
  if (known < options.shards && (x.keep() || x.shard() >= known)) {
    auto reply = refusal(ec::not_leader, "shard " + std::to_string(known)
                                           + " is being created");
    return f(reply);
  }
  if (x.keep())
    product.set_shard(first_shard(x.product(), known));
  change_cluster(to, std::move(command), f,
                 [this](const proto::Outcome& said, proto::Reply& reply) {
                   if (said.product().product().limits().has_history_ms())
                     reply.mutable_bind()->set_dedupe_window_ms(
                       options.dedupe_window.count());
                   copy_product_row(said.product().product(),
                                    *reply.mutable_bind()->mutable_product());
                   return &said.product().error();
                 });
}

void directory_state::set_limits(const lead_info& to,
                                 const proto::LimitsRequest& x,
                                 const reply_handler& f) {
  for (auto& okay :
       {check_product_name(x.product()), check_limits(x.change().set())})
    if (!okay) {
      auto reply = refusal(okay.error());
      return f(reply);
    }
  proto::BindRequest product;
  product.set_product(x.product());
  product.set_keep(true);
  bind(to, product, f, &x.change());
}

void directory_state::list_holdings(const proto::Request& x,
                                    const reply_handler& f) {
  ask(cluster_group, x, [this, f](proto::Reply& list) {
    if (list.has_error())
      return f(list);
    proto::Request wanted;
    wanted.mutable_counts()->set_by_product(true);
    count(wanted, [list, f](const proto::Reply& said) mutable {
      std::map<std::string, proto::Room> held;
      for (auto& y : said.counts().products())
        if (y.has_held())
          held.emplace(y.name(), y.held());
      for (auto& y : *list.mutable_products()->mutable_products())
        if (held.contains(y.name()))
          *y.mutable_held() = held[y.name()];
      f(list);
    });
  });
}

int64_t directory_state::max_timeout_of(const std::string& id) {
  int64_t out = 0;
  if (auto task = parse_task_id(id))
    read_cluster([&](const table_view& view) {
      if (auto row = get_product(view, task.value().product))
        out = row->limits().max_timeout_ms();
    });
  return out;
}

void directory_state::add_up_usage(const proto::Request& x,
                                   const reply_handler& f) {
  auto merge = [](const std::vector<proto::Reply>& answers) {
    usage_report all;
    for (auto& answer : answers) {
      if (answer.has_error())
        return answer;
      all.add(answer.usage());
    }
    proto::Reply out;
    *out.mutable_usage() = all.reply();
    return out;
  };
  ask_all(all_shards(), x, merge, f);
}

} // namespace coppice
