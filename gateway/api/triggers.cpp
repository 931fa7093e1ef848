// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/handlers.hpp"
#include "gateway/api/stream.hpp"
#include "gateway/http/problem.hpp"
#include "runtime/json/proto_json.hpp"
#include "runtime/spec/idempotency_key.hpp"
#include "runtime/trigger/firing.hpp"
#include "runtime/trigger/trigger_answers.hpp"

#include <ctime>
#include <string>
#include <utility>

namespace coppice::api {

namespace {

constexpr uint32_t most_firings = 1'000;

constexpr int usual_times = 5;

std::string trigger_name(const call& x) {
  return x.path.at("product") + "/" + x.path.at("name");
}

/// Reads a definition from the body; its name comes from the path.
template <class T>
result<> read_body(const call& x, const std::string& name, T& out) {
  if (auto read = from_json(x.body, out); !read)
    return error{ec::invalid_argument,
                 "the body is invalid: " + read.error().message};
  if (!out.name().empty() && out.name() != name)
    return error{ec::invalid_argument,
                 "the name in the body differs from the name in the path"};
  out.set_name(name);
  return ok();
}

proto::DefinitionCommand& change_in(proto::Request& x) {
  return *x.mutable_change_flows()->mutable_change();
}

http::response answer_trigger_change(const call&, const proto::Reply& x) {
  return json(x.change_flows());
}

// -- triggers -----------------------------------------------------------------

result<proto::Request> ask_triggers(const call& x) {
  proto::Request request;
  request.mutable_triggers()->set_after(
    std::string{x.parameter("after").value_or("")});
  return request;
}

http::response answer_triggers(const call&, const proto::Reply& x) {
  return json(x.triggers());
}

result<proto::Request> ask_trigger(const call& x) {
  proto::Request request;
  request.mutable_triggers()->add_names(trigger_name(x));
  return request;
}

http::response answer_trigger(const call& x, const proto::Reply& reply) {
  if (reply.triggers().triggers().empty())
    return http::problem(
      {ec::not_found, "there is no trigger " + trigger_name(x)});
  return json(reply.triggers().triggers(0));
}

result<proto::Request> ask_put_trigger(const call& x) {
  proto::Request request;
  COPPICE_TRY(
    read_body(x, trigger_name(x), *change_in(request).add_put_triggers()));
  return request;
}

/// Completes a change of a trigger with the query parameter `discard`.
result<proto::Request> with_discard(const call& x, proto::Request request) {
  auto discard = COPPICE_TRY(flag(x, "discard"));
  if (discard)
    change_in(request).add_discard(trigger_name(x));
  return request;
}

result<proto::Request> ask_delete_trigger(const call& x) {
  proto::Request request;
  change_in(request).add_remove_triggers(trigger_name(x));
  return with_discard(x, std::move(request));
}

result<proto::Request> ask_pause(const call& x) {
  proto::Request request;
  change_in(request).add_pause(trigger_name(x));
  return with_discard(x, std::move(request));
}

result<proto::Request> ask_resume(const call& x) {
  proto::Request request;
  change_in(request).add_resume(trigger_name(x));
  return with_discard(x, std::move(request));
}

result<proto::Request> ask_fire(const call& x) {
  proto::Request request;
  auto& fire = *request.mutable_fire();
  fire.set_name(trigger_name(x));
  auto key = key_in_header(x);
  // Retries are safe only with a key.
  fire.set_idempotency_key(key.empty() ? make_idempotency_key() : key);
  return request;
}

/// If nodes start the runs themselves, there is no run to name.
http::response answer_fire(const call& x, const proto::Reply& reply) {
  auto& items = reply.submit().items();
  auto has_no_run
    = items.size() == 1 && !items[0].has_error() && items[0].id().empty();
  return has_no_run ? json(items[0], 202) : answer_submit(x, reply);
}

result<proto::Request> ask_history(const call& x) {
  auto limit = COPPICE_TRY(number(x, "limit", most_firings));
  proto::Request request;
  request.mutable_firings()->set_name(trigger_name(x));
  request.mutable_firings()->set_limit(limit);
  return request;
}

http::response answer_history(const call&, const proto::Reply& x) {
  return json(x.firings());
}

http::response answer_next(const call& x, const proto::Reply& reply) {
  if (reply.triggers().triggers().empty())
    return answer_trigger(x, reply);
  auto trigger = trigger_in(reply.triggers().triggers(0).definition());
  auto times = schedule_in(reply.triggers(), trigger.schedule());
  auto count = number(x, "count", most_firings);
  auto after = std::string{x.parameter("after").value_or("")};
  if (!times || !count)
    return http::problem(times ? count.error() : times.error());
  auto& zone = times.value().zone();
  auto from = after.empty() ? result<int64_t>{std::time(nullptr)}
                            : zone.parse(after, rounding::down);
  if (!from)
    return http::problem(from.error());
  auto delay = delay_of(trigger);
  proto::DueTimes out;
  auto most
    = count.value() == 0 ? usual_times : static_cast<int>(count.value());
  auto at = times.value().next(from.value() - delay);
  for (; at && out.times_size() < most; at = times.value().next(*at))
    out.add_times(zone.format(*at + delay));
  return json(out);
}

// -- events -------------------------------------------------------------------

/// The body is the data of the event, for programs that send it as it is.
result<proto::Request> ask_emit(const call& x) {
  proto::Request request;
  auto& out = *request.mutable_emit();
  out.set_name(x.path.at("name"));
  out.set_data(x.body);
  auto key = key_in_header(x);
  out.set_idempotency_key(key.empty() ? make_idempotency_key() : key);
  return request;
}

http::response answer_emit(const call&, const proto::Reply& x) {
  return json(x.emit());
}

// -- calendars ----------------------------------------------------------------

result<proto::Request> ask_calendar(const call& x) {
  proto::Request request;
  request.mutable_triggers()->add_names(x.path.at("name"));
  return request;
}

http::response answer_calendar(const call& x, const proto::Reply& reply) {
  if (reply.triggers().calendars().empty())
    return http::problem(
      {ec::not_found, "there is no calendar " + x.path.at("name")});
  return json(reply.triggers().calendars(0));
}

result<proto::Request> ask_put_calendar(const call& x) {
  proto::Request request;
  COPPICE_TRY(
    read_body(x, x.path.at("name"), *change_in(request).add_put_calendars()));
  return request;
}

result<proto::Request> ask_delete_calendar(const call& x) {
  proto::Request request;
  change_in(request).add_remove_calendars(x.path.at("name"));
  return request;
}

} // namespace

void add_trigger_routes(std::vector<route>& xs) {
  auto add = [&](auto method, auto path, auto operation, body_use body,
                 question x, std::vector<parameter> parameters = {}) {
    auto& added = xs.emplace_back(
      route{method, path, operation, std::move(parameters), body, x});
    if (added.method != "GET")
      added.least = proto::OPERATOR;
  };
  constexpr auto none = body_use::none;
  constexpr auto one = "/v1/triggers/{product}/{name}";
  constexpr auto calendar = "/v1/calendars/{name}";
  add("GET", "/v1/triggers", "listTriggers", none,
      {ask_triggers, answer_triggers}, {{"after"}});
  add("GET", one, "getTrigger", none, {ask_trigger, answer_trigger});
  add("PUT", one, "putTrigger", body_use::required,
      {ask_put_trigger, answer_trigger_change});
  add("DELETE", one, "deleteTrigger", none,
      {ask_delete_trigger, answer_trigger_change}, {{"discard"}});
  add("POST", "/v1/triggers/{product}/{name}/fire", "fireTrigger", none,
      {ask_fire, answer_fire});
  add("POST", "/v1/triggers/{product}/{name}/pause", "pauseTrigger", none,
      {ask_pause, answer_trigger_change}, {{"discard"}});
  add("POST", "/v1/triggers/{product}/{name}/resume", "resumeTrigger", none,
      {ask_resume, answer_trigger_change}, {{"discard"}});
  add("GET", "/v1/triggers/{product}/{name}/history", "getFirings", none,
      {ask_history, answer_history}, {{"limit"}});
  add("GET", "/v1/triggers/{product}/{name}/next", "getNextTimes", none,
      {ask_trigger, answer_next}, {{"after"}, {"count"}});
  xs.push_back({"GET",
                "/v1/triggers/{product}/{name}/logs",
                "getTriggerLogs",
                {{"attempt"}, {"follow"}, {"tail"}, {"node"}},
                none,
                streaming{open_trigger_logs}});
  add("POST", "/v1/events/{name}", "emitEvent", body_use::optional,
      {ask_emit, answer_emit});
  add("GET", calendar, "getCalendar", none, {ask_calendar, answer_calendar});
  add("PUT", calendar, "putCalendar", body_use::required,
      {ask_put_calendar, answer_trigger_change});
  add("DELETE", calendar, "deleteCalendar", none,
      {ask_delete_calendar, answer_trigger_change});
}

} // namespace coppice::api
