// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/handlers.hpp"
#include "gateway/api/stream.hpp"
#include "gateway/api/waiting.hpp"
#include "gateway/http/problem.hpp"
#include "proto/http.pb.h"
#include "runtime/flow/flow_start.hpp"
#include "runtime/json/proto_json.hpp"
#include "runtime/names/name_finder.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/spec/idempotency_key.hpp"
#include "runtime/spec/spec_change.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <cstdint>

namespace coppice::api {

namespace {

// -- reads --------------------------------------------------------------------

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
  list.set_owner(std::string{x.parameter("owner").value_or("")});
  list.set_name(std::string{x.parameter("name").value_or("")});
  list.set_kind(std::string{x.parameter("kind").value_or("")});
  list.set_node(std::string{x.parameter("node").value_or("")});
  list.set_text(std::string{x.parameter("text").value_or("")});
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

// -- changes ------------------------------------------------------------------

/// Answers a change of a single task.
template <class Reply>
http::response answer_one(const Reply& x) {
  if (x.items_size() != 1)
    return http::problem({ec::protocol_violation,
                          "the manager's answer does not contain the task"});
  auto& item = x.items(0);
  return item.has_error() ? refused(item.error()) : json(item);
}

/// Reads the body of a change to several tasks.
result<proto::TaskIds> read_ids(const call& x) {
  proto::TaskIds ids;
  if (auto read = from_json(x.body, ids); !read)
    return error{ec::invalid_argument,
                 "not a list of task ids in JSON: " + read.error().message};
  if (ids.ids().empty())
    return error{ec::invalid_argument, "'ids' is empty"};
  for (auto& id : ids.ids())
    COPPICE_TRY(check_task_name(id));
  return ids;
}

result<proto::Request> ask_cancel_all(const call& x) {
  auto ids = COPPICE_TRY(read_ids(x));
  proto::Request request;
  *request.mutable_cancel()->mutable_ids() = ids.ids();
  return request;
}

http::response answer_cancel_all(const call&, const proto::Reply& x) {
  return json(x.cancel());
}

result<proto::Request> ask_retry_all(const call& x) {
  auto ids = COPPICE_TRY(read_ids(x));
  proto::Request request;
  *request.mutable_retry()->mutable_ids() = ids.ids();
  return request;
}

http::response answer_retry_all(const call&, const proto::Reply& x) {
  return json(x.retry());
}

result<proto::Request> ask_cancel(const call& x) {
  auto id = COPPICE_TRY(task(x));
  auto now = COPPICE_TRY(flag(x, "now"));
  proto::Request request;
  request.mutable_cancel()->add_ids(id);
  request.mutable_cancel()->set_now(now);
  return request;
}

http::response answer_cancel(const call&, const proto::Reply& x) {
  return answer_one(x.cancel());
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

/// Reads a request whose body has new options for a task.
result<proto::Request> read_change_request(const call& x) {
  auto id = COPPICE_TRY(task(x));
  auto change = COPPICE_TRY(read_change(x.body));
  proto::Request request;
  request.mutable_change()->set_id(id);
  request.mutable_change()->set_key(make_idempotency_key());
  *request.mutable_change()->mutable_change() = std::move(change);
  return request;
}

result<proto::Request> ask_task_change(const call& x) {
  auto now = flag(x, "now");
  auto request = now ? read_change_request(x) : now.error();
  if (request)
    request.value().mutable_change()->set_now(now.value());
  return request;
}

http::response answer_task_change(const call&, const proto::Reply& x) {
  return json(x.change());
}

result<proto::Request> ask_retry_with_options(const call& x) {
  if (!x.query.empty())
    return error{ec::invalid_argument,
                 "a retry with a body takes no parameters; change the task "
                 "first, and then retry it"};
  auto request = read_change_request(x);
  if (request)
    request.value().mutable_change()->set_retry(true);
  return request;
}

result<proto::Request> ask_retry(const call& x) {
  if (!x.body.empty())
    return ask_retry_with_options(x);
  auto id = COPPICE_TRY(task(x));
  auto latest = COPPICE_TRY(flag(x, "latest"));
  auto keeps = COPPICE_TRY(flag(x, "keepProgress"));
  if (keeps && !latest)
    return error{ec::invalid_argument,
                 "'keepProgress' only works with 'latest'"};
  auto fresh = flag(x, "fresh");
  if (!fresh || (fresh.value() && latest))
    return fresh ? error{ec::invalid_argument,
                         "'fresh' and 'latest' contradict each other"}
                 : fresh.error();
  proto::RetryRequest retry;
  retry.add_ids(id);
  retry.set_fresh(fresh.value());
  proto::Request request;
  for (auto& [name, value] : x.query) {
    if (name == "reuse") {
      if (!latest)
        return error{ec::invalid_argument, "'reuse' only works with 'latest'"};
      request.mutable_retry_latest()->add_reuse(value);
      continue;
    }
    if (name == "latest" || name == "keepProgress" || name == "fresh")
      continue;
    auto how = name == "only"   ? proto::ONLY_THESE
               : name == "skip" ? proto::LEAVE_OUT
                                : proto::AND_BEHIND;
    if (retry.jobs_size() > 0 && retry.how() != how)
      return error{ec::invalid_argument,
                   "'from', 'only' and 'skip' contradict each other"};
    retry.set_how(how);
    retry.add_jobs(value);
  }
  if (latest) {
    auto& renewed = *request.mutable_retry_latest();
    renewed.set_id(id);
    *renewed.mutable_jobs() = retry.jobs();
    renewed.set_how(retry.how());
    renewed.set_keep_progress(keeps);
  } else {
    *request.mutable_retry() = retry;
  }
  return request;
}

/// Lists the tasks of a run or a distributed job.
result<proto::Request> ask_jobs(const call& x) {
  auto id = COPPICE_TRY(task(x));
  auto request = ask_list(x);
  if (request)
    request.value().mutable_list()->set_of(id);
  return request;
}

http::response answer_retry(const call&, const proto::Reply& x) {
  if (!x.has_change())
    return answer_one(x.retry());
  proto::RetryReply::Item out;
  out.set_id(x.change().id());
  for (auto& note : x.change().notes())
    *out.mutable_warning() += (out.warning().empty() ? "" : ". ") + note;
  return json(out);
}

template <bool Resume>
result<proto::Request> ask_hold(const call& x) {
  auto id = COPPICE_TRY(task(x));
  proto::Request request;
  request.mutable_hold()->set_resume(Resume);
  request.mutable_hold()->add_ids(id);
  return request;
}

template <proto::TaskAction::Kind Decision>
result<proto::Request> ask_decision(const call& x) {
  auto request = COPPICE_TRY(ask_hold<false>(x));
  request.mutable_hold()->set_decision(Decision);
  request.mutable_hold()->set_reason(
    to_valid_utf8(x.parameter("reason").value_or("")));
  return request;
}

http::response answer_hold(const call&, const proto::Reply& x) {
  return answer_one(x.hold());
}

} // namespace

void add_task_routes(std::vector<route>& xs) {
  auto add = [&](auto method, auto path, auto operation, auto serve) -> route& {
    auto& x = xs.emplace_back(
      route{method, path, operation, {}, body_use::none, serve});
    if (x.method != "GET")
      x.least = proto::OPERATOR;
    return x;
  };
  add("GET", "/v1/tasks", "listTasks", question{ask_tasks, answer_tasks})
    .parameters
    = {{"product"}, {"state", true}, {"after"}, {"limit"},    {"stale"},
       {"newest"},  {"since"},       {"of"},    {"afterMs"},  {"flow"},
       {"kind"},    {"node"},        {"text"},  {"id", true}, {"failed"},
       {"owner"},   {"name"}};
  add("GET", "/v1/tasks/counts", "countTasks",
      question{ask_counts, answer_counts});
  add("POST", "/v1/tasks/cancel", "cancelTasks",
      question{ask_cancel_all, answer_cancel_all})
    .body
    = body_use::required;
  add("POST", "/v1/tasks/retry", "retryTasks",
      question{ask_retry_all, answer_retry_all})
    .body
    = body_use::required;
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
    .parameters
    = {{"state", true}, {"after"}, {"limit"}, {"stale"}};
  add("POST", "/v1/tasks/{id}/cancel", "cancelTask",
      question{ask_cancel, answer_cancel})
    .parameters
    = {{"now"}};
  auto& retry = add("POST", "/v1/tasks/{id}/retry", "retryTask",
                    question{ask_retry, answer_retry});
  retry.parameters
    = {{"from", true},   {"only", true}, {"skip", true}, {"latest"},
       {"keepProgress"}, {"fresh"},      {"reuse", true}};
  retry.body = body_use::optional;
  auto& change = add("POST", "/v1/tasks/{id}/change", "changeTask",
                     question{ask_task_change, answer_task_change});
  change.parameters = {{"now"}};
  change.body = body_use::required;
  add("POST", "/v1/tasks/{id}/pause", "pauseTask",
      question{ask_hold<false>, answer_hold});
  add("POST", "/v1/tasks/{id}/resume", "resumeTask",
      question{ask_hold<true>, answer_hold});
  add("POST", "/v1/tasks/{id}/approve", "approveTask",
      question{ask_decision<proto::TaskAction::APPROVED>, answer_hold})
    .parameters
    = {{"reason"}};
  add("POST", "/v1/tasks/{id}/reject", "rejectTask",
      question{ask_decision<proto::TaskAction::REJECTED>, answer_hold})
    .parameters
    = {{"reason"}};
}

} // namespace coppice::api
