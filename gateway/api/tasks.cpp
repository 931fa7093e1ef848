// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The routes that read tasks.

#include "gateway/api/handlers.hpp"
#include "gateway/api/stream.hpp"
#include "gateway/api/waiting.hpp"
#include "gateway/http/problem.hpp"
#include "runtime/flow/flow_start.hpp"
#include "runtime/names/name_finder.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <cstdint>

namespace coppice::api {

namespace {

result<proto::TaskState> parse_state(std::string_view text) {
  std::string name{text};
  for (auto& c : name)
    c = c == '-' ? '_' : static_cast<char>(c >= 'a' && c <= 'z' ? c - 32 : c);
  auto state = proto::TASK_STATE_UNSPECIFIED;
  if (proto::TaskState_Parse(name, &state)
      && state != proto::TASK_STATE_UNSPECIFIED)
    return state;
  return error{ec::invalid_argument,
               "'" + std::string{text}
                 + "' is not a state; use one of waiting, leased, running, "
                   "succeeded, failed, cancelled, timed_out, skipped"};
}

/// Reads the order and the earliest time.
result<> read_order(const call& x, proto::ListRequest& out) {
  auto newest = COPPICE_TRY(flag(x, "newest"));
  if (auto text = x.parameter("since")) {
    auto since = COPPICE_TRY(parse_duration(*text));
    out.set_max_age_ms(std::max<int64_t>(1, since.count()));
  }
  out.set_newest_first(newest || out.max_age_ms() > 0);
  auto text = x.parameter("afterMs").value_or("0");
  std::string_view rest = text;
  auto after = take_number<int64_t>(rest).value_or(0);
  if (text.empty() || !rest.empty())
    return error{ec::invalid_argument, "'afterMs' must be a whole number"};
  out.set_after_ms(after);
  return ok();
}

/// Adds the age of the answer, if it is a stale one.
http::response with_age(http::response x, const proto::Reply& reply) {
  if (reply.has_age_ms())
    x.headers.emplace_back("Coppice-Age-Ms", std::to_string(reply.age_ms()));
  return x;
}

http::response answer_list(const call&, const proto::Reply& x) {
  return with_age(json(x.list()), x);
}

/// Lists tasks, or returns those that are named.
result<proto::Request> ask_tasks(const call& x) {
  if (!x.parameter("id"))
    return ask_list(x);
  proto::Request request;
  for (auto& [name, value] : x.query) {
    if (name != "id")
      return error{ec::invalid_argument,
                   "'id' cannot be combined with other parameters"};
    COPPICE_TRY(check_task_name(value));
    request.mutable_get()->add_ids(value);
  }
  request.set_wants_waits(true);
  return request;
}

http::response answer_tasks(const call& x, const proto::Reply& reply) {
  if (!reply.has_get())
    return answer_list(x, reply);
  proto::ListReply found;
  for (auto& item : reply.get().items())
    if (item.has_task())
      *found.add_tasks() = item.task();
  return json(found);
}

result<proto::Request> ask_counts(const call&) {
  proto::Request request;
  request.mutable_counts();
  return request;
}

http::response answer_counts(const call&, const proto::Reply& x) {
  return json(x.counts());
}

result<proto::Request> ask_get(const call& x) {
  auto id = COPPICE_TRY(task(x));
  auto stale = COPPICE_TRY(flag(x, "stale"));
  auto age = COPPICE_TRY(flag(x, "age"));
  proto::Request request;
  request.mutable_get()->add_ids(id);
  request.mutable_get()->set_full(true);
  request.mutable_get()->set_wants_age(age);
  request.set_stale(stale);
  return request;
}

http::response answer_get(const call& x, const proto::Reply& reply) {
  if (reply.get().items_size() != 1)
    return http::problem(
      {ec::not_found, "there is no task " + x.path.at("id")});
  auto& item = reply.get().items(0);
  return item.has_error() ? refused(item.error())
                          : with_age(json(item.task()), reply);
}

result<stream_ptr> open_task(const call& x) {
  return read_and_wait(x, ask_get(x), answer_get);
}

result<proto::Request> ask_explain(const call& x) {
  auto id = COPPICE_TRY(task(x));
  proto::Request request;
  request.mutable_explain()->set_id(id);
  return request;
}

http::response answer_explain(const call&, const proto::Reply& x) {
  return json(x.explain());
}

result<proto::Request> ask_series(const call& x) {
  auto id = COPPICE_TRY(task(x));
  proto::Request request;
  request.mutable_series()->set_id(id);
  return request;
}

http::response answer_series(const call&, const proto::Reply& x) {
  return json(x.series());
}

/// Lists the tasks of a run or a distributed job.
result<proto::Request> ask_jobs(const call& x) {
  auto id = COPPICE_TRY(task(x));
  auto request = ask_list(x);
  if (request)
    request.value().mutable_list()->set_of(id);
  return request;
}

} // namespace

result<proto::Request> ask_list(const call& x) {
  proto::Request request;
  request.set_wants_waits(true);
  auto& list = *request.mutable_list();
  list.set_product(std::string{x.parameter("product").value_or("")});
  if (auto after = x.parameter("after")) {
    COPPICE_TRY(check_task_name(*after));
    list.set_after(std::string{*after});
  }
  if (auto job = x.parameter("of")) {
    COPPICE_TRY(check_task_name(*job));
    list.set_of(std::string{*job});
  }
  if (auto flow = x.parameter("flow")) {
    list.set_flow(std::string{*flow});
    list.set_product(product_of_flow(list.flow()));
  }
  list.set_owner(std::string{trim(x.parameter("owner").value_or(""), " \t")});
  list.set_name(std::string{x.parameter("name").value_or("")});
  list.set_kind(std::string{x.parameter("kind").value_or("")});
  list.set_node(std::string{trim(x.parameter("node").value_or(""), " \t")});
  list.set_text(to_valid_utf8(trim(x.parameter("text").value_or(""), " \t")));
  list.set_wants_totals(COPPICE_TRY(flag(x, "totals")));
  COPPICE_TRY(read_order(x, list));
  list.set_limit(COPPICE_TRY(number(x, "limit", max_page_tasks)));
  request.set_stale(COPPICE_TRY(flag(x, "stale")));
  for (auto& [name, value] : x.query) {
    if (name != "state")
      continue;
    list.add_states(COPPICE_TRY(parse_state(value)));
  }
  auto failed = COPPICE_TRY(flag(x, "failed"));
  if (auto okay = failed ? select_failed(list) : ok(); !okay)
    return error{ec::invalid_argument, "'failed' " + okay.error().message};
  return request;
}

void add_task_routes(std::vector<route>& xs) {
  auto add = [&](auto method, auto path, auto operation, auto serve) -> route& {
    return xs.emplace_back(
      route{method, path, operation, {}, body_use::none, serve});
  };
  add("GET", "/v1/tasks", "listTasks", question{ask_tasks, answer_tasks})
    .parameters
    = {{"product"}, {"state", true}, {"after"}, {"limit"},    {"stale"},
       {"newest"},  {"since"},       {"of"},    {"afterMs"},  {"flow"},
       {"kind"},    {"node"},        {"text"},  {"id", true}, {"failed"},
       {"owner"},   {"name"},        {"totals"}};
  add("GET", "/v1/tasks/counts", "countTasks",
      question{ask_counts, answer_counts});
  add("GET", "/v1/tasks/{id}", "getTask", streaming{open_task}).parameters
    = {{"stale"}, {"wait"}, {"age"}};
  add("GET", "/v1/tasks/{id}/explain", "explainTask",
      question{ask_explain, answer_explain});
  add("GET", "/v1/tasks/{id}/usage", "getTaskUsage",
      question{ask_series, answer_series});
  add("GET", "/v1/tasks/{id}/logs", "getLogs", streaming{open_logs}).parameters
    = {{"attempt"}, {"follow"}, {"tail"}, {"node"}};
  add("GET", "/v1/tasks/{id}/progress", "watchTask", streaming{open_progress});
  add("GET", "/v1/tasks/{id}/jobs", "listJobs", question{ask_jobs, answer_list})
    .parameters = {{"state", true}, {"after"}, {"limit"}, {"stale"}};
}

} // namespace coppice::api
