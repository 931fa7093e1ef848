// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/http_bridge.hpp"

#include "actors/replies.hpp"
#include "actors/ticks.hpp"
#include "gateway/api/preconditions.hpp"
#include "gateway/http/problem.hpp"
#include "runtime/access/client_rights.hpp"
#include "runtime/json/encoding.hpp"
#include "runtime/json/proto_json.hpp"
#include "runtime/names/name_finder.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/output/last_run_finder.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/shown/shown_reply.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/task_token.hpp"
#include "runtime/text/utf8.hpp"

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <atomic>
#include <optional>
#include <utility>

namespace coppice {

namespace {

constexpr size_t max_host_bytes = 255;

std::string why_incomplete(const proto::Reply& x) {
  return x.has_incomplete() ? x.incomplete() : "a leader is missing";
}

/// Adds the headers for what a reply has beside its answer.
http::response with_reply_headers(http::response x, const proto::Reply& reply) {
  auto add = [&x](const char* name, const std::string& text) {
    x.headers.emplace_back(
      name, encode_for(destination::url, text).value_or("unknown"));
  };
  if (is_incomplete(reply))
    add("Coppice-Incomplete", why_incomplete(reply));
  if (reply.has_addresses())
    add("Coppice-Addresses", to_json(reply.addresses()));
  return x;
}

http::response answer_to(const api::call& x, const api::question& how,
                         const proto::Reply& reply) {
  if (reply.has_error() && !how.is_probe)
    return http::problem(to_error(reply.error()));
  if (is_incomplete(reply) && !how.is_probe && x.parameter("stale") != "true")
    return http::problem(
      {ec::not_leader, "the answer may be wrong, so it needs stale=true: "
                         + why_incomplete(reply)});
  return with_reply_headers(how.answer(x, reply), reply);
}

bool wants_shown(const api::call& x) {
  return http::find_header(x.headers, "coppice-shown") == "true";
}

/// Reads the header Coppice-Known-Addresses, which is "DIGEST HOST".
std::optional<proto::KnownAddresses> known_addresses_of(const api::call& x) {
  auto text = http::find_header(x.headers, "coppice-known-addresses");
  auto digest = leading_number<uint64_t>(text);
  if (!digest)
    return std::nullopt;
  proto::KnownAddresses out;
  out.set_digest(*digest);
  out.set_host(clean_utf8(text.substr(text.find(' ') + 1), max_host_bytes));
  return out;
}

} // namespace

// -- handlers -----------------------------------------------------------------

void http_bridge_state::on_call(const api_call_ptr& x) {
  api::has_precondition(x->request) ? serve_if_unchanged(x) : serve(x);
}

void http_bridge_state::on_resume(const bridge_resume& x) {
  auto stream = streams.find(x.stream);
  if (stream == streams.end())
    return;
  if (!x.sent || !stream->second.to->is_open() || !stream->second.may_go_on())
    streams.erase(stream);
  else if (x.pause.count() > 0)
    self->delayed_send(self, x.pause, bridge_resume{x.stream});
  else
    advance(x.stream);
}

void http_bridge_state::on_token_refresh(const token_refresh& x) {
  if (!x.task_token.empty())
    return check_task_token(x);
  token_waiters.push_back(x.then);
  ask_tokens();
}

void http_bridge_state::on_tick() {
  schedule_tick(self, options.refresh);
  ask_tokens();
  std::erase_if(streams, [](auto& x) { return !x.second.may_go_on(); });
}

// -- parts: polling -----------------------------------------------------------

void http_bridge_state::ask_tokens() {
  if (std::exchange(asks_tokens, true))
    return;
  proto::Request request;
  request.mutable_tokens()->set_with_sign_ins(true);
  auto on_reply = [this, waited = std::exchange(token_waiters, {})](auto& x) {
    asks_tokens = false;
    if (x.has_tokens()) {
      tokens = x.tokens();
      publish_tokens();
    }
    for (auto& then : waited)
      then({});
    // These came after the question was sent, so its answer may be too old.
    if (!token_waiters.empty())
      ask_tokens();
    if (std::exchange(lacks_tokens, !x.has_tokens()) == !x.has_tokens())
      return;
    if (x.has_tokens())
      log::info("{} can read the cluster's tokens again", name);
    else
      log::warn("{} cannot read the cluster's tokens, and continues with those "
                "that it knows: {}",
                name, x.error().message());
  };
  ask(std::move(request), caf::infinite, std::move(on_reply));
}

void http_bridge_state::check_task_token(const token_refresh& x) {
  proto::Request request;
  request.mutable_check_token()->set_token(x.task_token);
  ask(std::move(request), caf::infinite, [this, x](const proto::Reply& reply) {
    if (reply.has_check_token()) {
      task_tokens.push_back(api::task_token_row(
        x.task_token, reply.check_token(), wall_clock_ms()));
      publish_tokens();
    }
    x.then(reply.error());
  });
}

void http_bridge_state::publish_tokens() {
  std::erase_if(task_tokens, [now = wall_clock_ms()](auto& x) {
    return x.expires_ms() <= now;
  });
  auto all = tokens;
  all.mutable_tokens()->Add(task_tokens.begin(), task_tokens.end());
  if (options.on_tokens)
    options.on_tokens(all);
}

std::function<bool()>
watch_task_token(const current_actor<http_bridge_impl>& bridge,
                 std::string token) {
  using clock = std::chrono::steady_clock;
  auto is_refused = std::make_shared<std::atomic<bool>>(false);
  token_refresh check{[is_refused](const proto::Error& why) {
                        if (is_token_refused(why))
                          *is_refused = true;
                      },
                      std::move(token)};
  return [is_refused, check, bridge, checked = clock::now()]() mutable {
    if (auto now = clock::now(); now - checked >= task_token_trust / 2) {
      checked = now;
      if (auto alive = bridge.get())
        caf::anon_send(alive, check);
    }
    return !*is_refused;
  };
}

// -- parts: answers -----------------------------------------------------------

void http_bridge_state::serve_if_unchanged(const api_call_ptr& x) {
  auto refuse = [x](http::response answer) {
    answer.operation = x->request.what->operation;
    x->reply->respond(std::move(answer));
  };
  auto request = x->request.what->object.ask(x->request.x);
  if (!request)
    return refuse(http::problem(request.error()));
  request.value().set_by(x->request.x.by);
  request.value().set_role(x->request.x.role);
  ask(std::move(request.value()), caf::infinite,
      [this, x, refuse](const proto::Reply& reply) {
        auto why = api::check_precondition(x->request,
                                           with_shown(reply, wall_clock_ms()));
        why ? refuse(std::move(*why)) : serve(x);
      });
}

void http_bridge_state::serve(const api_call_ptr& x) {
  auto& how = x->request.what->serve;
  if (auto* question = std::get_if<api::question>(&how))
    answer_question(x, *question);
  else if (auto* stream = std::get_if<api::streaming>(&how))
    pin_task(x, *stream);
  else
    x->reply->respond(
      http::problem({ec::not_found, "this path is not served here"}));
}

void http_bridge_state::answer_question(const api_call_ptr& x,
                                        const api::question& how) {
  auto respond = [x](http::response answer) {
    answer.operation = x->request.what->operation;
    x->reply->respond(std::move(answer));
  };
  auto request = how.ask(x->request.x);
  if (!request)
    return respond(http::problem(request.error()));
  request.value().set_by(x->request.x.by);
  request.value().set_role(x->request.x.role);
  if (auto known = known_addresses_of(x->request.x))
    *request.value().mutable_known_addresses() = std::move(*known);
  request.value().set_from_task(x->request.x.from_task);
  std::function<void()> recall;
  if (how.recall)
    recall = [to = options.cluster, y = how.recall(request.value())] {
      caf::anon_send(to, y);
    };
  caf::duration longest{caf::infinite};
  if (how.is_probe)
    longest = caf::duration{options.probe};
  auto changes_tokens = request.value().has_sign_in();
  ask(
    std::move(request.value()), longest,
    [this, x, how, respond, changes_tokens](const proto::Reply& reply) {
      auto& call = x->request.x;
      auto answer = wants_shown(call)
                      ? answer_to(call, how, with_shown(reply, wall_clock_ms()))
                      : answer_to(call, how, reply);
      if (!changes_tokens)
        return respond(std::move(answer));
      if (answer.status == 404)
        answer = api::refuse_token();
      // The client's next request must meet the changed tokens.
      token_waiters.emplace_back([respond, answer](auto&) { respond(answer); });
      ask_tokens();
    });
  if (!recall)
    return;
  // Comes last: a recall must not overtake the request that it ends.
  x->reply->watch(recall);
  x->reply->watch_server(recall);
}

void http_bridge_state::pin_task(const api_call_ptr& x,
                                 const api::streaming& how) {
  auto& call = x->request.x;
  auto id = call.path.find("id");
  if (id == call.path.end() || begins_with_id(id->second)
      || !check_task_name(id->second))
    return begin_stream(x, how);
  proto::Request request;
  request.mutable_resolve()->add_names(id->second);
  request.set_by(call.by);
  request.set_role(call.role);
  request.set_stale(call.parameter("stale") == "true");
  ask(std::move(request), caf::infinite, [this, x, how](const proto::Reply& y) {
    auto& why = y.has_error() ? y.error() : y.resolve().items(0).error();
    if (why.message().empty()) {
      x->request.x.path["id"] = y.resolve().items(0).id();
      return begin_stream(x, how);
    }
    auto answer = http::problem(to_error(why));
    answer.operation = x->request.what->operation;
    x->reply->respond(std::move(answer));
  });
}

void http_bridge_state::begin_stream(const api_call_ptr& x,
                                     const api::streaming& how) {
  auto opened = how.open(x->request.x);
  auto operation = x->request.what->operation;
  if (!opened) {
    auto answer = http::problem(opened.error());
    answer.operation = operation;
    x->reply->respond(std::move(answer));
    return;
  }
  auto number = ++last_stream;
  streams.emplace(number,
                  streaming{std::move(opened.value()), x->reply, operation,
                            x->request.x.by, x->request.x.role, x->may_go_on,
                            known_addresses_of(x->request.x),
                            wants_shown(x->request.x)});
  // The exchange ends with the stream, not with this message.
  x->reply = nullptr;
  advance(number);
}

void http_bridge_state::advance(uint64_t number) {
  auto request = streams.at(number).what->next();
  request.set_by(streams.at(number).by);
  request.set_role(streams.at(number).role);
  if (auto& known = streams.at(number).known_addresses)
    *request.mutable_known_addresses() = *known;
  auto is_shown = streams.at(number).wants_shown && request.has_get();
  if (is_shown)
    request.set_wants_waits(true);
  // A submit may be large, and only long polls matter afterwards.
  auto poll = request.has_submit() ? proto::Request{} : request;
  ask(std::move(request), caf::infinite,
      [this, number, poll, is_shown,
       asked = self->clock().now()](const proto::Reply& x) {
        auto pause = pause_after(poll, x, self->clock().now() - asked);
        is_shown ? on_part(number, with_shown(x, wall_clock_ms()), pause)
                 : on_part(number, x, pause);
      });
}

void http_bridge_state::on_part(uint64_t number, const proto::Reply& reply,
                                std::chrono::milliseconds least_pause) {
  auto stream = streams.find(number);
  if (stream == streams.end())
    return;
  auto& to = *stream->second.to;
  auto step = stream->second.what->on_reply(reply);
  step.pause = std::max(step.pause, least_pause);
  if (step.head) {
    step.head = with_reply_headers(std::move(*step.head), reply);
    stream->second.known_addresses.reset();
    step.head->operation = stream->second.operation;
    if (!step.head->body.empty()) {
      to.respond(std::move(*step.head));
      streams.erase(stream);
      return;
    }
    to.open(std::move(*step.head));
  }
  if (step.ends) {
    if (!step.part.empty())
      to.send(std::move(step.part), nullptr);
    // A body that is cut must not look complete: the exchange is dropped.
    if (!step.cut)
      to.close();
    streams.erase(stream);
    return;
  }
  if (step.part.empty()) {
    self->send(self, bridge_resume{number, true, step.pause});
    return;
  }
  auto me = caf::actor_cast<http_bridge_impl>(self);
  to.send(std::move(step.part), [me, number, pause = step.pause](bool sent) {
    caf::anon_send(me, bridge_resume{number, sent, pause});
  });
}

void http_bridge_state::ask(proto::Request x, caf::duration longest,
                            reply_handler f) {
  if (has_task_names(x) && check_request(x))
    look_up(std::make_shared<named_request>(std::move(x)), std::move(f));
  else
    ask_as_is(std::move(x), longest, std::move(f));
}

void http_bridge_state::look_up(const std::shared_ptr<named_request>& x,
                                reply_handler f) {
  ask_as_is(x->next(), caf::infinite,
            [this, x, f = std::move(f)](const proto::Reply& reply) {
              if (auto last = x->on_reply(reply))
                f(*last);
              else
                look_up(x, f);
            });
}

void http_bridge_state::ask_as_is(proto::Request x, caf::duration longest,
                                  reply_handler f) {
  auto is_read = changes_nothing(x);
  auto role = x.role();
  // CLUSTER_LINK always answers, unless it ends.
  self->request(options.cluster, longest, std::move(x))
    .then(
      [f, role](proto::Reply& reply) {
        censor_reply(role, reply);
        f(reply);
      },
      [f, is_read](const caf::error& why) {
        f(refusal(to_error(is_read ? lost_read(why) : unknown_outcome(why))));
      });
}

// -- http_bridge --------------------------------------------------------------

http_bridge_impl::behavior_type
http_bridge(observed_pointer<http_bridge_impl, http_bridge_state> self,
            http_bridge_options options) {
  auto& state = self->state;
  state.options = std::move(options);
  if (state.options.on_tokens)
    self->send(self, caf::tick_atom::value);
  return {
    [self](const api_call_ptr& x) { self->state.on_call(x); },
    [self](const token_refresh& x) { self->state.on_token_refresh(x); },
    [self](const bridge_resume& x) { self->state.on_resume(x); },
    [self](caf::tick_atom) { self->state.on_tick(); },
  };
}

} // namespace coppice
