// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the DIRECTORY that forwards requests to the shards.

#include "actors/directory/directory.hpp"
#include "actors/replies.hpp"
#include "runtime/group_name.hpp"
#include "runtime/health/regeneration/regeneration_rules.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/request/request_table.hpp"
#include "runtime/share/owner.hpp"
#include "runtime/text/spelling.hpp"
#include "storage/query/blocked_tasks.hpp"
#include "storage/query/people_query.hpp"
#include "storage/rows/task_counts.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

using product_map = std::map<uint32_t, proto::ProductRow>;

std::optional<uint32_t> find_shard(const product_map& known,
                                   const task_id& id) {
  auto product = known.find(id.product);
  if (product == known.end())
    return std::nullopt;
  return shard_of(product->second, id.binding);
}

/// Records what another manager said of products.
void learn(product_map& known, const proto::ProductsReply& said) {
  for (auto& x : said.products()) {
    auto& row = known[x.number()];
    row.set_name(x.name());
    row.set_number(x.number());
    *row.mutable_shards() = x.shards();
  }
}

} // namespace

struct directory_state::gathering {
  std::vector<proto::Reply> answers;
  size_t open = 0;
};

void directory_state::route(proto::Request& x, const reply_handler& f) {
  if (x.stale() && !x.has_list() && !x.has_get() && !x.has_managers()) {
    auto reply = refusal(ec::invalid_argument,
                         "only tasks and managers can be read with 'stale'");
    return f(reply);
  }
  switch (rule_of(x.kind_case()).scope) {
    case request_scope::here: {
      if (x.has_invite() && options.is_manager)
        return invite(x, f);
      if (x.has_chunks())
        return route_chunks(x, f);
      auto reply = options.is_manager ? shards() : not_leader(cluster_group);
      return f(reply);
    }
    case request_scope::node:
      return ask_node(x, f);
    case request_scope::cluster:
      if (x.has_stop_node())
        return stop_node(x, f);
      return x.has_change_flows() || x.has_service() ? change_definitions(x, f)
             : x.products().with_held() ? list_holdings(x, f)
                                        : ask(cluster_group, std::move(x), f);
    case request_scope::files:
      return ask_files(x, f);
    case request_scope::group:
      return route_named(x, f);
    case request_scope::shard:
      return ask_shard(x, f);
    case request_scope::tasks:
      return x.has_retry()                    ? retry(x, f)
             : x.has_retry_latest()           ? retry_latest(x, f)
             : x.has_change()                 ? change_task(x, f)
             : x.has_check_token()            ? check_token(x, f)
             : x.has_attach_files()           ? attach_files(x, f)
             : x.client_lease().has_outputs() ? attach_lease_outputs(x, f)
                                              : route_ids(x, f);
    case request_scope::submit:
      return submit(x, f);
    case request_scope::flow:
      return start_run(x, f);
    case request_scope::list:
      return route_list(x, f);
    case request_scope::lease:
      return lease_tasks(x, f);
    case request_scope::everywhere:
      return route_to_all(x, f);
    case request_scope::unknown:
      break;
  }
  auto reply = refusal(ec::protocol_violation,
                       "this version of Coppice does not know this request");
  f(reply);
}

void directory_state::route_to_all(proto::Request& x, const reply_handler& f) {
  switch (x.kind_case()) {
    case proto::Request::kRelease:
      return release(x, f);
    case proto::Request::kCounts:
      return count(x, f);
    case proto::Request::kTaskRegenerations:
      return list_task_regenerations(x, f);
    case proto::Request::kUsage:
      return add_up_usage(x, f);
    case proto::Request::kFindWork:
      return find_work(x, f);
    case proto::Request::kDemand:
      return ask(shard_group(x.demand().to_shard()), x, f);
    default:
      return list_nodes(x.nodes(), f);
  }
}

void directory_state::ask_shard(proto::Request& x, const reply_handler& f) {
  auto group = shard_group(x.journal().shard());
  ask(group, std::move(x), f);
}

void directory_state::route_named(proto::Request& x, const reply_handler& f) {
  if (x.backup().knows_chunks() || !x.backup().group().empty())
    hold_files();
  if (x.has_backup() && x.backup().group().empty()) {
    auto reply = backup_groups();
    return f(reply);
  }
  // At most one of them is set.
  auto group = x.managers().of_group() + x.manager().of_group()
               + x.backup().group() + x.file_marks().group();
  if (group.empty())
    group = cluster_group;
  auto own = leads.find(group);
  // A manager that does not know the shards (yet) cannot say that this is none.
  auto shards = shard_count();
  auto is_group = group == cluster_group || own != leads.end();
  for (uint32_t i = 0; i < shards && !is_group; ++i)
    is_group = group == shard_group(i);
  if (shards > 0 && !is_group) {
    auto reply = refusal(ec::not_found, "there is no group " + in_quotes(group)
                                          + "; 'coppice shards' lists them");
    return f(reply);
  }
  ask(group, std::move(x), f);
}

// -- tasks by id --------------------------------------------------------------

void directory_state::route_ids(proto::Request& x, const reply_handler& f) {
  auto ids = ids_of(x);
  product_map known;
  proto::Request wanted;
  auto& missing = *wanted.mutable_products();
  auto read = read_cluster([&](const table_view& view) {
    for (auto& text : ids)
      if (auto id = parse_task_id(text)) {
        auto number = id.value().product;
        if (auto row = get_product(view, number); row && !known.count(number))
          known.emplace(number, std::move(*row));
        if (!find_shard(known, id.value()))
          missing.add_numbers(number);
      }
  });
  if (!read) {
    auto reply = not_leader(cluster_group);
    return f(reply);
  }
  if (missing.numbers_size() == 0 || x.stale())
    return ask_parts(x, known, f);
  // This manager's tables may lag behind.
  ask(cluster_group, std::move(wanted),
      [this, x, known, f](proto::Reply& reply) mutable {
        if (reply.has_error())
          return f(reply);
        learn(known, reply.products());
        ask_parts(x, known, f);
      });
}

void directory_state::ask_parts(const proto::Request& x,
                                const product_map& known,
                                const reply_handler& f) {
  auto whole = std::make_shared<proto::Reply>();
  auto find = [&](const task_id& id) { return find_shard(known, id); };
  auto parts = scatter(x, find, *whole);
  if (parts.empty())
    return f(*whole);
  auto open = std::make_shared<size_t>(parts.size());
  for (auto& part : parts) {
    auto own = std::make_shared<shard_request>(std::move(part));
    auto request = std::move(own->request);
    ask(shard_group(own->shard), std::move(request),
        [whole, open, own, f](proto::Reply& reply) {
          gather(*own, std::move(reply), *whole);
          if (--*open == 0)
            f(*whole);
        });
  }
}

// -- what all shards know -----------------------------------------------------

std::vector<uint32_t> directory_state::all_shards() const {
  std::vector<uint32_t> result(shard_count());
  for (uint32_t i = 0; i < result.size(); ++i)
    result[i] = i;
  return result;
}

void directory_state::ask_all(
  const std::vector<uint32_t>& shards, const proto::Request& x,
  const std::function<proto::Reply(std::vector<proto::Reply>)>& f,
  const reply_handler& then) {
  if (shards.empty()) {
    auto reply = not_leader(shard_group(0));
    return then(reply);
  }
  auto all = std::make_shared<gathering>();
  all->answers.resize(shards.size());
  all->open = shards.size();
  for (size_t i = 0; i < shards.size(); ++i)
    ask(shard_group(shards[i]), x, [all, i, f, then](proto::Reply& reply) {
      all->answers[i] = std::move(reply);
      if (--all->open > 0)
        return;
      auto merged = f(std::move(all->answers));
      then(merged);
    });
}

void directory_state::route_list(proto::Request& x, const reply_handler& f) {
  if (x.list().mine() && x.list().owner().empty())
    x.mutable_list()->set_owner(owner_named_by(x.by()));
  auto limit = page_limit(x.list());
  x.mutable_list()->set_limit(limit);
  auto newest_first = x.list().newest_first();
  auto by_keys = x.list().has_keys();
  auto merge = [=](std::vector<proto::Reply> answers) {
    return by_keys ? merge_keyed_runs(std::move(answers))
                   : merge_lists(std::move(answers), limit, newest_first);
  };
  if (x.list().product().empty())
    return ask_all(all_shards(), x, merge, f);
  auto list = [this, x, merge, f](proto::Reply& reply) {
    if (reply.has_error())
      return f(reply);
    product_map known;
    learn(known, reply.products());
    if (!known.empty())
      return ask_all(shards_of(known.begin()->second), x, merge, f);
    auto nothing = merge({});
    f(nothing);
  };
  proto::Request wanted;
  wanted.mutable_products()->add_names(x.list().product());
  if (!x.stale())
    return ask(cluster_group, std::move(wanted), list);
  auto reply = products(wanted.products());
  list(reply);
}

void directory_state::list_task_regenerations(const proto::Request& x,
                                              const reply_handler& f) {
  auto merge = [limit = x.task_regenerations().limit()](
                 std::vector<proto::Reply> answers) {
    std::vector<proto::RegenerationRow> rows;
    for (auto& answer : answers) {
      if (answer.has_error())
        return answer;
      auto& more = answer.regenerations().regenerations();
      rows.insert(rows.end(), more.begin(), more.end());
    }
    keep_latest(rows, limit);
    proto::Reply out;
    out.mutable_regenerations()->mutable_regenerations()->Add(rows.begin(),
                                                              rows.end());
    return out;
  };
  ask_all(all_shards(), x, merge, f);
}

void directory_state::count(const proto::Request& x, const reply_handler& f) {
  auto merge = [this](std::vector<proto::Reply> answers) {
    proto::Reply out;
    std::vector<proto::CountsReply> all;
    std::map<uint32_t, uint32_t> parent_slots;
    for (auto& answer : answers) {
      if (answer.has_error())
        return answer;
      for (auto& [product, slots] : answer.counts().parent_slots())
        parent_slots[product] += slots;
      all.push_back(std::move(*answer.mutable_counts()));
    }
    *out.mutable_counts() = merge_counts(std::move(all));
    if (!parent_slots.empty())
      read_cluster([&](const table_view& view) {
        warn_of_waiting_parents(view, parent_slots, *out.mutable_counts());
      });
    note_only_parents(*out.mutable_counts());
    out.mutable_counts()->clear_parents();
    return out;
  };
  ask_all(all_shards(), x, merge, f);
}

void directory_state::release(proto::Request& x, const reply_handler& f) {
  ask(cluster_group, x, [this, x, f](proto::Reply& listed) {
    // A node that has just joined may run tasks although it is not in the list.
    auto code = code_of(listed.error());
    if (listed.has_error() && code != ec::not_found)
      return f(listed);
    ask_all(all_shards(), x, merge_releases, [listed, f](proto::Reply& reply) {
      if (listed.has_error() && !reply.has_error()
          && !reply.release().quarantined())
        reply = listed;
      else if (!reply.has_error())
        reply.mutable_release()->set_drained(listed.release().drained());
      f(reply);
    });
  });
}

} // namespace coppice
