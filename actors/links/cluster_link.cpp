// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/links/cluster_link.hpp"

#include "actors/links/home_manager.hpp"
#include "actors/replies.hpp"
#include "runtime/lease/lease_rules.hpp"
#include "runtime/os/log.hpp"
#include "runtime/request/request_copies.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/request/shared_submit.hpp"
#include "runtime/text/duration.hpp"

#include <caf/actor_cast.hpp>
#include <caf/sec.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Pause after no manager could be reached.
constexpr auto dial_pause = std::chrono::milliseconds{200};

/// Elections drive nodes to the same manager. So often, one that reads files
/// asks for its own again.
constexpr auto homing_time = std::chrono::seconds{10};

/// How long a submit waits for others to share a request with, unless all
/// earlier ones are answered first.
constexpr auto gathering_time = std::chrono::milliseconds{2};

/// A long poll for services is answered when its own time is over. A manager
/// that takes this much longer is stuck.
constexpr auto poll_slack = std::chrono::milliseconds{3'000};

std::chrono::milliseconds longest_answer(const proto::Request& x,
                                         std::chrono::milliseconds longest) {
  if (!x.has_services())
    return longest;
  auto wait = std::clamp<int64_t>(x.services().wait_ms(), 0, longest.count());
  return std::min(longest, std::chrono::milliseconds{wait} + poll_slack);
}

/// Returns the kind of *x*, for the log.
std::string kind_of(const proto::Request& x) {
  auto* field = proto::Request::descriptor()->FindFieldByNumber(x.kind_case());
  return field ? field->name() : "nothing";
}

constexpr auto connection_lost
  = "the manager that was asked can no longer be reached; whether the request "
    "took effect is unknown";

constexpr auto no_manager = "no manager of the cluster can be reached";

} // namespace

// -- handlers -----------------------------------------------------------------

caf::result<proto::Reply> cluster_link_state::on_request(proto::Request& x) {
  if (x.has_lease_tasks() && is_recall(x.lease_tasks()))
    forget(x);
  if (x.has_read_files() && self->clock().now() >= homing_at) {
    homing_at = self->clock().now() + homing_time;
    wants_home = true;
    directory = nullptr;
  }
  auto number = ++last_question;
  question q;
  q.request = std::move(x);
  q.answer = self->make_response_promise<proto::Reply>();
  q.patience_ends = self->clock().now() + options.patience;
  q.pause = options.first_pause;
  auto promise = q.answer;
  auto key = submits_in_flight > 0 ? sharing_key(q.request) : std::nullopt;
  open.emplace(number, std::move(q));
  if (key)
    gather(number, *key);
  else
    attempt(number);
  return promise;
}

void cluster_link_state::gather(uint64_t number, const std::string& key) {
  if (gathered.empty())
    self->delayed_send(self, gathering_time, caf::flush_atom::value);
  open.at(number).at = phase::pausing;
  gathered[key].push_back(number);
}

void cluster_link_state::flush() {
  std::vector<std::vector<uint64_t>> batches;
  for (auto& [key, numbers] : std::exchange(gathered, {})) {
    batch_room room{shared_submit_limit};
    for (auto number : numbers) {
      if (!directory)
        attempt(number);
      else if (room.begins_batch(open.at(number).request.ByteSizeLong()))
        batches.push_back({number});
      else
        batches.back().push_back(number);
    }
  }
  for (auto& numbers : batches)
    send(numbers);
}

void cluster_link_state::on_retry(uint64_t number) {
  if (open.contains(number))
    attempt(number);
}

void cluster_link_state::on_give_up(uint64_t number) {
  auto x = open.find(number);
  if (x != open.end() && x->second.at != phase::asked)
    settle(number, refusal(ec::unreachable, no_manager));
}

void cluster_link_state::on_connect() {
  connecting = !directory && std::any_of(open.begin(), open.end(), [](auto& x) {
    return x.second.at == phase::searching;
  });
  if (!connecting)
    return;
  auto failed = [this](const caf::error&) {
    self->delayed_send(self, dial_pause, caf::connect_atom::value);
  };
  self
    ->request(options.finder, caf::duration{find_timeout},
              caf::connect_atom::value,
              std::string{std::exchange(wants_home, false) ? home_manager : ""})
    .then([this](directory_actor& x) { on_manager(std::move(x)); }, failed);
}

void cluster_link_state::on_manager(directory_actor x) {
  connecting = false;
  directory = caf::actor_cast<api_actor>(x);

  self->demonitor(directory.address()); // It may be the same as before.
  self->monitor(directory);
  // Not those that pause: they were refused, and have a timer of their own.
  for (auto& [number, y] : open)
    if (y.at == phase::searching)
      attempt(number);
}

void cluster_link_state::on_down(const caf::down_msg& x) {
  if (directory && directory.address() == x.source)
    directory = nullptr;
  // CAF does not fail the requests that were sent there.
  std::vector<uint64_t> lost;
  for (auto& [number, y] : open)
    if (y.at == phase::asked && y.whom == x.source)
      lost.push_back(number);
  for (auto number : lost) {
    auto& y = open.at(number);
    if (is_repeatable(y.request) && again(number, y))
      continue;
    settle(number, changes_nothing(y.request)
                     ? refusal(ec::unreachable, no_manager)
                     : refusal(ec::deadline_exceeded, connection_lost));
  }
}

// -- parts --------------------------------------------------------------------

void cluster_link_state::attempt(uint64_t number) {
  auto& x = open.at(number);
  if (!directory) {
    x.at = phase::searching;
    auto left = std::max(x.patience_ends - self->clock().now(),
                         caf::actor_clock::duration_type{0});
    if (!std::exchange(x.gives_up, true))
      self->delayed_send(self, left, link_give_up{number});
    if (!std::exchange(connecting, true))
      self->send(self, caf::connect_atom::value);
    return;
  }
  send({number});
}

void cluster_link_state::send(const std::vector<uint64_t>& numbers) {
  proto::Request request;
  std::vector<std::pair<uint64_t, uint32_t>> tries;
  for (auto number : numbers) {
    auto& x = open.at(number);
    x.at = phase::asked;
    x.whom = directory.address();
    tries.emplace_back(number, ++x.attempt);
    number_copy(x.request, 1);
    request.MergeFrom(x.request);
  }
  request.set_cluster_id(*options.cluster_id);
  submits_in_flight += request.has_submit() ? 1 : 0;
  auto for_each_open = [this, tries, submits = request.has_submit()](auto fun) {
    for (size_t i = 0; i < tries.size(); ++i)
      if (is_current(tries[i].first, tries[i].second))
        fun(tries[i].first, static_cast<int>(i));
    if (submits && --submits_in_flight == 0)
      flush();
  };
  caf::duration longest{longest_answer(request, options.answer)};
  self->request(directory, longest, std::move(request))
    .then(
      [this, for_each_open, is_shared = tries.size() > 1](proto::Reply& reply) {
        for_each_open([&](uint64_t number, int place) {
          auto own = is_shared ? take_share(reply, place) : std::move(reply);
          on_reply(number, own);
        });
      },
      [this, for_each_open](caf::error& why) {
        for_each_open([&](uint64_t number, int) { on_error(number, why); });
      });
}

bool cluster_link_state::is_current(uint64_t number, uint32_t attempt) const {
  auto x = open.find(number);
  return x != open.end() && x->second.at == phase::asked
         && x->second.attempt == attempt;
}

void cluster_link_state::on_reply(uint64_t number, proto::Reply& reply) {
  auto& x = open.at(number);
  keep_accepted(x.earlier, reply);
  auto problem = passing_refusal(reply, x.request);
  if (problem)
    x.earlier = reply;
  if (reply.is_cut_off() || (problem && problem->code == ec::not_leader))
    look_elsewhere(x);
  // The next manager may know more; in an outage none does.
  if (reply.is_cut_off() && x.attempt < 3 && again(number, x))
    return;
  auto is_safe
    = problem
      && (is_repeatable(x.request) || was_untouched(x.request, *problem));
  if (!is_safe || !again(number, x))
    settle(number, std::move(reply));
}

void cluster_link_state::on_error(uint64_t number, const caf::error& why) {
  auto said = changes_nothing(open.at(number).request) ? lost_read(why)
                                                       : unknown_outcome(why);
  if (why != caf::sec::request_timeout) {
    settle(number, refusal(to_error(said)));
    return;
  }
  auto& x = open.at(number);
  log::warn("{}: no manager answered a request within {} ({})", name,
            format_duration(longest_answer(x.request, options.answer)),
            kind_of(x.request));
  look_elsewhere(x);
  settle(number, refusal(ec::deadline_exceeded,
                         "the cluster did not answer in time; whether a change"
                         " took effect is unknown"));
}

void cluster_link_state::look_elsewhere(const question& x) {
  if (directory && x.whom == directory.address())
    directory = nullptr;
}

bool cluster_link_state::again(uint64_t number, question& x) {
  auto now = self->clock().now();
  if (now + x.pause >= x.patience_ends)
    return false;
  // The last try may have obtained leases, although a late answer to it is
  // ignored. So the next one is not the first.
  x.request.clear_is_first();
  x.at = phase::pausing;
  self->delayed_send(self, x.pause, link_retry{number});
  x.pause = std::min(x.pause * 2, options.last_pause);
  return true;
}

void cluster_link_state::forget(const proto::Request& recall) {
  std::vector<uint64_t> numbers;
  for (auto& [number, x] : open) {
    if (!is_recalled(x.request.lease_tasks(), recall.lease_tasks()))
      continue;
    // A manager still answers the requests that it has; they are not repeated.
    x.patience_ends = self->clock().now();
    if (x.at != phase::asked)
      numbers.push_back(number);
    else if (!directory || x.whom != directory.address())
      caf::anon_send(caf::actor_cast<api_actor>(x.whom), recall);
  }
  proto::Reply nothing;
  nothing.mutable_lease_tasks();
  for (auto number : numbers)
    settle(number, nothing);
}

void cluster_link_state::settle(uint64_t number, proto::Reply x) {
  auto found = open.extract(number);
  if (!found.empty())
    found.mapped().answer.deliver(std::move(x));
}

// -- cluster_link -------------------------------------------------------------

cluster_link_impl::behavior_type
cluster_link(observed_pointer<cluster_link_impl, cluster_link_state> self,
             cluster_link_options options) {
  self->state.options = std::move(options);
  self->set_down_handler(
    [self](const caf::down_msg& x) { self->state.on_down(x); });
  return {
    [self](proto::Request& x) { return self->state.on_request(x); },
    [self](link_retry x) { self->state.on_retry(x.number); },
    [self](link_give_up x) { self->state.on_give_up(x.number); },
    [self](caf::flush_atom) { self->state.flush(); },
    [self](caf::connect_atom) { self->state.on_connect(); },
  };
}

} // namespace coppice
