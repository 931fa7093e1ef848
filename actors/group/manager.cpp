// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/group/manager.hpp"

#include "actors/supervise/part_desk.hpp"
#include "config/node/data_folder.hpp"
#include "config/node/replica_records.hpp"
#include "runtime/group_name.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/own_thread.hpp"
#include "runtime/text/size_text.hpp"
#include "storage/consensus/lead_balance.hpp"
#include "storage/consensus/membership.hpp"
#include "storage/rows/file_rows.hpp"
#include "storage/rows/task_tables.hpp"

#include <caf/actor_cast.hpp>

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

bool contains(const std::vector<uint64_t>& xs, uint64_t x) {
  return std::find(xs.begin(), xs.end(), x) != xs.end();
}

group_founders founders_by_group(const std::vector<proto::ShardRow>& shards,
                                 const std::optional<proto::ShardRow>& files) {
  group_founders out;
  for (auto& x : shards)
    out[shard_group(x.number())].assign(x.founders().begin(),
                                        x.founders().end());
  if (files)
    out[files_group].assign(files->founders().begin(), files->founders().end());
  return out;
}

/// Returns the other groups. If the cluster group cannot tell them, they are
/// those that this manager *has*.
group_founders read_founders(const group_storage& cluster,
                             const opened_groups& has) {
  if (cluster.store)
    if (auto read = cluster.store->read([](const table_view& view, uint64_t) {
          return founders_by_group(get_shards(view), get_files_group(view));
        }))
      return std::move(read.value());
  group_founders out;
  for (auto& [group, storage] : has)
    out[group];
  return out;
}

} // namespace

result<opened_groups> open_groups(const std::filesystem::path& dir,
                                  const storage_options& options) {
  auto recorded = read_replica_records(dir).groups;
  opened_groups opened;
  auto open = [&](const std::string& group) -> result<> {
    if (opened.contains(group))
      return ok();
    auto x = open_group(dir / groups_folder_name / group,
                        recorded.contains(group), options);
    if (!x)
      return x.as_failure();
    opened.emplace(group, std::move(x.value()));
    return ok();
  };
  auto done = open(cluster_group);
  for (auto& group : recorded)
    done = done ? open(group) : done;
  if (done)
    for (auto& [group, founders] :
         read_founders(opened.at(cluster_group), opened))
      done = done ? open(group) : done;
  if (!done)
    return done.as_failure();
  return opened;
}

// -- initialization -----------------------------------------------------------

void manager_state::init(manager_options xs, group_contacts ys,
                         opened_groups zs) {
  options = std::move(xs);
  contacts = std::move(ys);
  contacts.observer = caf::actor_cast<lead_listener>(self);
  opened = std::move(zs);
  facts.managers = options.groups.replicate.managers;
  self->delayed_send(self, options.balance, atom::tick::value);
  auto& cluster = opened.at(cluster_group);
  if (contacts.links)
    set_aside = groups_set_aside(options.dir);
  options.groups.replicate.disk->set_catching_up(set_aside.has_value());
  if (!cluster.blank() || !contacts.links) {
    auto others = read_founders(cluster, opened);
    start(cluster_group, {options.member});
    return start_others(others);
  }
  if (set_aside) // There is a cluster, whoever else has lost data.
    return start(cluster_group, {});
  log::info("{} waits for the other managers before it creates the cluster",
            name);
  self->request(contacts.links, caf::infinite, atom::found::value)
    .then([this](const founding& x) {
      if (x.voters.empty())
        log::info("{} found an existing cluster and waits to join it", name);
      start(cluster_group, x.voters);
    });
}

void manager_state::start(const std::string& group,
                          const std::vector<uint64_t>& founders) {
  if (stopping || parts.count(group) != 0)
    return;
  auto found = opened.extract(group);
  if (found.empty()) {
    auto made = open_group(options.dir / groups_folder_name / group, false,
                           options.storage);
    if (!made) {
      log::error("{} cannot open the data of {}: {}", name, group,
                 to_string(made.error()));
      self->quit(caf::make_error(caf::sec::runtime_error));
      return;
    }
    opened.emplace(group, std::move(made.value()));
    found = opened.extract(group);
  }
  auto& storage = found.mapped();
  auto own = options.groups;
  own.replicate.group = group;
  own.replicate.dir = storage.folder;
  own.replicate.raft.id = options.member;
  own.replicate.raft.voters
    = contains(founders, options.member) ? founders : std::vector<uint64_t>{};
  if (group == cluster_group)
    own.replicate.managers = options.groups.replicate.managers;
  else
    own.replicate.managers = facts.managers;
  own.replicate.format = facts.format;
  // Its entries are large.
  if (group == files_group)
    own.replicate.trim_step = std::min<uint64_t>(own.replicate.trim_step, 64);
  own.replicate.raft.had_log = storage.had_log;
  own.replicate.record_log
    = [dir = options.dir, member = options.member, group] {
        return record_replica(dir, member, group);
      };
  options.checks->watch(group, storage.log, storage.store);
  own.reopen = [folder = storage.folder, how = options.storage, group,
                checks = options.checks, log = std::weak_ptr{storage.log}] {
    auto store = reopen_tables(folder, how);
    if (store)
      checks->watch(group, log, store.value());
    return store;
  };
  if (!storage.log && storage.damage)
    report_damage(own.replicate, *storage.damage);
  auto hdl = self->spawn(coppice::group, std::move(own), contacts,
                         std::move(storage.log), std::move(storage.store));
  self->monitor(hdl);
  parts[group].handle = hdl;
  parts[group].since_ms = wall_clock_ms();
}

void manager_state::start_others(const group_founders& xs) {
  for (auto& [group, founders] : xs)
    start(group, founders);
}

// -- handlers -----------------------------------------------------------------

void manager_state::on_roster(const group_roster& x) {
  parts[x.group].members = x.members;
  parts[x.group].votes = x.votes;
  look_after_set_aside();
  if (!x.is_complete)
    options.groups.replicate.disk->set_obstacle(obstacle());
  if (x.group != cluster_group || !x.is_complete)
    return;
  facts.managers = x.managers;
  facts.shards = static_cast<uint32_t>(x.shards.size());
  facts.format = x.format;
  facts.limits = x.limits;
  start_others(founders_by_group(x.shards, x.files));
  for (auto& [group, part] : parts)
    if (group != cluster_group && part.handle)
      self->send(part.handle, facts);
}

void manager_state::on_lead(const lead_change& x) {
  auto& part = parts[x.group];
  part.lead = x;
  if (!x.ready)
    part.since.reset();
  else if (!part.since)
    part.since = self->clock().now();
}

void manager_state::on_tick() {
  self->delayed_send(self, options.balance, atom::tick::value);
  if (!contacts.links || stopping)
    return;
  if (auto& disk = *options.groups.replicate.disk; !disk.damage().empty())
    disk.set_obstacle(obstacle());
  self->request(contacts.links, options.balance, atom::reachable::value)
    .then([this](const reachable_members& x) { balance(x.ids); },
          [](const caf::error&) { /* The next tick asks again. */ });
}

std::string manager_state::obstacle() const {
  // Without its tables, it needs one manager that names the others.
  auto& configured = options.groups.replicate.managers;
  auto is_contact = [&](const proto::ManagerRow& x) {
    return !x.removed() && x.name() != options.groups.replicate.node
           && (options.groups.replicate.has_saved_managers
               || std::ranges::count(configured, x.name(),
                                     &proto::ManagerRow::name)
                    > 0);
  };
  if (facts.managers.size() > 1
      && std::ranges::none_of(facts.managers, is_contact))
    return "its cluster.managers names no other manager";
  std::error_code err;
  auto free = std::filesystem::space(options.dir, err).available;
  auto needed
    = size_of_groups(options.dir) + options.groups.replicate.reserve_bytes;
  if (err || free >= needed)
    return {};
  return "a second copy of its groups and storage.reserve need "
         + render_bytes(needed) + " on its disk; free some space";
}

void manager_state::look_after_set_aside() {
  auto votes = [this](const std::string& group) {
    auto i = parts.find(group);
    return i != parts.end() && i->second.votes.value_or(false);
  };
  if (!set_aside || !votes(cluster_group)
      || !std::ranges::all_of(*set_aside, votes))
    return;
  log::info("{} has caught up, and deletes the old copies of its groups", name);
  set_aside.reset();
  options.groups.replicate.disk->set_catching_up(false);
  // Without a thread, the next start deletes them.
  run_in_own_thread([dir = options.dir] { discard_set_aside(dir); });
}

std::vector<uint64_t>
manager_state::heirs(const member_of& part,
                     const std::vector<uint64_t>& reachable) const {
  std::vector<uint64_t> out;
  for (auto member : part.members)
    if (member != options.member && contains(reachable, member)
        && closing.count(tag_of(member)) == 0)
      out.push_back(member);
  return out;
}

caf::result<proto::Reply> manager_state::on_request(const proto::Request& x) {
  std::vector<known_part> known;
  for (auto& [group, part] : parts)
    known.push_back(running_part(
      group, caf::actor_cast<caf::actor>(part.handle), part.since_ms, true));
  return answer_for_parts(self, x, {}, std::move(known));
}

void manager_state::balance(const std::vector<uint64_t>& reachable) {
  lead_facts known;
  known.self = options.member;
  auto now = self->clock().now();
  for (auto& [group, part] : parts) {
    if (part.lead.leader == 0)
      return; // Who leads how many groups is not known yet.
    ++known.leads[part.lead.leader];
    if (!part.since || now < *part.since + options.settled)
      continue;
    known.movable.push_back({group, heirs(part, reachable)});
  }
  auto move = next_lead_move(known);
  if (!move)
    return;
  log::debug("{} hands the leadership of {} to another manager, so that all "
             "lead about equally many groups",
             name, move->group);
  auto& part = parts[move->group];
  part.since = now; // If this fails, do not retry at once.
  self->send(part.handle, atom::transfer::value, move->to);
}

caf::result<uint32_t> manager_state::on_hand_over() {
  if (!contacts.links || stopping)
    return uint32_t{0};
  auto promise = self->make_response_promise<uint32_t>();
  self->request(contacts.links, options.balance, atom::reachable::value)
    .then(
      [this, promise](const reachable_members& x) mutable {
        promise.deliver(hand_over(x.ids));
      },
      [promise](caf::error& why) mutable { promise.deliver(std::move(why)); });
  return promise;
}

caf::result<uint32_t> manager_state::on_vote() const {
  uint32_t out = 0;
  for (auto& [group, part] : parts) {
    if (!part.votes)
      return caf::make_error(caf::sec::runtime_error,
                             group + ": its members are not known yet");
    out += *part.votes ? 0 : 1;
  }
  return out;
}

uint32_t manager_state::hand_over(const std::vector<uint64_t>& reachable) {
  uint32_t out = 0;
  for (auto& [group, part] : parts) {
    if (!part.lead.ready || !part.handle)
      continue;
    auto others = heirs(part, reachable);
    if (others.empty())
      continue;
    ++out;
    auto now = self->clock().now();
    if (part.handed && now < *part.handed + options.balance)
      continue; // The election takes a while.
    part.handed = now;
    log::info("{} hands the leadership of {} to another manager: this one is "
              "being regenerated",
              name, group);
    // Try another each time: one that lags or has no vote will not take over.
    self->send(part.handle, atom::transfer::value,
               others[handed_over++ % others.size()]);
  }
  return out;
}

void manager_state::on_nodes(const node_news& x) {
  for (auto& row : *x.rows) {
    auto tag = manager_tag(row.start.node);
    if (row.regeneration && row.regeneration->phase < proto::RESTORE)
      closing.insert(tag);
    else
      closing.erase(tag);
  }
}

void manager_state::on_exit(const caf::exit_msg& x) {
  if (std::exchange(stopping, true))
    return;
  stop_reason = x.reason;
  auto alive = false;
  for (auto& [group, part] : parts)
    if (part.handle) {
      self->send_exit(part.handle, x.reason);
      alive = true;
    }
  if (!alive)
    self->quit(x.reason);
}

void manager_state::on_down(const caf::down_msg& x) {
  auto alive = false;
  for (auto& [group, part] : parts) {
    if (part.handle && part.handle.address() == x.source)
      part.handle = nullptr;
    alive = alive || part.handle;
  }
  if (!stopping)
    self->quit(x.reason);
  else if (!alive)
    self->quit(stop_reason);
}

// -- manager ------------------------------------------------------------------

manager_impl::behavior_type
manager(observed_pointer<manager_impl, manager_state> self,
        manager_options options, group_contacts contacts,
        opened_groups opened) {
  self->set_exit_handler(
    [self](const caf::exit_msg& x) { self->state.on_exit(x); });
  self->set_down_handler(
    [self](const caf::down_msg& x) { self->state.on_down(x); });
  self->state.init(std::move(options), std::move(contacts), std::move(opened));
  return {
    [self](const lead_change& x) { self->state.on_lead(x); },
    [self](const group_roster& x) { self->state.on_roster(x); },
    [self](atom::transfer) { return self->state.on_hand_over(); },
    [self](atom::vote) { return self->state.on_vote(); },
    [self](const node_news& x) { self->state.on_nodes(x); },
    [self](atom::tick) { self->state.on_tick(); },
    [self](const proto::Request& x) { return self->state.on_request(x); },
  };
}

} // namespace coppice
