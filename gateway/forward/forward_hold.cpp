// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// How a forwarder holds requests, and when it delivers them.

#include "gateway/forward/forward_core.hpp"
#include "gateway/http/problem.hpp"

#include <utility>
#include <vector>

namespace coppice::forward {

namespace {

http::response too_many_waiting_response(const std::string& name) {
  return http::problem(503, "overloaded",
                       "the service '" + name
                         + "' cannot be reached at this time, and too many "
                           "requests are already waiting for it");
}

} // namespace

void forwarder::core::admit(const forward_call_ptr& x) {
  auto& service = *find(x->service);
  auto now = std::chrono::steady_clock::now();
  // Requests that already wait go first.
  if (service.held.size() == 0)
    if (auto place = service.pick(*x, now)) {
      x->deliver(service.route, *place);
      return;
    }
  auto& route = *service.route;
  auto until = now + route.hold;
  if ((draining && !service.places.has_ready())
      || !service.held.add(x->number, x->bytes(), until,
                           {route.hold_requests, route.hold_bytes})) {
    ++counts.refused;
    x->answer(too_many_waiting_response(x->service));
    return;
  }
  x->held_until = until;
  x->was_held = true;
  x->note_held(now);
  ++counts.held;
  service.calls.emplace(x->number, x);
  // With sticky sessions, earlier requests may be waiting for a different
  // instance.
  if (route.sticky && service.burst > 0)
    pump(service);
  if (route.held_on_disk && holds(*x))
    x->keep();
  hasten();
}

void forwarder::core::hold_again(const forward_call_ptr& x) {
  auto* service = find(x->service);
  if (!service) {
    x->answer(no_such_service(x->service));
    return;
  }
  if (auto closed = refuse_closed(*service->route);
      closed && !x->is_on_disk() && !x->may_have_had_effect())
    return x->answer(std::move(*closed));
  auto now = std::chrono::steady_clock::now();
  auto until = x->held_until.value_or(now + service->route->hold);
  x->held_until = until;
  x->unmark();
  if (service->held.size() == 0 && now < until)
    if (auto place = service->pick(*x, now))
      return x->deliver(service->route, *place);
  counts.held += std::exchange(x->was_held, true) ? 0 : 1;
  x->note_held(now);
  service->held.put_back(x->number, x->bytes(), until);
  service->calls.emplace(x->number, x);
  pump(*service);
  // Write a request to disk only if it has to wait.
  if (service->route->held_on_disk && holds(*x))
    x->keep();
  hasten();
}

void forwarder::core::pump(service_state& x) {
  auto now = std::chrono::steady_clock::now();
  while (auto number = x.held.oldest())
    if (!try_held(x, *number, now))
      break;
  // A request that waits for its busy sticky instance must not block requests
  // to the other instances.
  if (x.route->sticky && x.burst > 0 && x.places.has_ready())
    for (auto number : x.held.all())
      try_held(x, number, now);
}

bool forwarder::core::try_held(service_state& x, uint64_t number, time now) {
  auto call = x.calls.at(number);
  auto place = x.burst > 0 ? x.pick(*call, now) : std::nullopt;
  if (!place)
    return false;
  --x.burst;
  x.held.remove(number);
  x.calls.erase(number);
  call->deliver(x.route, *place);
  return true;
}

void forwarder::core::dismiss_held(service_state& x) {
  auto closed = refuse_closed(*x.route);
  if (!closed)
    return;
  for (auto number : x.held.all()) {
    // Ending one call may have delivered a later one in this list.
    auto found = x.calls.find(number);
    if (found == x.calls.end() || found->second->is_on_disk())
      continue;
    auto call = found->second;
    if (call->may_have_had_effect())
      call->give_up();
    else
      call->answer(*closed);
  }
}

void forwarder::core::expire(service_state& x, time now) {
  give_up(x, x.held.expired(now));
}

void forwarder::core::park(service_state& x, time now) {
  // With a ready instance, the held requests are delivered soon. Without one,
  // they may still be waiting when this process ends.
  if (x.places.has_ready() && now < parks_at)
    return;
  for (auto number : x.held.all()) {
    // Ending one call may have delivered a later one in this list.
    auto found = x.calls.find(number);
    if (found == x.calls.end())
      continue;
    auto call = found->second;
    call->park();
  }
}

void forwarder::core::give_up(service_state& x,
                              const std::vector<uint64_t>& numbers) {
  for (auto number : numbers) {
    // Ending one call may have delivered a later one in this list.
    auto found = x.calls.find(number);
    if (found == x.calls.end())
      continue;
    auto call = found->second;
    call->give_up();
  }
}

} // namespace coppice::forward
