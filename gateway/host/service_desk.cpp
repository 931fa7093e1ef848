// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/host/service_desk.hpp"

#include "gateway/host/health_checks.hpp"
#include "gateway/host/process_call.hpp"
#include "gateway/http/problem.hpp"
#include "gateway/upstream/head_rules.hpp"
#include "gateway/upstream/process_visit.hpp"
#include "gateway/upstream/upstream.hpp"
#include "runtime/text/strings.hpp"

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

namespace coppice::forward {

namespace {

using ms = std::chrono::milliseconds;

constexpr ms tick_pause{50};

/// The same on a node without instances.
constexpr ms resting_pause{5'000};

/// The instance that a forwarder means.
struct addressee {
  service_instance who;
  uint64_t epoch = 0;
};

std::optional<addressee> read_addressee(const http::request& x) {
  addressee y;
  y.who.service = std::string{http::find_header(x.headers, service_header)};
  auto instance
    = parse_number<uint32_t>(http::find_header(x.headers, instance_header));
  auto epoch
    = parse_number<uint64_t>(http::find_header(x.headers, epoch_header));
  if (!instance || !epoch)
    return std::nullopt;
  y.who.instance = *instance;
  y.epoch = *epoch;
  return y;
}

/// Returns whether *x* is a valid name of a header that may be forwarded.
bool may_pass(std::string_view x) {
  auto is_token = [](char c) {
    return c > 0x20 && c < 0x7F
           && std::string_view{"\"(),/:;<=>?@[\\]{}"}.find(c)
                == std::string_view::npos;
  };
  auto name = to_lower(x);
  return !name.empty() && std::all_of(name.begin(), name.end(), is_token)
         && !is_hop_by_hop(name) && name != "content-length"
         && !name.starts_with(own_prefix);
}

http::response make_response(proto::ServiceAnswer& x) {
  if (x.status() < 200 || x.status() > 599)
    return http::problem(502, "bad_gateway",
                         "the service answered with the invalid status "
                           + std::to_string(x.status()));
  http::response y;
  y.status = x.status();
  y.without_body = x.status() == 304;
  for (auto& header : *x.mutable_headers()) {
    if (!may_pass(header.name()))
      continue;
    y.dated = y.dated || equals_ignoring_case(header.name(), "date");
    y.headers.emplace_back(std::move(*header.mutable_name()),
                           std::move(*header.mutable_value()));
  }
  if (!y.without_body)
    y.body = std::move(*x.mutable_body());
  return y;
}

/// Answers for a native service, even if that never does.
class native_reply {
public:
  explicit native_reply(http::exchange_ptr to) : to_(std::move(to)) {}

  ~native_reply() {
    if (!answered_.exchange(true))
      to_->respond(refusal(503, refused_unknown));
  }

  native_reply(const native_reply&) = delete;
  native_reply& operator=(const native_reply&) = delete;

  void operator()(service_result x) {
    if (answered_.exchange(true))
      return;
    if (x.answer) {
      auto y = make_response(*x.answer);
      y.operation = desk_operation;
      to_->respond(std::move(y));
      return;
    }
    switch (x.refused) {
      case service_refusal::not_here:
        to_->respond(refusal(421, refused_not_here));
        break;
      case service_refusal::not_ready:
        to_->respond(refusal(503, refused_not_ready));
        break;
      case service_refusal::unknown:
        to_->respond(refusal(503, refused_unknown));
        break;
    }
  }

private:
  http::exchange_ptr to_;
  std::atomic<bool> answered_ = false;
};

proto::ServiceCall make_call(http::request& x) {
  proto::ServiceCall call;
  call.set_id(std::string{http::find_header(x.headers, "idempotency-key")});
  call.set_method(std::move(x.method));
  call.set_target(std::move(x.target));
  for (auto& [name, value] : x.headers) {
    if (!may_pass(name))
      continue;
    auto& header = *call.add_headers();
    header.set_name(std::move(name));
    header.set_value(std::move(value));
  }
  call.set_body(std::move(x.body));
  return call;
}

} // namespace

// -- core ---------------------------------------------------------------------

struct service_desk::core : std::enable_shared_from_this<service_desk::core> {
  void serve_process(http::request x, http::exchange_ptr to,
                     const local_service& what, process_visit visit);

  void tick();

  std::shared_ptr<local_services> services;
  std::unique_ptr<upstreams> links;
  std::optional<boost::asio::steady_timer> timer;
  std::shared_ptr<health_checks> health;
  process_calls calls;
  std::chrono::steady_clock::time_point next_stream_tick{};
};

void service_desk::core::serve_process(http::request x, http::exchange_ptr to,
                                       const local_service& what,
                                       process_visit visit) {
  delivery y;
  y.address = "127.0.0.1:" + std::to_string(visit.port());
  auto id = std::string{http::find_header(x.headers, "idempotency-key")};
  y.head = render_forwarded(x, {nullptr, {}, x.target, id, x.body.size()});
  if (!x.body.empty())
    y.body = std::make_shared<const std::string>(std::move(x.body));
  y.is_head = x.method == "HEAD";
  // The process may close an idle connection just as the request is sent.
  auto may_repeat = is_safe(x.method) && !x.streamed;
  y.fresh = !may_repeat;
  y.patience = ms{std::clamp<int64_t>(what.request_timeout_ms, 1, 86'400'000)};
  y.streamed = x.streamed;
  y.is_upgrade = wants_websocket(x);
  y.may_be_endless = http::find_header(x.headers, finite_header).empty();
  y.reconnects = x.method == "GET";
  std::make_shared<process_call>(calls, *links, std::move(y), may_repeat,
                                 std::move(to), std::move(visit))
    ->start();
}

void service_desk::core::tick() {
  auto rests = services->empty() && calls.all.empty();
  timer->expires_after(rests ? resting_pause : tick_pause);
  timer->async_wait([self = shared_from_this()](auto code) {
    if (!code && self->timer)
      self->tick();
  });
  links->sweep();
  auto now = std::chrono::steady_clock::now();
  health->tick(now);
  for (auto& x : std::exchange(calls.unwatched, {}))
    x->watch();
  if (now < next_stream_tick)
    return;
  next_stream_tick = now + relay::tick_pause;
  // A copy, since streams that end leave the set.
  for (auto& x : std::vector(calls.streams.begin(), calls.streams.end()))
    x->tick(now);
}

// -- service_desk -------------------------------------------------------------

service_desk::service_desk(std::shared_ptr<local_services> services)
  : core_(std::make_shared<core>()) {
  core_->services = std::move(services);
}

service_desk::~service_desk() {
  end();
}

std::optional<http::body_plan> service_desk::plan(const http::request& head) {
  if (http::find_header(head.headers, upload_header).empty())
    return std::nullopt;
  // The gateway enforces the limit of the service.
  return http::body_plan{std::numeric_limits<uint64_t>::max(), 0};
}

void service_desk::serve(http::request x, http::exchange_ptr to) {
  auto whom = read_addressee(x);
  if (!whom) {
    to->respond(http::problem(400, "bad_request",
                              "only gateways can send requests to this port; "
                              "send the request to a gateway instead"));
    return;
  }
  auto what = core_->services->find(whom->who, whom->epoch);
  // Only processes take uploads.
  if (!what || (what->handle && x.streamed)) {
    to->respond(refusal(421, refused_not_here));
    return;
  }
  // Its node may have been frozen, and may not have noticed yet.
  if (!what->may_serve()) {
    to->respond(refusal(503, refused_not_ready));
    return;
  }
  if (!what->handle) {
    auto visit = process_visit::begin(*core_->services, whom->who, whom->epoch);
    if (!visit)
      to->respond(refusal(421, refused_not_here));
    else
      core_->serve_process(std::move(x), std::move(to), *what,
                           std::move(*visit));
    return;
  }
  auto reply = std::make_shared<native_reply>(std::move(to));
  what->handle(make_call(x),
               [reply](service_result y) { (*reply)(std::move(y)); });
}

void service_desk::begin(std::shared_ptr<boost::asio::io_context> io) {
  core_->timer.emplace(*io);
  core_->services->on_put([io, desk = core_->weak_from_this()] {
    boost::asio::post(*io, [desk] {
      if (auto self = desk.lock(); self && self->timer)
        self->tick();
    });
  });
  core_->links = std::make_unique<upstreams>(std::move(io));
  core_->health
    = std::make_shared<health_checks>(core_->services, *core_->links);
  core_->tick();
}

void service_desk::drain() {
  // Open requests are finished within the grace of the server.
}

void service_desk::end() {
  core_->services->on_put({});
  for (auto& x : std::exchange(core_->calls.all, {}))
    x->abort();
  core_->timer.reset();
  core_->health.reset();
  core_->links.reset();
}

} // namespace coppice::forward
