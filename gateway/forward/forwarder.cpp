// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/forward/forwarder.hpp"

#include "gateway/forward/forward_core.hpp"
#include "gateway/forward/visitor_rules.hpp"
#include "gateway/http/problem.hpp"
#include "gateway/upstream/head_rules.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <utility>
#include <vector>

namespace coppice::forward {

namespace {

/// Maximum number of unknown services, since clients can ask for any name.
constexpr size_t most_unknown = 100;

/// Returns a stand-in for a service that may or may not exist.
service_route_ptr unknown_service(const std::string& name,
                                  std::chrono::milliseconds hold) {
  auto x = std::make_shared<service_route>();
  x->name = name;
  x->hold = hold;
  return x;
}

/// Refuses a request that *to* can never take.
std::optional<http::response> check_request(const http::request& x,
                                            const service_route& to) {
  if (x.method == "CONNECT")
    return http::problem(501, "not_implemented",
                         "services do not support CONNECT");
  if (to.max_body > 0 && x.body.size() > to.max_body)
    return http::problem(413, "body_too_large",
                         "the body has more than " + std::to_string(to.max_body)
                           + " bytes");
  if (!wants_websocket(x))
    return std::nullopt;
  if (to.is_native)
    return http::problem(501, "not_implemented",
                         "native services do not support WebSockets");
  if (x.method != "GET" || x.streamed || !x.body.empty())
    return http::problem(400, "bad_request",
                         "a WebSocket begins with a GET without a body");
  return std::nullopt;
}

void turn_down(http::exchange& to, http::response why) {
  why.operation = forward_operation;
  to.respond(std::move(why));
}

} // namespace

http::response no_such_service(const std::string& name) {
  return http::problem(404, "not_found", "there is no service '" + name + "'");
}

std::optional<http::response> refuse_closed(const service_route& x) {
  if (x.without_port)
    return http::problem(404, "not_found",
                         "the service '" + x.name
                           + "' serves no HTTP: it has port = none");
  if (x.stopped)
    return http::problem(503, "stopped",
                         "the service '" + x.name
                           + "' is stopped; 'coppice service start' starts it");
  return std::nullopt;
}

// -- service_state ------------------------------------------------------------

void service_state::set_route(service_route_ptr x) {
  route = std::move(x);
  places.update(route->places, route->max_pending);
}

std::optional<route_place>
service_state::pick(const forward_call& x,
                    std::chrono::steady_clock::time_point now) {
  if (!route->sticky)
    return places.pick(now);
  return places.pick_sticky(now, sticky_instance(x.headers(), x.service));
}

void service_state::count_status(unsigned status) {
  auto has_room = statuses.size() < most_statuses || statuses.contains(status);
  ++statuses[has_room ? status : std::min(status / 100, 9u)];
}

// -- forwarder ----------------------------------------------------------------

forwarder::forwarder(forwarder_options options)
  : core_(std::make_shared<core>()) {
  core_->options = std::move(options);
}

forwarder::~forwarder() {
  end();
}

void forwarder::set_routes(route_table_ptr x) {
  core_->newest.store(std::move(x));
  // If there is no server yet, `begin` applies them.
  if (auto io = core_->io.load())
    boost::asio::post(*io, [to = core_] { to->take_newest(); });
}

void forwarder::serve(http::request x, http::exchange_ptr to) {
  auto target = parse_service_target(x.target);
  if (!target)
    return turn_down(*to, http::problem(target.error()));
  core_->serve(std::move(target.value()), std::move(x), std::move(to));
}

void forwarder::serve(service_target target, http::request x,
                      http::exchange_ptr to) {
  core_->serve(std::move(target), std::move(x), std::move(to));
}

void forwarder::begin(std::shared_ptr<boost::asio::io_context> io) {
  core_->timer.emplace(*io);
  core_->links = std::make_unique<upstreams>(
    io, upstream_limits{}, core_->options.keys, core_->options.checks_accounts);
  if (core_->options.store) {
    // Weak, so that nothing is called after the end.
    auto post = [io, to = std::weak_ptr<core>{core_}](auto f) {
      boost::asio::post(*io, [to, f = std::move(f)] {
        if (auto alive = to.lock(); alive && alive->links)
          f();
      });
    };
    core_->writer
      = std::make_unique<held_writer>(core_->options.store, std::move(post));
  }
  core_->restore(std::exchange(core_->options.found, {}));
  core_->io.store(std::move(io));
  core_->take_newest();
  core_->tick();
}

void forwarder::drain() {
  core_->drain();
}

void forwarder::end() {
  core_->end();
}

const route_table* forwarder::routes() const {
  return core_->routes.get();
}

bool forwarder::has_slow_requests() const {
  return core_->has_slow_requests;
}

forward_counts forwarder::counts() const {
  auto x = core_->counts;
  for (auto& [name, service] : core_->services) {
    x.held_now += service.held.size();
    x.held_bytes += service.held.bytes();
  }
  return x;
}

std::vector<service_traffic> forwarder::traffic() const {
  std::vector<service_traffic> out;
  for (auto& [name, x] : core_->services)
    out.push_back({name, x.answered, x.took, x.held.size(), x.statuses});
  return out;
}

// -- core ---------------------------------------------------------------------

void forwarder::core::take_newest() {
  auto x = newest.load();
  if (!links || !x || x == routes)
    return; // Not running, no routes yet, or no new ones.
  routes = std::move(x);
  for (auto i = services.begin(); i != services.end();) {
    auto& state = i->second;
    auto route = routes->find(i->first);
    if (route)
      state.set_route(route);
    if (route || !knows_all()) {
      ++i;
      continue;
    }
    auto lost = std::exchange(state.calls, {});
    auto name = i->first;
    i = services.erase(i);
    for (auto& [number, call] : lost)
      call->answer(no_such_service(name));
  }
  readmit();
  std::vector<std::string> names;
  for (auto& [name, state] : services)
    names.push_back(name);
  // A call that is answered may remove its service.
  for (auto& name : names)
    if (auto* state = find(name)) {
      dismiss_held(*state);
      pump(*state);
      keep_held(*state);
    }
  auto now = std::chrono::steady_clock::now();
  for (auto& call : std::vector(streams.begin(), streams.end()))
    call->check_place(now);
}

void forwarder::core::keep_held(service_state& x) {
  if (x.route->held_on_disk)
    for (auto& [number, call] : x.calls)
      call->keep();
}

bool forwarder::core::holds(const forward_call& x) const {
  auto found = services.find(x.service);
  return found != services.end() && found->second.calls.contains(x.number);
}

size_t forwarder::core::count_unknown() const {
  auto n = std::count_if(services.begin(), services.end(), [this](auto& x) {
    return !routes || !routes->find(x.first);
  });
  return static_cast<size_t>(n);
}

service_state* forwarder::core::find(const std::string& name) {
  auto found = services.find(name);
  if (found != services.end())
    return &found->second;
  auto route = routes ? routes->find(name) : nullptr;
  if (!route && !knows_all() && count_unknown() < most_unknown)
    route = unknown_service(name, options.until_known);
  if (!route)
    return nullptr;
  auto& x = services[name];
  x.set_route(std::move(route));
  return &x;
}

void forwarder::core::serve(service_target target, http::request x,
                            http::exchange_ptr to) {
  auto id = client_id(x.headers);
  if (!id)
    return turn_down(*to, http::problem(id.error()));
  auto* service = find(target.name);
  if (!service)
    return turn_down(*to, no_such_service(target.name));
  if (x.entry)
    x.entry->service = target.name;
  auto refused = refuse_closed(*service->route);
  if (!refused)
    refused = check_request(x, *service->route);
  if (refused) {
    service->count_status(refused->status);
    return turn_down(*to, std::move(*refused));
  }
  add_forwarded(x, target);
  auto* entry = x.entry.get();
  auto call = std::make_shared<forward_call>(*this, ++last_number, std::move(x),
                                             std::move(to));
  call->service = std::move(target.name);
  call->rest = std::move(target.rest);
  call->has_client_id = !id.value().empty();
  call->id = call->has_client_id ? std::move(id.value()) : make_id();
  if (entry)
    entry->id = call->id;
  ++counts.requests;
  calls.emplace(call->number, call);
  admit(call);
}

balance* forwarder::core::places_of(const std::string& service) {
  auto found = services.find(service);
  return found == services.end() ? nullptr : &found->second.places;
}

void forwarder::core::put_out(const forward_call& x) {
  auto found = services.find(x.service);
  if (found == services.end())
    return;
  found->second.held.remove(x.number);
  found->second.calls.erase(x.number);
}

void forwarder::core::drop(const forward_call_ptr& x) {
  calls.erase(x->number);
  streams.erase(x);
  put_out(*x);
}

void forwarder::core::tick() {
  auto is_busy = calls.size() > streams.size();
  auto calm = streams.empty() ? options.slow_tick : relay::tick_pause;
  arm(is_busy ? options.tick : calm);
  links->sweep();
  report_abandoned();
  auto now = std::chrono::steady_clock::now();
  watch_waiting(now);
  tick_streams(now);
  for (auto& [name, service] : services) {
    service.burst = burst_per_tick;
    if (service.held.size() == 0)
      continue;
    expire(service, now);
    pump(service);
    if (draining)
      park(service, now);
  }
}

void forwarder::core::tick_streams(time now) {
  if (now < next_stream_tick)
    return;
  next_stream_tick = now + relay::tick_pause - options.tick / 2;
  auto oldest = std::ranges::find_if(calls, [this](auto& x) {
    return !streams.contains(x.second) && !holds(*x.second);
  });
  has_slow_requests
    = oldest != calls.end()
      && now - oldest->second->came >= std::chrono::milliseconds{500};
  // A copy, since streams that end leave the set.
  for (auto& call : std::vector(streams.begin(), streams.end()))
    call->tick_stream(now);
}

void forwarder::core::watch_waiting(time now) {
  for (;;) {
    auto next = calls.upper_bound(last_watched);
    if (next == calls.end() || now - next->second->came < options.watch_after)
      return;
    last_watched = next->first;
    auto call = next->second;
    call->watch();
  }
}

void forwarder::core::arm(std::chrono::milliseconds pause) {
  timer->expires_after(pause);
  timer->async_wait([self = shared_from_this()](auto code) {
    if (!code && self->timer)
      self->tick();
  });
}

void forwarder::core::hasten() {
  if (timer->expiry() - std::chrono::steady_clock::now() > options.tick)
    arm(options.tick);
}

void forwarder::core::drain() {
  draining = true;
  auto now = std::chrono::steady_clock::now();
  parks_at = now + options.drain;
  for (auto& [name, service] : services)
    park(service, now);
}

void forwarder::core::end() {
  for (auto& [number, call] : std::exchange(calls, {}))
    call->abort();
  streams.clear();
  restored.clear();
  services.clear();
  // Flushes what is still to be written or erased before the next start.
  writer.reset();
  timer.reset();
  links.reset();
  io.store(nullptr);
}

} // namespace coppice::forward
