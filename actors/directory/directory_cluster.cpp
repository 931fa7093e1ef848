// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the DIRECTORY that answers for the cluster group.

#include "actors/directory/directory.hpp"
#include "actors/replies.hpp"
#include "runtime/group_name.hpp"
#include "runtime/health/node_overview.hpp"
#include "runtime/health/regeneration/regeneration_rules.hpp"
#include "runtime/os/log.hpp"
#include "runtime/request/wish.hpp"
#include "storage/rows/regeneration_tables.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

bool directory_state::read_cluster(
  const std::function<void(const table_view&)>& f) const {
  auto own = leads.find(cluster_group);
  if (own == leads.end() || !own->second.store)
    return false;
  auto read = own->second.store->read(
    [&](const table_view& view, uint64_t) { f(view); });
  if (!read)
    log::error("{} cannot read the tables of the cluster group: {}", name,
               to_string(read.error()));
  return read.has_value();
}

std::optional<bool> directory_state::accepts_cluster_id(uint64_t id) {
  if (id != 0 && identity.id == 0)
    read_cluster(
      [&](const table_view& view) { identity = get_cluster_identity(view); });
  if (identity.accepts(id))
    return true;
  if (auto own = leads.find(cluster_group);
      identity.id != 0 || (own != leads.end() && own->second.leads))
    return false;
  // Its replica lags or is damaged.
  return id == *options.cluster_id ? std::optional{true} : std::nullopt;
}

uint32_t directory_state::shard_count() const {
  uint32_t result = 0;
  read_cluster([&](const table_view& view) {
    result = static_cast<uint32_t>(get_shards(view).size());
  });
  return result;
}

void directory_state::change_cluster(
  const lead_info& to, proto::Command x, const reply_handler& f,
  const std::function<const proto::Error*(const proto::Outcome&,
                                          proto::Reply&)>& read) {
  self->request(to.replicator, answer_timeout, std::move(x))
    .then(
      [f, read](const proto::Outcome& outcome) {
        proto::Reply reply;
        auto* why = read(outcome, reply);
        if (outcome.has_error())
          reply = refusal(to_error(outcome.error()));
        else if (why->code() != 0)
          reply = refusal(to_error(*why));
        f(reply);
      },
      [f](const caf::error& err) {
        auto reply = refusal(to_error(unknown_outcome(err)));
        f(reply);
      });
}

proto::Reply
directory_state::regenerations(const proto::RegenerationsRequest& x) const {
  proto::Reply reply;
  auto& out = *reply.mutable_regenerations();
  auto limit = static_cast<int>(regenerations_to_list(x.limit()));
  auto read = read_cluster([&](const table_view& view) {
    auto all = get_regenerations(view);
    *out.mutable_counts() = count_regenerations(all);
    for (auto i = all.rbegin();
         i != all.rend() && out.regenerations_size() < limit; ++i)
      if (x.of().empty() || i->node() == x.of() || i->service() == x.of())
        *out.add_regenerations() = with_dates(std::move(*i));
  });
  return read ? reply : not_leader(cluster_group);
}

void directory_state::answer_own(const lead_info& to, const proto::Request& x,
                                 const reply_handler& f) {
  if (x.has_bind())
    return bind(to, x.bind(), f);
  if (x.has_limits())
    return set_limits(to, x.limits(), f);
  if (x.has_token() || x.has_sign_in())
    return change_token(to, x, f);
  if (x.has_credentials() || x.has_trust())
    return answer_trust(to, x, f);
  if (x.has_person())
    return change_person(to, x.person(), f);
  if (x.has_invited())
    return note_invitation(to, x.invited(), f);
  if (x.has_record())
    return record(to, x.record(), f);
  if (x.has_check_in())
    return check_in(to, x.check_in(), f);
  auto reply = x.has_events()          ? events(x)
               : x.has_renew()         ? renew(x.renew())
               : x.has_flows()         ? flows(x)
               : x.has_regenerations() ? regenerations(x.regenerations())
               : x.has_tokens()        ? tokens(x)
               : x.has_people()        ? people()
               : x.has_caller()        ? describe_caller(x)
                                       : products(x.products());
  f(reply);
}

void directory_state::list_nodes(const proto::NodesRequest& x,
                                 const reply_handler& f) {
  proto::Request wanted;
  *wanted.mutable_nodes() = x;
  if (x.part() == proto::NodesRequest::WORK)
    return ask_all(all_shards(), wanted, merge_nodes, f);
  auto finish = [this, wanted, f](proto::Reply list) {
    if (auto part = wanted.nodes().part(); part == proto::NodesRequest::MANAGERS
                                           || part == proto::NodesRequest::LIST)
      return f(list);
    ask_all(all_shards(), wanted, merge_nodes,
            [f, list = std::move(list)](proto::Reply& work) mutable {
              auto reply = node_overview(std::move(list), std::move(work));
              f(reply);
            });
  };
  ask(cluster_group, wanted, [this, wanted, finish](proto::Reply& reply) {
    if (!reply.has_error() || !monitor)
      return finish(std::move(reply));
    auto why
      = "No leader of the cluster answers: " + reply.error().message() + ".";
    deliver(monitor, wanted, [why, finish](proto::Reply& own) {
      own.mutable_nodes()->add_notes(why);
      own.set_incomplete(why);
      finish(std::move(own));
    });
  });
}

void directory_state::ask_node(proto::Request& x, const reply_handler& f) {
  auto& named = x.has_part() ? *x.mutable_part()->mutable_node()
                             : *x.mutable_tree()->mutable_node();
  if (named.empty())
    named = options.node;
  auto answer = [node = named, f](proto::Reply& reply) {
    if (reply.has_tree()) {
      reply.mutable_tree()->set_node(node);
      reply.mutable_tree()->mutable_root()->set_name("node");
    } else if (reply.has_part()) {
      reply.mutable_part()->set_node(node);
    }
    f(reply);
  };
  // If the cluster group has a leader, changes go through it to be recorded.
  if (named != options.node || (knows_cluster_leader() && !wish_of(x).empty()))
    return ask(cluster_group, std::move(x), answer);
  if (options.parts)
    return deliver(options.parts, std::move(x), answer);
  auto reply
    = refusal(ec::not_found,
              "no supervisor is running for the parts of node " + options.node);
  f(reply);
}

void directory_state::stop_node(proto::Request& x, const reply_handler& f) {
  // If there is a leader, it records who has asked.
  if (x.stop_node().node() != options.node || knows_cluster_leader())
    return ask(cluster_group, std::move(x), f);
  auto reply = stop_own_node();
  f(reply);
}

bool directory_state::knows_cluster_leader() const {
  auto own = leads.find(cluster_group);
  auto other = leaders.find(cluster_group);
  return (own != leads.end() && own->second.leads)
         || (other != leaders.end() && other->second.directory);
}

proto::Reply directory_state::backup_groups() const {
  auto n = shard_count();
  if (n == 0)
    return not_leader(cluster_group);
  proto::Reply reply;
  auto& out = *reply.mutable_backup();
  out.set_node(options.node);
  for (uint32_t i = 0; i < n; ++i)
    out.add_groups(shard_group(i));
  // After them, so that it knows the product of every task.
  out.add_groups(cluster_group);
  // Last, so that it has the files that any row names.
  if (has_files_group())
    out.add_groups(files_group);
  return reply;
}

void directory_state::add_addresses(const proto::KnownAddresses& known,
                                    proto::Reply& x) {
  auto own = leads.find(cluster_group);
  if (x.has_error() || own == leads.end() || !own->second.store)
    return;
  auto now = self->clock().now();
  auto read = [&](const table_view& view, uint64_t index) {
    addresses.read(view, index, now);
  };
  if (addresses.is_due(now) && !own->second.store->read(read))
    return;
  if (auto update = addresses.update_for(known, options.node);
      update && knows_cluster_leader() && !is_cut_off())
    *x.mutable_addresses() = std::move(*update);
}

proto::Reply directory_state::shards() const {
  std::string address;
  read_cluster([&](const table_view& view) {
    for (auto& row : get_managers(view))
      if (row.name() == options.node)
        address = row.address();
  });
  proto::Reply reply;
  auto& out = *reply.mutable_shards();
  for (auto& trouble : options.troubles->get())
    out.add_troubles(std::move(trouble));
  out.set_lost_data(lost_data());
  // A shard counts before its replica has started, and every cluster gets one.
  auto groups = leads;
  for (uint32_t i = 0, n = std::max(shard_count(), 1u); i < n; ++i)
    groups.try_emplace(shard_group(i));
  for (auto& [group, own] : groups) {
    auto& x = *out.add_shards();
    x.set_group(group);
    x.set_term(own.term);
    auto other = leaders.find(group);
    if (own.leads) {
      x.set_leader(options.node);
      x.set_address(address);
    } else if (other != leaders.end()) {
      x.set_leader(other->second.node);
      x.set_address(other->second.address);
    }
  }
  return reply;
}

} // namespace coppice
