// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/directory/directory.hpp"

#include "actors/links/home_manager.hpp"
#include "actors/replies.hpp"
#include "runtime/access/client_rights.hpp"
#include "runtime/group_name.hpp"
#include "runtime/os/log.hpp"
#include "runtime/release.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/request/request_table.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/tables/formats.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

namespace coppice {

namespace {

/// Time limit for a registration, including the commit.
constexpr auto hello_timeout = std::chrono::seconds{30};

constexpr auto stop_delay = std::chrono::milliseconds{100};

/// How long a former leader may take to report the outcome of a change.
constexpr auto last_word = std::chrono::seconds{2};

/// Sent as `not_leader`, so that the node behaves as in an outage.
constexpr auto namesake_cluster
  = "the managers belong to another cluster of the same name";

constexpr auto leader_lost_in_a_change
  = "the leading manager can no longer be reached, or no longer leads; whether "
    "the request took effect is unknown";

constexpr auto leader_lost
  = "the leading manager can no longer be reached, or no longer leads";

} // namespace

// -- handlers -----------------------------------------------------------------

proto::Reply directory_state::stop_own_node() {
  proto::Reply reply;
  reply.mutable_stop()->set_node(options.node);
  log::info("node {} will stop: a client requested it", options.node);
  // The connection ends with the node, so the answer must leave first.
  self->delayed_send(self, stop_delay, atom::retire::value);
  return reply;
}

caf::result<proto::Reply> directory_state::on_request(proto::Request& x) {
  if (x.has_stop())
    return stop_own_node();
  if (!accepts_cluster_id(x.cluster_id()).value_or(true))
    return refusal(ec::not_leader, namesake_cluster);
  if (copies.is_overtaken(x))
    return refusal(ec::deadline_exceeded,
                   "a later copy of this request has arrived first");
  if (auto allowed = check_fleet_rights(x); !allowed)
    return refusal(allowed.error());
  if (auto checked = check_request(x); !checked)
    return refusal(checked.error());
  auto promise = self->make_response_promise<proto::Reply>();
  // Whether the client is connected to this actor. Another manager would have
  // set the request's group, and a CLIENT_PORT its role.
  auto is_direct = x.group().empty() && x.role() == proto::TOKEN_ROLE_UNKNOWN;
  std::shared_ptr<proto::KnownAddresses> known{x.release_known_addresses()};
  auto answer = [this, promise, is_direct, known,
                 is_stale = x.stale()](proto::Reply& reply) mutable {
    mark_incomplete(reply, is_stale);
    if (known && !is_stale)
      add_addresses(*known, reply);
    if (reply.has_stop() && is_direct)
      reply.mutable_stop()->set_is_forwarded(reply.stop().node()
                                             != options.node);
    promise.deliver(std::move(reply));
  };
  if (x.group().empty() || x.has_chunks()) {
    admit(x, answer);
    return promise;
  }
  // Another manager believes that this one leads. If not, it must look again: a
  // request that is forwarded further could run in circles.
  auto lead = leads.find(x.group());
  if (lead != leads.end() && lead->second.leads)
    ask_here(lead->second, std::move(x), answer);
  else
    promise.deliver(not_leader(x.group()));
  return promise;
}

caf::result<proto::ManagerHello, peer_actors>
directory_state::on_manager(proto::ManagerHello& x, caf::strong_actor_ptr& from,
                            peer_actors& replicas) {
  if (links)
    return self->delegate(links, std::move(x), std::move(from),
                          std::move(replicas));
  auto promise
    = self->make_response_promise<proto::ManagerHello, peer_actors>();
  proto::ManagerHello answer;
  set_error(*answer.mutable_error(),
            {ec::invalid_argument,
             "node " + options.node + " has no cluster.managers"});
  promise.deliver(std::move(answer), peer_actors{});
  return promise;
}

caf::result<proto::Welcome, job_scheduler_actor, task_tracker_actor>
directory_state::on_hello(proto::Hello& x, worker_actor& from) {
  auto promise
    = self->make_response_promise<proto::Welcome, job_scheduler_actor,
                                  task_tracker_actor>();
  auto refuse = [&](ec code, std::string why) {
    proto::Welcome welcome;
    set_error(*welcome.mutable_error(), {code, std::move(why)});
    promise.deliver(std::move(welcome), job_scheduler_actor{},
                    task_tracker_actor{});
    return promise;
  };
  if (x.protocol() != protocol_version)
    return refuse(ec::protocol_violation,
                  "node " + x.node() + " speaks protocol "
                    + std::to_string(x.protocol()) + ", node " + options.node
                    + " speaks " + std::to_string(protocol_version));
  if (x.cluster() != options.cluster)
    return refuse(ec::invalid_argument,
                  other_cluster(options.cluster, x.node(), x.cluster()));
  if (x.format() < oldest_served_format) {
    auto why = unsupported_node(x.node());
    return refuse(why.code, std::move(why.message));
  }
  auto group = shard_group(x.shard());
  auto lead = leads.find(group);
  if (lead == leads.end() || !lead->second.tracker) {
    note_stray(x.node(), group);
    return refuse(ec::not_leader, not_leader(group).error().message());
  }
  if (auto is_ours = accepts_cluster_id(x.cluster_id());
      !is_ours.value_or(false))
    return refuse(ec::not_leader,
                  is_ours
                    ? namesake_cluster
                    : "this manager does not know the id of its cluster yet");
  self->request(lead->second.tracker, hello_timeout, std::move(x), from)
    .then(
      [answers = lead->second, promise](proto::Welcome& welcome) mutable {
        promise.deliver(std::move(welcome),
                        job_scheduler_actor{answers.scheduler},
                        task_tracker_actor{answers.tracker});
      },
      [promise](caf::error& err) mutable {
        proto::Welcome welcome;
        *welcome.mutable_error() = unknown_outcome(err);
        promise.deliver(std::move(welcome), job_scheduler_actor{},
                        task_tracker_actor{});
      });
  return promise;
}

caf::result<proto::RegistrationReply, information_centre_actor>
directory_state::on_register(proto::Registration& x,
                             state_monitor_actor& from) {
  auto promise = self->make_response_promise<proto::RegistrationReply,
                                             information_centre_actor>();
  auto lead = leads.find(cluster_group);
  if (lead == leads.end() || !lead->second.centre) {
    if (x.cluster() == options.cluster && x.protocol() == protocol_version)
      note_stray(x.node(), cluster_group);
    proto::RegistrationReply reply;
    *reply.mutable_error() = not_leader(cluster_group).error();
    promise.deliver(std::move(reply), information_centre_actor{});
    return promise;
  }
  self->request(lead->second.centre, hello_timeout, std::move(x), from)
    .then(
      [centre = lead->second.centre,
       promise](proto::RegistrationReply& reply) mutable {
        auto found = reply.has_error() ? information_centre_actor{}
                                       : information_centre_actor{centre};
        promise.deliver(std::move(reply), std::move(found));
      },
      [promise](caf::error& err) mutable {
        proto::RegistrationReply reply;
        *reply.mutable_error() = unknown_outcome(err);
        promise.deliver(std::move(reply), information_centre_actor{});
      });
  return promise;
}

caf::result<directory_actor> directory_state::on_find(std::string& group) {
  if (links && !group.empty() && group != home_manager)
    return self->delegate(links, caf::connect_atom::value, std::move(group));
  return caf::actor_cast<directory_actor>(self);
}

void directory_state::on_lead(lead_info& x) {
  auto& known = leads[x.group];
  auto has_led = known.leads;
  known = std::move(x);
  if (has_led && !known.leads)
    close_questions(known.group, self->address());
}

void directory_state::on_leader(leader_address& x) {
  auto& known = leaders[x.group];
  auto lost = known.directory && known.directory != x.directory
                ? known.directory.address()
                : caf::actor_addr{};
  auto former = std::exchange(known, std::move(x)).peers;
  for (auto& [member, peer] : former)
    if (auto i = known.peers.find(member);
        i == known.peers.end() || i->second != peer)
      close_questions(chunks_folder_name, peer.address());
  if (lost)
    close_questions(known.group, lost);
}

void directory_state::close_questions(const std::string& group,
                                      const caf::actor_addr& whom) {
  std::vector<uint64_t> open;
  for (auto& [number, asked] : questions)
    if (asked.group == group && asked.whom == whom) {
      if (asked.hasty && whom != self->address())
        open.push_back(number);
      else
        self->delayed_send(self, last_word, atom::overdue::value, number);
    }
  for (auto number : open)
    give_up(number);
}

void directory_state::give_up(uint64_t number) {
  auto open = questions.extract(number);
  if (open.empty())
    return;
  auto& asked = open.mapped();
  auto reply = asked.harmless
                 ? refusal(ec::not_leader, leader_lost)
                 : refusal(ec::deadline_exceeded, leader_lost_in_a_change);
  asked.answer(reply);
}

// -- the groups ---------------------------------------------------------------

void directory_state::mark_incomplete(proto::Reply& x, bool is_stale) const {
  if (is_stale && !x.has_error() && x.incomplete().empty()
      && (x.has_age_ms() ? x.age_ms() != 0 : x.has_managers()))
    x.set_incomplete("it comes from the copy of manager " + options.node
                     + ", which may be out of date");
  if (!x.has_shards() && !x.has_nodes())
    return;
  if (x.has_shards() && is_cut_off())
    x.set_incomplete("manager " + options.node
                     + " does not reach the leader of every group");
  x.set_is_cut_off(!is_stale
                   && (!x.mutable_incomplete()->empty() || is_cut_off()));
}

bool directory_state::is_cut_off() const {
  return std::ranges::any_of(leaders, [this](auto& x) {
    auto own = leads.find(x.first);
    return !x.second.directory && (own == leads.end() || !own->second.leads);
  });
}

void directory_state::note_stray(const std::string& node,
                                 const std::string& group) {
  auto x = leaders.find(group);
  if (x != leaders.end() && x->second.directory)
    options.strays->note(
      {x->second.node + " at " + x->second.address, node, group},
      self->clock().now());
}

std::string directory_state::lost_data() const {
  auto cluster = leaders.find(cluster_group);
  return cluster == leaders.end() ? std::string{} : cluster->second.lost_data;
}

proto::Reply directory_state::not_leader(const std::string& group) const {
  if (!options.is_manager)
    return refusal(ec::not_leader, "node " + options.node
                                     + " is not a manager; connect to one of "
                                     + options.managers + " (--connect)");
  if (auto loss = lost_data(); !loss.empty())
    return refusal(ec::not_leader, loss);
  if (auto damage = options.disk->damage(group); !damage.empty())
    return refusal(ec::not_leader, "node " + options.node + ": " + damage);
  auto first = leaders.find(cluster_group);
  if (first != leaders.end() && !first->second.awaited.empty())
    return refusal(ec::not_leader, "waiting for " + first->second.awaited
                                     + "; the first start needs all managers"
                                       " of cluster.managers");
  auto other = leaders.find(group);
  if (other != leaders.end() && !other->second.node.empty())
    return refusal(ec::not_leader,
                   group + " is led by node " + other->second.node + " at "
                     + other->second.address + ", not by " + options.node);
  auto is_removed = false;
  read_cluster([&](const table_view& view) {
    for (auto& x : get_managers(view))
      is_removed |= x.removed() && x.name() == options.node;
  });
  if (is_removed)
    return refusal(
      ec::not_leader,
      "manager " + options.node
        + " was removed from the cluster; ask another manager (--connect)");
  if (other != leaders.end() && other->second.managers > 0
      && other->second.connected * 2 <= other->second.managers)
    return refusal(
      ec::not_leader,
      std::to_string(other->second.connected) + " of "
        + std::to_string(other->second.managers)
        + " managers connected, no majority: there is no leader of " + group
        + ". Start the others; if they are lost for good, 'coppice restore' "
          "creates a new cluster from the data of node "
        + options.node);
  return refusal(ec::not_leader,
                 "node " + options.node + " knows no leader of " + group
                   + " at the moment: the managers are electing one, or no "
                     "majority of them can be reached");
}

directory_state::error_handler
directory_state::when_lost(const proto::Request& x, reply_handler f) {
  return [harmless = changes_nothing(x), f = std::move(f)](auto& why) {
    auto said = harmless ? lost_read(why) : unknown_outcome(why);
    auto reply = refusal(to_error(said));
    f(reply);
  };
}

void directory_state::ask(const std::string& group, proto::Request x,
                          reply_handler f) {
  auto lead = leads.find(group);
  if (x.stale() && lead != leads.end() && lead->second.replicator)
    return deliver(lead->second.replicator, std::move(x),
                   [loss = lost_data(), f = std::move(f)](proto::Reply& reply) {
                     if (reply.has_managers())
                       reply.mutable_managers()->set_lost_data(loss);
                     f(reply);
                   });
  if (lead != leads.end() && lead->second.leads && !x.stale())
    return ask_here(lead->second, std::move(x), f);
  auto other = leaders.find(group);
  if (other != leaders.end() && other->second.directory && !x.stale())
    return ask_other(other->second, std::move(x), std::move(f));
  auto reply = not_leader(group);
  f(reply);
}

directory_state::reply_handler
directory_state::open_question(const std::string& group, caf::actor_addr whom,
                               const proto::Request& x, reply_handler f) {
  auto number = ++last_question;
  questions.emplace(number, question{group, std::move(whom), changes_nothing(x),
                                     is_settled_by_asking(x), std::move(f)});
  return [this, number](proto::Reply& reply) {
    auto open = questions.extract(number);
    if (open.empty())
      return;
    // The leader that has met damage hands over, and its successor answers.
    if (open.mapped().harmless && open.mapped().whom == self->address()
        && leaders[open.mapped().group].managers > 1
        && code_of(reply.error()) == ec::corrupt_store)
      reply.mutable_error()->set_code(static_cast<uint32_t>(ec::not_leader));
    open.mapped().answer(reply);
  };
}

void directory_state::ask_other(const leader_address& to, proto::Request x,
                                reply_handler f) {
  x.set_group(to.group);
  auto settle
    = open_question(to.group, to.directory.address(), x, std::move(f));
  auto lost = when_lost(x, settle);
  self->request(to.directory, answer_timeout, std::move(x))
    .then([settle](proto::Reply& reply) { settle(reply); }, lost);
}

void directory_state::ask_here(const lead_info& to, proto::Request x,
                               const reply_handler& then) {
  // A replica that hangs on its disk answers nothing, but others take over.
  auto f = links ? open_question(to.group, self->address(), x, then) : then;
  if (!rule_of(x.kind_case()).barrier)
    return answer(to, std::move(x), f);
  auto lost = when_lost(x, f);
  auto proven
    = [this, group = to.group, f, x](const proto::Outcome& barrier) mutable {
        auto& lead = leads[group];
        if (!barrier.has_error() && lead.leads)
          return answer(lead, std::move(x), f);
        auto reply = not_leader(group);
        f(reply);
      };
  self->request(to.replicator, answer_timeout, atom::barrier::value)
    .then(proven, lost);
}

void directory_state::answer(const lead_info& to, proto::Request x,
                             const reply_handler& then) {
  auto& rule = rule_of(x.kind_case());
  auto f = noting(to, x, then);
  switch (answerer_in(to.group, rule)) {
    case request_answerer::directory:
      return answer_own(to, x, f);
    case request_answerer::replicator:
      return deliver(to.replicator, std::move(x), f);
    case request_answerer::information_centre:
      return deliver(to.centre, std::move(x), f);
    case request_answerer::service_placer:
      return deliver(to.placer, std::move(x), f);
    case request_answerer::regenerator:
      return deliver(to.regenerator, std::move(x), f);
    case request_answerer::job_scheduler:
      return deliver(to.scheduler, std::move(x), f);
    case request_answerer::task_tracker:
      if (x.has_change())
        x.mutable_change()->set_max_timeout_ms(max_timeout_of(x.change().id()));
      if (x.wants_waits() && (x.has_list() || x.has_get()))
        return deliver(to.scheduler, std::move(x), f);
      return deliver(to.tracker, std::move(x), f);
    case request_answerer::client_desk:
      return deliver(to.desk, std::move(x), f);
    case request_answerer::service_store:
      return deliver(to.journals, std::move(x), f);
    case request_answerer::trigger_scheduler:
      return deliver(to.triggers, std::move(x), f);
    case request_answerer::file_desk:
      if (x.store_files().has_uploader())
        add_file_cap(*x.mutable_store_files()->mutable_uploader());
      return deliver(to.files, std::move(x), f);
    case request_answerer::nobody:
      break;
  }
  auto reply
    = refusal(ec::protocol_violation, to.group + " does not know this request");
  f(reply);
}

// -- directory ----------------------------------------------------------------

directory_impl::behavior_type
directory(observed_pointer<directory_impl, directory_state> self,
          directory_options options) {
  self->state.options = std::move(options);
  return {
    [self](proto::Request& x) { return self->state.on_request(x); },
    [self](proto::Hello& x, worker_actor& from) {
      return self->state.on_hello(x, from);
    },
    [self](proto::Registration& x, state_monitor_actor& from) {
      return self->state.on_register(x, from);
    },
    [self](proto::ManagerHello& x, caf::strong_actor_ptr& from,
           peer_actors& replicas) {
      return self->state.on_manager(x, from, replicas);
    },
    [self](caf::connect_atom, std::string& group) {
      return self->state.on_find(group);
    },
    [self](atom::overdue, uint64_t number) { self->state.give_up(number); },
    [self](atom::tick, uint64_t walk) { self->state.on_walk_timer(walk); },
    [self](atom::retire) { self->state.options.stop(); },
    [self](lead_info& x) { self->state.on_lead(x); },
    [self](leader_address& x) { self->state.on_leader(x); },
    [self](peer_links_actor& x) { self->state.links = std::move(x); },
    [self](local_state_monitor_actor& x) {
      self->state.monitor = std::move(x);
    },
  };
}

} // namespace coppice
