// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/links/peer_links.hpp"

#include "actors/replies.hpp"
#include "actors/ticks.hpp"
#include "config/node/saved_managers.hpp"
#include "config/node/values.hpp"
#include "runtime/group_name.hpp"
#include "runtime/os/log.hpp"
#include "runtime/release.hpp"
#include "storage/consensus/founding.hpp"
#include "storage/consensus/lost_data.hpp"
#include "storage/consensus/membership.hpp"
#include "storage/consensus/replaced_manager.hpp"
#include "storage/tables/formats.hpp"

#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <set>
#include <utility>

namespace coppice {

namespace {

/// Added to the deadline for dialling, because CAF's own handshake has none.
constexpr auto answer_slack = std::chrono::milliseconds{500};

/// How long a manager may take to introduce itself.
constexpr auto peer_hello_timeout = std::chrono::seconds{5};

} // namespace

// -- initialization -----------------------------------------------------------

void peer_links_state::init(peer_links_options xs, leader_listener here) {
  options = std::move(xs);
  directory = std::move(here);
  for (auto& x : options.managers)
    add_peer(x.node, x.address);
  schedule_tick(self, options.refresh);
}

void peer_links_state::add_peer(const std::string& whom,
                                const host_port& address) {
  if (whom == options.node || peers.count(whom) != 0)
    return;
  peers[whom].address = address;
  if (options.node < whom)
    self->send(self, atom::dial::value, whom);
  else
    dial_later(whom, options.retry_refused);
}

void peer_links_state::drop_peer(const std::string& whom) {
  auto i = peers.find(whom);
  if (i == peers.end())
    return;
  log::info(
    "{} disconnects from manager {}, which was removed from the cluster", name,
    whom);
  if (i->second.directory)
    self->demonitor(i->second.directory.address());
  disconnect(i->second);
  if (i->second.middleman)
    self->send_exit(i->second.middleman, caf::exit_reason::kill);
  peers.erase(i);
}

// -- handlers -----------------------------------------------------------------

caf::result<proto::ManagerHello, peer_actors>
peer_links_state::on_hello(const proto::ManagerHello& x,
                           const caf::strong_actor_ptr& from,
                           const peer_actors& theirs) {
  auto answer = introduction();
  std::optional<error> wrong
    = error{ec::protocol_violation, "a manager's hello has no sender"};
  if (from)
    wrong = learn(x, caf::actor_cast<directory_actor>(from), theirs);
  if (wrong) {
    log_refusal("refuses a manager", *wrong);
    answer = {};
    set_error(*answer.mutable_error(), *wrong);
  }
  auto promise
    = self->make_response_promise<proto::ManagerHello, peer_actors>();
  promise.deliver(std::move(answer), wrong ? peer_actors{} : own());
  return promise;
}

void peer_links_state::on_dial(const std::string& whom) {
  if (peers.count(whom) == 0 || peers.at(whom).directory)
    return;
  if (options.node > whom && voters.empty())
    return dial_later(whom, options.retry_refused);
  if (options.node > whom && has_met_peer)
    return;
  auto& to = peers.at(whom);
  if (!to.middleman) {
    to.middleman = options.make_dialler();
    middlemen->push_back(to.middleman);
  }
  auto failed
    = [this, whom](const caf::error&) { dial_later(whom, options.retry); };
  self
    ->request(to.middleman, caf::duration{options.patience + answer_slack},
              caf::connect_atom::value, to.address.host, to.address.port)
    .then(
      [this, whom, failed](const caf::node_id&, caf::strong_actor_ptr& found,
                           const std::set<std::string>& interface) {
        if (peers.count(whom) == 0)
          return;
        auto wanted = self->system().message_types<directory_actor>();
        if (!found || !self->system().assignable(interface, wanted)) {
          log::warn("{} found no manager of a compatible version at {}", name,
                    to_string(peers.at(whom).address));
          return failed({});
        }
        introduce(whom, caf::actor_cast<directory_actor>(found));
      },
      failed);
}

void peer_links_state::on_replica(own_replica& x) {
  if (x.group == cluster_group)
    options.blank = false;
  replicas[x.group] = std::move(x);
  introduce_to_all();
}

void peer_links_state::on_tick() {
  schedule_tick(self, options.refresh);
  introduce_to_all();
  try_found(); // A connected manager may be gone.
}

void peer_links_state::on_roster(group_roster& x) {
  members[x.group] = std::move(x.members);
  if (x.group == cluster_group && x.is_complete) {
    managers = std::move(x.managers);
    managers_index = x.applied;
    format = x.format;
    voters = std::move(x.voters);
  }
  for (auto& row : managers) {
    // A removed manager stays connected while it is a member: it may lead.
    if (row.removed() && !is_member(row.name())) {
      if (is_removed(row.name()))
        drop_peer(row.name());
    } else if (auto address = parse_host_port(row.address())) {
      if (auto known = peers.find(row.name()); known != peers.end())
        known->second.address = address.value();
      add_peer(row.name(), address.value());
    }
  }
  tell_leaders();
}

bool peer_links_state::is_member(const std::string& whom) const {
  for (auto& [group, ids] : members)
    for (auto id : ids)
      if (tag_of(id) == manager_tag(whom))
        return true;
  return false;
}

bool peer_links_state::is_removed(const std::string& whom) const {
  auto has_removal = [&](auto& rows) {
    return std::ranges::any_of(
      rows, [&](auto& x) { return x.removed() && x.name() == whom; });
  };
  auto newest = std::pair{managers_index, has_removal(managers)};
  for (auto& [other, x] : peers)
    if (x.hello && x.hello->managers_index() > newest.first)
      newest = {x.hello->managers_index(), has_removal(x.hello->managers())};
  return newest.second;
}

void peer_links_state::on_lead(const lead_change& x) {
  leads[x.group] = x;
  turns.erase(x.group);
  tell_leaders();
}

caf::result<directory_actor>
peer_links_state::on_connect(const std::string& group) {
  auto lead = leads.find(group);
  auto leader = lead == leads.end() ? 0 : lead->second.leader;
  std::vector<directory_actor> xs;
  if (leader == options.member)
    xs.push_back(directory);
  for (auto& [whom, x] : peers)
    if (x.directory && x.hello)
      xs.insert(x.hello->member() == leader ? xs.begin() : xs.end(),
                x.directory);
  if (xs.empty())
    return caf::make_error(caf::sec::cannot_connect_to_node);
  // A caller that asks again was told that the last one does not lead.
  return xs[turns[group]++ % xs.size()];
}

caf::result<founding> peer_links_state::on_found() {
  waiting.push_back(self->make_response_promise<founding>());
  auto result = waiting.back();
  try_found();
  return result;
}

reachable_members peer_links_state::on_reachable() const {
  reachable_members result;
  for (auto& [whom, x] : peers)
    if (x.hello && !x.hello->is_unfit() && !is_removed(whom))
      result.ids.push_back(x.hello->member());
  return result;
}

void peer_links_state::on_down(const caf::down_msg& x) {
  for (auto& [whom, to] : peers) {
    if (!to.directory || to.directory.address() != x.source)
      continue;
    log::info("{} lost the connection to manager {}", name, whom);
    disconnect(to);
    dial_later(whom, options.retry);
  }
}

// -- parts of the handlers ----------------------------------------------------

void peer_links_state::disconnect(peer& x) {
  if (x.hello)
    for (auto& [group, own] : replicas)
      self->send(own.replicator, peer_link_state{x.hello->member(), {}, 0});
  x.directory = nullptr;
  x.hello.reset();
  // Tell now: the handle is the same if the peer returns, and would be no news.
  tell_leaders();
}

void peer_links_state::link_replicas(const proto::ManagerHello& x,
                                     const peer_actors& theirs) {
  for (auto i = 0; i < x.groups_size(); ++i) {
    auto own = replicas.find(x.groups(i));
    auto place = static_cast<size_t>(i);
    if (own != replicas.end() && place < theirs.size())
      self->send(
        own->second.replicator,
        peer_link_state{x.member(), theirs[place], x.format(), !x.is_unfit()});
  }
}

void peer_links_state::pass_claims(const proto::ManagerHello& x) {
  for (auto& claim : x.leads()) {
    auto own = replicas.find(claim.group());
    auto known = leads.find(claim.group());
    if (own == replicas.end() || known == leads.end())
      continue;
    auto& lead = known->second;
    if (claim.term() > lead.term || (claim.term() == lead.term && !lead.leader))
      self->send(own->second.claims, lead_claim{claim.term(), x.member()});
  }
}

std::optional<uint64_t> peer_links_state::lineage() const {
  auto own = replicas.find(cluster_group);
  return own == replicas.end() ? std::nullopt : own->second.lineage;
}

proto::ManagerHello peer_links_state::introduction() const {
  proto::ManagerHello x;
  x.set_node(options.node);
  x.set_cluster(options.cluster);
  x.set_member(options.member);
  x.set_incarnation(options.incarnation);
  x.set_protocol(protocol_version);
  x.set_blank(options.blank);
  x.set_format(tables_format);
  x.mutable_founders()->Add(options.founders.begin(), options.founders.end());
  for (auto& [group, own] : replicas)
    x.add_groups(group);
  if (auto own = lineage())
    x.set_lineage(*own);
  x.mutable_voters()->Add(voters.begin(), voters.end());
  x.mutable_managers()->Add(managers.begin(), managers.end());
  x.set_managers_index(managers_index);
  for (auto& [group, lead] : leads)
    if (lead.leader == options.member) {
      auto& claim = *x.add_leads();
      claim.set_group(group);
      claim.set_term(lead.term);
    }
  x.set_is_unfit(!options.disk->is_fit(self->clock().now()));
  if (options.chunks)
    options.chunks->cluster.with([&](const chunk_cluster& own) {
      x.set_disk_bytes(own.disk_bytes);
      x.set_chunks_to(own.chunks_to);
    });
  return x;
}

std::vector<proto::ManagerHello> peer_links_state::hellos() const {
  std::vector<proto::ManagerHello> out;
  for (auto& [whom, x] : peers)
    if (x.hello)
      out.push_back(*x.hello);
  return out;
}

std::optional<error> peer_links_state::learn(const proto::ManagerHello& x,
                                             const directory_actor& from,
                                             const peer_actors& theirs) {
  auto i = peers.find(x.node());
  if (i == peers.end())
    return error{ec::invalid_argument,
                 "manager '" + x.node() + "' is not in cluster.managers"};
  if (x.cluster() != options.cluster)
    return error{ec::invalid_argument,
                 other_cluster(options.cluster, x.node(), x.cluster())};
  if (x.protocol() != protocol_version)
    return error{ec::protocol_violation,
                 "manager " + x.node() + " speaks protocol "
                   + std::to_string(x.protocol()) + ", this one speaks "
                   + std::to_string(protocol_version)};
  if (x.format() < oldest_served_format)
    return unsupported_node(x.node());
  if (x.format() < format)
    return error{ec::protocol_violation,
                 "manager " + x.node()
                   + " runs a version of Coppice that is too old for this "
                     "cluster: it knows format "
                   + std::to_string(x.format()) + ", and the cluster has "
                   + std::to_string(format)
                   + ": install the version of the other managers"};
  if (x.member() == options.member || x.member() == 0)
    return error{ec::conflict, "manager " + x.node()
                                 + " has the same member number as this "
                                   "manager: was its data folder copied?"};
  auto& to = i->second;
  auto own_lineage = lineage();
  if (x.has_lineage() && own_lineage && x.lineage() != *own_lineage) {
    // It may have been accepted before both states were known.
    if (to.directory)
      self->demonitor(to.directory.address());
    disconnect(to);
    return error{ec::conflict,
                 "managers " + options.node + " and " + x.node()
                   + " belong to different clusters, because one of them was "
                     "restored from a backup without the other: stop the wrong "
                     "one, and remove its data folder"};
  }
  COPPICE_TRY(check_succession(x, introduction(), hellos()));
  has_met_peer = true;
  if (!to.directory)
    log::info("{} is connected to manager {}", name, x.node());
  if (to.directory != from) {
    if (to.directory)
      self->demonitor(to.directory.address());
    disconnect(to);
    to.directory = from;
    activities().name_peer(from.node(), "node " + x.node());
    self->monitor(to.directory);
  }
  to.hello = x;
  learn_managers(x);
  link_replicas(x, theirs);
  pass_claims(x);
  try_found();
  tell_leaders();
  return std::nullopt;
}

void peer_links_state::learn_managers(const proto::ManagerHello& x) {
  for (auto& [whom, address] : list_of_managers(x.managers()))
    if (!is_removed(whom))
      add_peer(whom, address);
}

void peer_links_state::look_for_lost_data() {
  auto all = hellos();
  all.push_back(introduction());
  auto before = std::exchange(lost_data, explain_lost_data(std::move(all)));
  if (!lost_data.empty() && lost_data != before)
    log::error("{}", lost_data);
}

void peer_links_state::share_chunk_news() const {
  if (!options.chunks)
    return;
  options.chunks->cluster.with([this](chunk_cluster& out) {
    out.peers.clear();
    for (auto& [whom, x] : peers)
      if (x.hello) {
        out.peers[x.hello->member()] = x.hello->chunks_to();
        out.disks[x.hello->member()] = x.hello->disk_bytes();
      }
  });
}

void peer_links_state::tell_leaders() {
  look_for_lost_data();
  share_chunk_news();
  auto is_there = [](auto& x) { return x.second.hello.has_value(); };
  auto connected = std::count_if(peers.begin(), peers.end(), is_there) + 1;
  for (auto& [group, lead] : leads) {
    leader_address now;
    now.group = group;
    now.managers = peers.size() + 1;
    now.connected = static_cast<size_t>(connected);
    if (group == cluster_group)
      now.lost_data = lost_data;
    for (auto& [whom, x] : peers)
      if (x.hello && x.hello->member() == lead.leader) {
        now.node = whom;
        now.address = to_string(x.address);
        now.directory = x.directory;
      }
    for (auto& [whom, x] : peers)
      if (x.hello && group == files_group)
        now.peers.emplace(x.hello->member(), x.directory);
    if (now == told[group])
      continue;
    told[group] = now;
    self->send(directory, std::move(now));
  }
}

void peer_links_state::introduce_to_all() {
  for (auto& [whom, to] : peers)
    if (to.directory)
      introduce(whom, to.directory);
}

void peer_links_state::introduce(const std::string& whom,
                                 const directory_actor& to) {
  self
    ->request(to, caf::duration{peer_hello_timeout}, introduction(),
              caf::actor_cast<caf::strong_actor_ptr>(directory), own())
    .then(
      [this, whom, to](const proto::ManagerHello& x,
                       const peer_actors& theirs) {
        auto wrong = x.has_error() ? to_error(x.error()) : error{};
        if (!x.has_error() && x.node() != whom)
          wrong = {ec::conflict,
                   "its address belongs to manager '" + x.node() + "'"};
        else if (!x.has_error())
          if (auto why = learn(x, to, theirs))
            wrong = *why;
        if (wrong.message.empty())
          return;
        log_refusal("cannot connect to manager " + whom, wrong);
        refused(whom, to, wrong);
      },
      [this, whom](const caf::error&) { dial_later(whom, options.retry); });
}

void peer_links_state::log_refusal(const std::string& prefix,
                                   const error& why) {
  if (why.code == ec::not_leader)
    return;
  if (why.code != ec::fenced && why.code != ec::overloaded
      && why.code != ec::protocol_violation)
    log::warn("{} {}: {}", name, prefix, why.message);
  else if (logged_refusals.insert(why.message).second)
    log::warn("{}", why.message);
}

void peer_links_state::refused(const std::string& whom,
                               const directory_actor& from, const error& why) {
  auto to = peers.find(whom);
  // Another machine of that name may be connected, and must stay so.
  if (to == peers.end()
      || (to->second.directory && to->second.directory != from))
    return;
  // Do not retry with the next tick, which would fill both logs.
  if (to->second.directory)
    self->demonitor(to->second.directory.address());
  disconnect(to->second);
  auto will_pass = why.code == ec::not_leader || why.code == ec::overloaded;
  dial_later(whom, will_pass ? options.retry : options.retry_refused);
}

void peer_links_state::dial_later(const std::string& whom,
                                  std::chrono::milliseconds pause) {
  if (options.node < whom)
    self->delayed_send(self, pause, atom::dial::value, whom);
  else if (!has_met_peer)
    self->delayed_send(self, options.retry_refused, atom::dial::value, whom);
}

void peer_links_state::try_found() {
  if (waiting.empty())
    return;
  auto founders = who_founds(options.member, hellos(), peers.size());
  tell_awaited(!founders);
  if (!founders)
    return;
  options.founders = *founders;
  for (auto& x : std::exchange(waiting, {}))
    x.deliver(founding{*founders});
}

void peer_links_state::tell_awaited(bool waits) {
  leader_address now;
  now.group = cluster_group;
  for (auto& [whom, x] : peers)
    if (waits && !x.hello)
      now.awaited += (now.awaited.empty() ? "" : ", ") + whom;
  if (now == told[cluster_group])
    return;
  if (waits)
    log::info("{} is waiting for {}; the first start needs all managers", name,
              now.awaited);
  told[cluster_group] = now;
  self->send(directory, std::move(now));
}

peer_actors peer_links_state::own() const {
  peer_actors result;
  for (auto& [group, own] : replicas)
    result.push_back(own.replica);
  return result;
}

// -- peer_links ---------------------------------------------------------------

peer_links_impl::behavior_type
peer_links(observed_pointer<peer_links_impl, peer_links_state> self,
           peer_links_options options, leader_listener directory) {
  self->state.init(std::move(options), std::move(directory));
  self->set_down_handler(
    [self](const caf::down_msg& x) { self->state.on_down(x); });
  // A middleman ignores all exit reasons but this one.
  self->attach_functor([middlemen = self->state.middlemen] {
    for (auto& x : *middlemen)
      caf::anon_send_exit(x, caf::exit_reason::kill);
  });
  return {
    [self](caf::connect_atom, const std::string& group) {
      return self->state.on_connect(group);
    },
    [self](const proto::ManagerHello& x, const caf::strong_actor_ptr& from,
           const peer_actors& replicas) {
      return self->state.on_hello(x, from, replicas);
    },
    [self](atom::tick) { self->state.on_tick(); },
    [self](own_replica& x) { self->state.on_replica(x); },
    [self](group_roster& x) { self->state.on_roster(x); },
    [self](const lead_change& x) { self->state.on_lead(x); },
    [self](atom::reachable) { return self->state.on_reachable(); },
    [self](atom::found) { return self->state.on_found(); },
    [self](atom::dial, const std::string& whom) { self->state.on_dial(whom); },
  };
}

} // namespace coppice
