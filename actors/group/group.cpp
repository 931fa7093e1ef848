// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/group/group.hpp"

#include "actors/failed_check.hpp"
#include "actors/files/file_collector.hpp"
#include "actors/node_news.hpp"
#include "actors/replies.hpp"
#include "actors/triggers/trigger_scheduler.hpp"
#include "runtime/os/log.hpp"

#include <caf/actor_cast.hpp>
#include <caf/sec.hpp>

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

bool outlives_replica(const caf::error& why) {
  return why == superseded() || why == log_damaged() || is_actor_fault(why);
}

} // namespace

// -- initialization -----------------------------------------------------------

group_state::~group_state() {
  retired.emplace(0, lead);
  for (auto& [number, former] : retired)
    for (auto& [unused, child] : children_of(former))
      caf::anon_send_exit(child, caf::exit_reason::kill);
  if (replicator)
    caf::anon_send_exit(replicator, caf::exit_reason::kill);
}

void group_state::init(group_options xs, group_contacts ys,
                       std::shared_ptr<log_store> log,
                       std::shared_ptr<tables> db) {
  options = std::move(xs);
  contacts = std::move(ys);
  log_disk = std::move(log);
  store = std::move(db);
  policy.emplace(options.borne);
  policy->add({"leadership"});
  lead.group = options.replicate.group;
  options.follow.group = options.accept.group = lead.group;
  options.replicate.front = api_actor{contacts.directory};
  options.observe.directory = api_actor{contacts.directory};
  options.files.troubles = options.replicate.troubles;
  options.files.chunks = options.replicate.chunks;
  if (log_disk)
    start_replicator();
  else
    go_without_replica();
}

void group_state::tell_directory() {
  auto x = lead;
  x.leads = term != 0;
  if ((is_cluster() || lead.group == files_group) && replicator)
    x.store = store;
  self->send(contacts.directory, std::move(x));
}

// -- handlers -----------------------------------------------------------------

void group_state::on_lead(const lead_change& x) {
  if (x.term < claimed_term)
    return;
  lead.term = x.term;
  if (contacts.links)
    self->send(contacts.links, x);
  if (contacts.observer)
    self->send(contacts.observer, x);
  newest = x;
  if (!x.ready || x.term != resume_term)
    resume_term = 0;
  if (term != 0 && (!x.ready || x.term != term)) {
    log::info("{} is no longer led by this manager", options.replicate.group);
    cease_to_lead();
  }
  if (x.ready && term == 0 && resume_term == 0) {
    if (x.term == led_term) {
      // Leadership was being handed over, but nobody took it.
      resume_term = x.term;
      resume_lead();
    } else {
      term = x.term;
      begin_to_lead();
    }
  }
  if (lead.tracker)
    self->send(lead.tracker, x);
  tell_directory();
}

void group_state::on_claim(const lead_claim& x) {
  if (x.term < newest.term || (x.term == newest.term && replicator))
    return;
  claimed_term = x.term;
  on_lead({x.term, x.leader, false, false, options.replicate.group});
}

void group_state::on_roster(group_roster& x) {
  if (contacts.links)
    self->send(contacts.links, x);
  if (contacts.observer)
    self->send(contacts.observer, std::move(x));
}

void group_state::on_facts(cluster_facts& x) {
  if (replicator)
    self->send(replicator, x);
  if (lead.tracker)
    self->send(lead.tracker, x);
  if (lead.scheduler)
    self->send(lead.scheduler, x);
  facts = std::move(x);
}

void group_state::begin_to_lead() {
  log::info("{} is led by this manager in term {}", options.replicate.group,
            term);
  led_term = term;
  lead_since_ms = wall_clock_ms();
  // Each leader marks the bucket before it lets anybody write there.
  options.files.awaits_mark = std::make_shared<std::atomic<bool>>(
    lead.group == files_group && options.files.policy.bucket);
  lead.files = caf::actor_cast<api_actor>(
    self->spawn<caf::monitored>(file_desk, options.files, store, replicator,
                                api_actor{contacts.directory}));
  if (lead.group == files_group) {
    lead.collector = caf::actor_cast<caf::actor>(self->spawn<caf::monitored>(
      file_collector, options.files, api_actor{contacts.directory}));
    return;
  }
  if (is_cluster()) {
    // Needs a thread of its own: while it is blocked, nodes look silent to it.
    lead.centre = options.threads
                    ? self->spawn<caf::detached + caf::monitored>(
                        information_centre, options.observe, store, replicator)
                    : self->spawn<caf::monitored>(
                        information_centre, options.observe, store, replicator);
    lead.placer
      = self->spawn<caf::monitored>(service_placer, options.place, store,
                                    replicator, api_actor{contacts.directory});
    if (contacts.monitor)
      self->send(contacts.monitor, caf::actor_cast<node_listener>(lead.placer));
    lead.regenerator = self->spawn<caf::monitored>(
      regenerator, options.regenerate, store,
      caf::actor_cast<proposer_actor>(lead.centre));
    lead.triggers = caf::actor_cast<api_actor>(
      self->spawn<caf::monitored>(trigger_scheduler, options.start, store,
                                  replicator, api_actor{contacts.directory}));
    return;
  }
  auto follow = options.follow;
  follow.cluster = api_actor{contacts.directory};
  follow.files = lead.files;
  follow.store_policy = [x = options.files] { return x.current_policy(); };
  lead.tracker = self->spawn<caf::monitored>(task_tracker, std::move(follow),
                                             store, replicator);
  auto accept = options.accept;
  accept.cluster = api_actor{contacts.directory};
  accept.facts = facts;
  accept.awaits_nodes = static_cast<bool>(contacts.monitor);
  lead.scheduler = self->spawn<caf::monitored>(job_scheduler, accept, store,
                                               replicator, lead.tracker);
  lead.flows = caf::actor_cast<run_listener>(self->spawn<caf::monitored>(
    flow_scheduler, lead.group, store, replicator, lead.scheduler, lead.tracker,
    api_actor{contacts.directory},
    run_limits{.max_payload_bytes = accept.max_payload_bytes}));
  lead.journals
    = self->spawn<caf::monitored>(service_store, lead.group, store, replicator);
  client_desk_options serve;
  serve.group = lead.group;
  serve.lease = options.follow.lease;
  lead.desk = caf::actor_cast<api_actor>(self->spawn<caf::monitored>(
    client_desk, serve, store, lead.tracker, lead.scheduler));
  if (facts)
    self->send(lead.tracker, *facts);
  if (!contacts.monitor)
    return;
  self->send(contacts.monitor, caf::actor_cast<node_listener>(lead.tracker));
  self->send(contacts.monitor, caf::actor_cast<node_listener>(lead.scheduler));
}

void group_state::cease_to_lead() {
  term = 0;
  if (lead.tracker) // It must not start anything else.
    self->send(lead.tracker, lead_change{});
  auto former = std::exchange(lead, lead_info{});
  lead.group = former.group;
  lead.replicator = former.replicator;
  lead.term = former.term;
  // The former actors learn that pending requests failed, and pass that on.
  retired.emplace(++retirements, std::move(former));
  self->delayed_send(self, options.grace, atom::retire::value, retirements);
}

void group_state::on_retire(uint64_t number) {
  auto former = retired.extract(number);
  if (former.empty())
    return;
  stop(number, former.mapped(), caf::exit_reason::user_shutdown);
  self->delayed_send(self, options.end_timeout, atom::overdue::value, number);
}

void group_state::on_overdue(uint64_t number) {
  auto lives = [&](auto& x) { return x.second == number; };
  if (std::any_of(ending.begin(), ending.end(), lives))
    self->quit(caf::make_error(
      caf::sec::runtime_error,
      options.replicate.group
        + ": actors from its previous term as leader did not stop"));
}

void group_state::on_exit(const caf::exit_msg& x) {
  if (!replicator)
    return self->quit(x.reason);
  // The replicator goes last: the others report to it. This actor ends with it.
  stopping = true;
  stop(0, lead, x.reason);
  for (auto& [number, former] : retired)
    stop(number, former, x.reason);
  self->send_exit(replicator, x.reason);
}

void group_state::on_down(const caf::down_msg& x) {
  for (auto& [child, handle] : children_of(lead))
    if (handle.address() == x.source && !stopping)
      return on_lead_failure(child, x.reason);
  if (!replicator || x.source != replicator.address()) {
    if (ending.erase(x.source) > 0)
      resume_lead();
    return;
  }
  if (stopping || !outlives_replica(x.reason))
    return self->quit(x.reason);
  replace_replica(x.reason);
}

void group_state::stop(uint64_t retirement, const lead_info& x,
                       const caf::error& why) {
  for (auto& [unused, child] : children_of(x)) {
    // Monitors it again, because it may have ended already.
    if (ending.emplace(child.address(), retirement).second)
      self->monitor(child);
    self->send_exit(child, why);
  }
}

// -- group --------------------------------------------------------------------

group_impl::behavior_type group(observed_pointer<group_impl, group_state> self,
                                group_options options, group_contacts contacts,
                                std::shared_ptr<log_store> log,
                                std::shared_ptr<tables> store) {
  self->state.init(std::move(options), std::move(contacts), std::move(log),
                   std::move(store));
  self->set_exit_handler([self](caf::exit_msg& x) { self->state.on_exit(x); });
  self->set_down_handler(
    [self](const caf::down_msg& x) { self->state.on_down(x); });
  return {
    [self](const lead_change& x) { self->state.on_lead(x); },
    [self](const lead_claim& x) { self->state.on_claim(x); },
    [self](group_roster& x) { self->state.on_roster(x); },
    [self](cluster_facts& x) { self->state.on_facts(x); },
    [self](atom::transfer, uint64_t to) {
      if (self->state.replicator)
        self->send(self->state.replicator, atom::transfer::value, to);
    },
    [self](atom::retire, uint64_t number) { self->state.on_retire(number); },
    [self](atom::overdue, uint64_t number) { self->state.on_overdue(number); },
    [self](atom::reopen) { self->state.on_reopen(); },
    [self](const proto::Request& x) { return self->state.on_request(x); },
  };
}

} // namespace coppice
