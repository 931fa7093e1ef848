// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/links/worker_link.hpp"

#include "actors/links/home_manager.hpp"
#include "config/node/values.hpp"
#include "runtime/health/node_card.hpp"
#include "runtime/os/log.hpp"

#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <set>
#include <utility>

namespace coppice {

namespace {

/// Added to the deadline for dialling, because CAF's own handshake has none.
constexpr auto dial_slack = std::chrono::milliseconds{500};

/// How long a manager may take to name the others.
constexpr auto others_timeout = std::chrono::seconds{10};

} // namespace

caf::result<directory_actor> worker_link_state::dial(const std::string& group) {
  auto promise = self->make_response_promise<directory_actor>();
  auto is_home = group == home_manager;
  auto& x = searches[++last_number] = {promise, is_home ? "" : group};
  auto turn = is_home ? options.home % options.managers.size() : turns[group];
  for (size_t i = 0; i < managers.size(); ++i)
    x.untried.push_back(managers[(turn + i) % managers.size()]);
  go_on(last_number);
  return promise;
}

void worker_link_state::go_on(uint64_t number) {
  auto& x = searches.at(number);
  for (; !x.has_hope && !x.untried.empty(); x.untried.pop_front()) {
    auto& next = dialling(x.untried.front());
    x.has_hope = next.searches.insert(number).second && !next.is_overdue;
  }
  // A manager that has refused may be back long before a silent one is.
  if (!x.has_hope && x.failure)
    searches.extract(number).mapped().answer.deliver(x.failure);
}

worker_link_state::line& worker_link_state::dialling(const host_port& address) {
  auto& x = lines[to_string(address)];
  if (x.dial != 0)
    return x;
  x.dial = ++last_number;
  self->delayed_send(self, options.head_start, atom::dial::value,
                     to_string(address), x.dial);
  self
    ->request(x.middleman, caf::duration{options.patience + dial_slack},
              caf::connect_atom::value, address.host, address.port)
    .then(
      [this, address](const caf::node_id& process, caf::strong_actor_ptr& peer,
                      const std::set<std::string>& interface) {
        activities().name_peer(process, "manager " + to_string(address));
        auto wanted = self->system().message_types<directory_actor>();
        if (peer && self->system().assignable(interface, wanted))
          return settle(address, caf::actor_cast<directory_actor>(peer));
        log::warn("worker_link found no manager of a compatible version at {}",
                  to_string(address));
        settle(address,
               caf::make_error(caf::sec::unexpected_actor_messaging_interface));
      },
      [this, address](caf::error& err) {
        log::debug("worker_link cannot reach {}", to_string(address));
        settle(address, std::move(err));
      });
  return x;
}

void worker_link_state::on_overdue(const std::string& address,
                                   uint64_t number) {
  auto& x = lines.at(address);
  if (x.dial != number)
    return;
  x.is_overdue = true;
  for (auto waiting : x.searches)
    if (auto i = searches.find(waiting); i != searches.end()) {
      i->second.has_hope = false;
      go_on(waiting);
    }
}

void worker_link_state::settle(const host_port& address,
                               const caf::expected<directory_actor>& found) {
  auto& x = lines.at(to_string(address));
  x.dial = 0;
  auto was_overdue = std::exchange(x.is_overdue, false);
  if (found)
    ask_for_others(*found);
  for (auto number : std::exchange(x.searches, {})) {
    auto i = searches.find(number);
    if (i == searches.end())
      continue;
    auto& y = i->second;
    if (found) {
      // Callers that ask again know that this one does not lead.
      turns[y.group] = static_cast<size_t>(std::ranges::find(managers, address)
                                           - managers.begin() + 1);
      y.answer.deliver(*found);
      searches.erase(i);
    } else {
      y.failure = found.error();
      y.has_hope = y.has_hope && was_overdue;
      go_on(number);
    }
  }
}

void worker_link_state::on_nodes(const node_news& x) {
  for (auto& row : *x.rows) {
    learned.erase(row.start.node);
    auto card = decode_card(row.card);
    auto is_gone
      = row.state == node_state::left || row.state == node_state::forgotten;
    if (card.manager() && !is_gone)
      learn(row.start.node, card.address());
  }
  update_managers();
}

void worker_link_state::ask_for_others(const directory_actor& x) {
  if (!learned.empty())
    return;
  proto::Request wanted;
  wanted.mutable_nodes()->set_part(proto::NodesRequest::MANAGERS);
  self->request(x, caf::duration{others_timeout}, std::move(wanted))
    .then(
      [this](const proto::Reply& reply) {
        if (!learned.empty())
          return; // The node list came first.
        for (auto& node : reply.nodes().nodes())
          if (node.manager() && node.state() != to_string(node_state::left))
            learn(node.name(), node.address());
        update_managers();
      },
      [](const caf::error&) {
        // The next manager that is found is asked as well.
      });
}

void worker_link_state::learn(const std::string& node,
                              const std::string& address) {
  if (auto where = parse_host_port(address))
    learned.emplace(node, std::move(where.value()));
}

void worker_link_state::update_managers() {
  managers = options.managers;
  for (auto& [node, where] : learned)
    if (std::find(managers.begin(), managers.end(), where) == managers.end())
      managers.push_back(where);
  // Not at the first dial: by then, commands may have used up the limit of
  // threads.
  for (auto& address : managers)
    if (auto& x = lines[to_string(address)].middleman; !x) {
      x = options.make_dialler();
      // A middleman ignores all exit reasons but this one.
      self->attach_functor(
        [x] { caf::anon_send_exit(x, caf::exit_reason::kill); });
    }
}

worker_link_actor::behavior_type
worker_link(observed_pointer<worker_link_actor, worker_link_state> self,
            worker_link_options options) {
  self->state.options = std::move(options);
  self->state.update_managers();
  // Or a manager that is connected already would win the first search for it.
  auto& known = self->state.options;
  self->state.dialling(known.managers[known.home % known.managers.size()]);
  return {
    [self](caf::connect_atom, const std::string& group) {
      return self->state.dial(group);
    },
    [self](const node_news& x) { self->state.on_nodes(x); },
    [self](atom::dial, const std::string& address, uint64_t number) {
      self->state.on_overdue(address, number);
    },
  };
}

} // namespace coppice
