// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/forward/forward_core.hpp"
#include "gateway/forward/visitor_rules.hpp"
#include "gateway/http/problem.hpp"
#include "gateway/upstream/head_rules.hpp"

#include <utility>

namespace coppice::forward {

namespace {

http::response cannot_be_reached(const std::string& service) {
  return http::problem(503, "unreachable",
                       "the service '" + service
                         + "' cannot be reached at this time; the request was"
                           " not handled");
}

std::string effect(bool may_have) {
  return may_have ? "; the request may have had an effect"
                  : "; the request had no effect";
}

delivery_end end_of(std::string_view refused) {
  if (refused == refused_unknown)
    return delivery_end::unknown;
  if (refused == refused_lost)
    return delivery_end::lost;
  if (refused == refused_late)
    return delivery_end::late;
  return delivery_end::refused;
}

} // namespace

forward_call::forward_call(forwarder::core& owner, uint64_t n, http::request x,
                           http::exchange_ptr to)
  : number(n),
    came(std::chrono::steady_clock::now()),
    owner_(owner),
    request_(std::move(x)),
    reply_(std::move(to)) {
  if (!request_.body.empty())
    body_ = std::make_shared<const std::string>(std::move(request_.body));
}

uint64_t forward_call::bytes() const {
  // Headers count as well: many small requests add up.
  uint64_t n = 256 + rest.size() + (body_ ? body_->size() : 0);
  for (auto& [name, value] : request_.headers)
    n += 64 + name.size() + value.size();
  return n;
}

// -- delivering ---------------------------------------------------------------

void forward_call::deliver(const service_route_ptr& route,
                           const route_place& to) {
  route_ = route;
  place_ = to;
  counts_ = true;
  if (!note_delivery())
    send();
}

void forward_call::note_held(time now) {
  if (request_.entry)
    request_.entry->hold(now);
}

void forward_call::send() {
  if (++deliveries_ > 1)
    ++owner_.counts.redelivered;
  if (auto& entry = request_.entry) {
    entry->release(std::chrono::steady_clock::now());
    entry->deliveries = deliveries_;
    entry->instance = place_->instance;
    entry->node = place_->node;
  }
  delivery x;
  next_hop to{&*place_, service, rest, id, body_ ? body_->size() : 0, true};
  to.is_finite = !owner_.options.clients_reconnect;
  x.address = place_->address;
  x.fresh = std::exchange(needs_fresh_, false) || request_.streamed;
  if (owner_.options.local)
    visit_ = process_visit::begin(*owner_.options.local,
                                  {service, place_->instance}, place_->epoch);
  if (visit_) {
    to.place = nullptr;
    x.address = "127.0.0.1:" + std::to_string(visit_->port());
    // The process may close an idle connection just as the request is sent.
    x.fresh = x.fresh || !is_safe(request_.method);
  }
  x.head = render_forwarded(request_, to);
  x.body = body_;
  x.is_head = request_.method == "HEAD";
  x.patience = route_->request_timeout;
  x.streamed = request_.streamed;
  x.to_listener = !visit_;
  x.is_upgrade = wants_websocket(request_);
  x.may_be_endless = !to.is_finite;
  x.reconnects = request_.method == "GET";
  link_ = owner_.links->deliver(std::move(x), shared_from_this());
}

void forward_call::give_back() {
  if (!std::exchange(counts_, false))
    return;
  if (auto* places = owner_.places_of(service))
    places->give_back(*place_);
}

void forward_call::end_delivery() {
  if (auto parts = std::exchange(relay_, nullptr))
    parts->detach();
  link_ = nullptr;
  visit_.reset();
}

void forward_call::release(place_verdict verdict) {
  end_delivery();
  give_back();
  auto place = std::exchange(place_, std::nullopt);
  if (auto* places = owner_.places_of(service); places && place)
    places->judge(*place, verdict, std::chrono::steady_clock::now());
}

void forward_call::on_answer(delivered x) {
  if (!x.refused.empty()) {
    on_refused(std::move(x));
    return;
  }
  if (visit_)
    visit_->answered(x.head.status);
  status_ = x.head.status;
  x.head.operation = forward_operation;
  add_cookie(x.head);
  if (x.is_whole) {
    release(place_verdict::fine);
    // Answering may find that the client is gone, and reset `reply_`.
    auto reply = reply_;
    reply->respond(std::move(x.head));
    finish(status_);
    return;
  }
  // The client decides how long the rest takes, and must not keep others from
  // the service. The visit goes on: a process that leaves waits for its end.
  give_back();
  heard_ = std::chrono::steady_clock::now();
  if (x.head.endless) {
    streams_since_ = heard_;
    owner_.streams.insert(shared_from_this());
  }
  use_relay()->on_answer(std::move(x));
}

void forward_call::add_cookie(http::response& x) const {
  if (!route_->sticky || !place_
      || sticky_instance(request_.headers, service) == place_->instance)
    return;
  x.headers.emplace_back(
    "Set-Cookie", sticky_cookie(request_.headers, service, place_->instance));
}

std::shared_ptr<relay> forward_call::use_relay() {
  if (!relay_)
    relay_ = std::make_shared<relay>(reply_, link_, visit_ ? &*visit_ : nullptr,
                                     [this](relay_end x) { on_relayed(x); });
  return relay_;
}

void forward_call::on_room() {
  is_spent_ = true;
  use_relay()->on_room();
}

void forward_call::on_part(std::string part, bool last) {
  heard_ = std::chrono::steady_clock::now();
  use_relay()->on_part(std::move(part), last);
}

void forward_call::on_relayed(relay_end why) {
  auto self = shared_from_this();
  // A WebSocket that its client closes has had its answer.
  gone_ = gone_ || (why == relay_end::gone && status_ != 101);
  release(why == relay_end::complete ? place_verdict::fine
                                     : place_verdict::nothing);
  finish(status_);
}

void forward_call::tick_stream(time now) {
  if (auto parts = relay_)
    parts->tick(now);
}

void forward_call::check_place(time now) {
  auto* places = owner_.places_of(service);
  if (auto parts = relay_; parts && place_ && !(places && places->has(*place_)))
    parts->wind_down(now);
}

void forward_call::on_refused(delivered x) {
  if (link_)
    link_->abandon();
  auto end = end_of(x.refused);
  ++owner_.counts.failures;
  times_sent_ += end == delivery_end::lost ? 1 : 0;
  release(end == delivery_end::lost ? place_verdict::failed
                                    : place_verdict::refused);
  decide(end, "its node reports: " + x.refused);
}

void forward_call::on_failure(failed_delivery x) {
  ++owner_.counts.failures;
  // A failure on an old connection says only that it was old.
  auto is_stale = x.was_used && x.end != delivery_end::late;
  needs_fresh_ = is_stale;
  times_sent_ += x.end == delivery_end::lost && !is_stale ? 1 : 0;
  release(is_stale || is_halted(x.end) ? place_verdict::nothing
                                       : place_verdict::failed);
  decide(x.end, x.why);
}

bool forward_call::is_halted(delivery_end end) const {
  // Many servers reset a WebSocket that they have closed.
  return end == delivery_end::answering
         && (status_ == 101
             || !is_broken_off(std::chrono::steady_clock::now() - heard_,
                               route_->request_timeout));
}

delivery_facts forward_call::facts(delivery_end end) const {
  return {
    route_->is_native, route_->idempotent, request_.method, has_client_id, end,
    times_sent_,       is_spent_};
}

void forward_call::decide(delivery_end end, const std::string& why) {
  may_have_effect_ = may_have_effect_ || may_have_effect(end);
  switch (after_failure(facts(end))) {
    case next_step::again:
      if (gone_ && record_ == record::none)
        finish(0);
      else
        owner_.hold_again(shared_from_this());
      return;
    case next_step::bad_gateway:
      answer(http::problem(502, "bad_gateway",
                           "the service '" + service + "' gave no answer: "
                             + why + effect(may_have_effect_)));
      return;
    case next_step::too_late:
      answer(http::problem(504, "deadline_exceeded",
                           "the service '" + service
                             + "' did not answer in time"
                             + effect(may_have_effect_)));
      return;
    case next_step::cut:
      // The exchange is dropped, so the answer does not look complete.
      finish(status_);
      return;
  }
}

// -- the end ------------------------------------------------------------------

void forward_call::answer(http::response x) {
  x.operation = forward_operation;
  if (gone_ && record_ != record::none && !stays_)
    ++owner_.counts.abandoned;
  auto status = x.status;
  if (auto reply = reply_)
    reply->respond(std::move(x));
  finish(status);
}

void forward_call::give_up() {
  if (record_ != record::none)
    withdraw();
  else
    say_given_up();
}

void forward_call::say_given_up() {
  if (may_have_effect_)
    answer(http::problem(
      504, "deadline_exceeded",
      "the service '" + service
        + "' did not answer in time; whether the request had an effect is "
          "unknown: it can be sent again with the same Idempotency-Key"));
  else
    answer(cannot_be_reached(service));
}

void forward_call::finish(unsigned status) {
  if (std::exchange(done_, true))
    return;
  ++owner_.counts.answered[gone_ ? 0 : std::min(status / 100, 5u)];
  auto self = shared_from_this();
  if (!stays_)
    erase_record();
  owner_.drop(self);
  // If it was not answered, this answers, or cuts off what was begun.
  reply_ = nullptr;
  auto* x = owner_.find(service);
  if (!x)
    return;
  ++x->answered;
  x->count_status(gone_ ? 0 : status);
  x->took += streams_since_.value_or(std::chrono::steady_clock::now()) - came;
  if (x->held.size() == 0)
    return;
  // One that was given up has made no room.
  x->burst += status_ != 0 ? 1 : 0;
  owner_.pump(*x);
}

void forward_call::watch() {
  if (done_)
    return;
  reply_->watch([x = weak_from_this()] {
    if (auto self = x.lock())
      self->on_gone();
  });
}

void forward_call::on_gone() {
  if (done_)
    return;
  gone_ = status_ != 101;
  // What is on disk is delivered anyway: that is what it is there for.
  if (record_ != record::none && status_ == 0)
    return;
  // A native service finishes what it has begun: the client may ask again.
  if (link_ && route_->is_native && status_ == 0)
    return;
  if (link_)
    link_->abandon();
  release(place_verdict::nothing);
  finish(status_);
}

void forward_call::abort() {
  done_ = true;
  if (link_)
    link_->abandon();
  end_delivery();
  reply_ = nullptr;
}

} // namespace coppice::forward
