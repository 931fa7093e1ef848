// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/host/process_call.hpp"

#include "gateway/http/problem.hpp"
#include "gateway/upstream/head_rules.hpp"

#include <utility>

namespace coppice::forward {

namespace {

/// Returns the error response for a failed delivery; `nullopt` if the response
/// has already begun and must be cut off.
std::optional<http::response> report_of(const failed_delivery& x) {
  switch (x.end) {
    case delivery_end::not_connected:
    case delivery_end::nothing_sent:
    case delivery_end::refused:
      return refusal(503, refused_not_ready);
    case delivery_end::unknown:
    case delivery_end::lost:
      return refusal(502, refused_lost);
    case delivery_end::late:
      return refusal(504, refused_late);
    case delivery_end::malformed:
      return http::problem(502, "bad_gateway",
                           "the service gave no answer: " + x.why
                             + "; the request may have had an effect");
    case delivery_end::answering:
      break;
  }
  return std::nullopt;
}

} // namespace

http::response refusal(unsigned status, std::string_view why) {
  auto x = http::problem(status, "refused",
                         "this node does not serve the service at the moment: "
                           + std::string{why});
  x.headers.emplace_back(refused_header, why);
  x.operation = desk_operation;
  return x;
}

process_call::process_call(process_calls& owner, upstreams& links,
                           delivery what, bool may_repeat,
                           http::exchange_ptr to, process_visit visit)
  : owner_(owner),
    links_(links),
    what_(std::move(what)),
    may_retry_(may_repeat),
    reply_(std::move(to)),
    visit_(std::move(visit)) {
  // nop
}

void process_call::start() {
  auto self = shared_from_this();
  owner_.all.insert(self);
  owner_.unwatched.insert(self);
  link_ = links_.deliver(what_, self);
}

void process_call::watch() {
  if (auto reply = reply_)
    reply->watch([x = weak_from_this()] {
      if (auto self = x.lock())
        self->abort();
    });
}

void process_call::abort() {
  if (link_)
    link_->abandon();
  finish();
}

std::shared_ptr<relay> process_call::ensure_relay() {
  if (!relay_)
    relay_ = std::make_shared<relay>(reply_, link_, visit_ ? &*visit_ : nullptr,
                                     [this](relay_end) { finish(); });
  return relay_;
}

void process_call::on_room() {
  ensure_relay()->on_room();
}

void process_call::on_answer(delivered x) {
  if (visit_)
    visit_->answered(x.head.status);
  x.head.operation = desk_operation;
  if (x.is_whole) {
    auto reply = reply_;
    finish();
    reply->respond(std::move(x.head));
    return;
  }
  auto parts = ensure_relay();
  if (x.head.endless)
    owner_.streams.insert(parts);
  parts->on_answer(std::move(x));
}

void process_call::on_part(std::string part, bool last) {
  ensure_relay()->on_part(std::move(part), last);
}

void process_call::on_failure(failed_delivery x) {
  if (x.was_used && may_retry_ && x.end != delivery_end::late) {
    what_.fresh = true;
    may_retry_ = false;
    start();
    return;
  }
  // Dropping the exchange without a response shows the forwarder that the
  // answer is incomplete.
  auto reply = reply_;
  finish();
  if (auto report = report_of(x))
    reply->respond(std::move(*report));
}

void process_call::finish() {
  if (!reply_)
    return;
  auto self = shared_from_this();
  if (auto parts = std::exchange(relay_, nullptr)) {
    parts->detach();
    owner_.streams.erase(parts);
  }
  link_ = nullptr;
  reply_ = nullptr;
  visit_.reset();
  owner_.unwatched.erase(self);
  owner_.all.erase(self);
}

} // namespace coppice::forward
