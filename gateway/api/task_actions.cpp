// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The routes that cancel, retry, change and pause tasks.

#include "config/node/task_options.hpp"
#include "gateway/api/handlers.hpp"
#include "gateway/http/problem.hpp"
#include "proto/http.pb.h"
#include "runtime/json/proto_json.hpp"
#include "runtime/names/name_finder.hpp"
#include "runtime/spec/idempotency_key.hpp"
#include "runtime/spec/spec_change.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>

namespace coppice::api {

namespace {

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
  request.mutable_cancel()->set_only_waiting(COPPICE_TRY(flag(x, "waiting")));
  return request;
}

http::response answer_cancel(const call&, const proto::Reply& x) {
  return answer_one(x.cancel());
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

/// Parses options as `coppice change` does.
result<proto::SpecChange> read_option_texts(const call& x) {
  proto::OptionTexts texts;
  if (auto read = from_json(x.body, texts); !read)
    return error{ec::invalid_argument,
                 "not a list of options in JSON: " + read.error().message};
  proto::SpecChange out;
  for (std::string_view text : texts.options()) {
    auto key = text.substr(0, text.find('='));
    auto all = task_option_table();
    auto option = std::ranges::find(all, key, &option_field::key);
    if (option == all.end() || key == text)
      return error{ec::invalid_argument,
                   in_quotes(key) + " is not an option of a task with a value"};
    if (!changes_option(out, change_key_of(key)))
      out.add_options(std::string{change_key_of(key)});
    std::string value{text.substr(key.size() + 1)};
    if (auto okay = value.empty()
                      ? ok()
                      : assign_option(*option, value, *out.mutable_values());
        !okay)
      return error{ec::invalid_argument,
                   std::string{key} + ": " + okay.error().message};
  }
  return out;
}

result<proto::Request> ask_set_options(const call& x) {
  proto::Request request;
  auto& out = *request.mutable_change();
  out.set_id(COPPICE_TRY(task(x)));
  out.set_key(make_idempotency_key());
  *out.mutable_change() = COPPICE_TRY(read_option_texts(x));
  out.set_retry(COPPICE_TRY(flag(x, "retry")));
  out.set_keeps_running(!COPPICE_TRY(flag(x, "force")));
  return request;
}

template <bool Retries>
result<proto::Request> ask_list_action(const call& x) {
  proto::Request request;
  auto& out = *request.mutable_list_action();
  *out.mutable_list() = COPPICE_TRY(ask_list(x)).list();
  out.set_retries(Retries);
  if (auto text = x.parameter("asOfMs")) {
    auto time = parse_number<int64_t>(*text);
    if (!time)
      return error{ec::invalid_argument, "'asOfMs' must be a whole number"};
    out.set_as_of_ms(*time);
  }
  return request;
}

http::response answer_list_action(const call&, const proto::Reply& x) {
  return json(x.list_action());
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
    auto how = name == "only"     ? proto::ONLY_THESE
               : name == "skip"   ? proto::LEAVE_OUT
               : name == "branch" ? proto::BRANCH
                                  : proto::AND_BEHIND;
    if (retry.jobs_size() > 0 && retry.how() != how)
      return error{ec::invalid_argument,
                   "'from', 'branch', 'only' and 'skip' contradict each other"};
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

result<proto::Request> ask_retry_preview(const call& x) {
  proto::Request request;
  auto& out = *request.mutable_preview_retry();
  out.add_ids(COPPICE_TRY(task(x)));
  if (auto job = x.parameter("branch")) {
    out.add_jobs(std::string{*job});
    out.set_how(proto::BRANCH);
  }
  return request;
}

void add_task_action_routes(std::vector<route>& xs) {
  auto add = [&](auto method, auto path, auto operation, auto serve) -> route& {
    return xs.emplace_back(route{
      method, path, operation, {}, body_use::none, serve, proto::OPERATOR});
  };
  add("POST", "/v1/tasks/cancel", "cancelTasks",
      question{ask_cancel_all, answer_cancel_all})
    .body = body_use::required;
  add("POST", "/v1/tasks/retry", "retryTasks",
      question{ask_retry_all, answer_retry_all})
    .body = body_use::required;
  const std::vector<parameter> filters{{"product"}, {"owner"}, {"node"},
                                       {"text"},    {"flow"},  {"asOfMs"}};
  add("POST", "/v1/tasks/cancel-waiting", "cancelWaitingTasks",
      question{ask_list_action<false>, answer_list_action})
    .parameters = filters;
  add("POST", "/v1/tasks/retry-failed", "retryFailedTasks",
      question{ask_list_action<true>, answer_list_action})
    .parameters = filters;
  add("POST", "/v1/tasks/{id}/cancel", "cancelTask",
      question{ask_cancel, answer_cancel})
    .parameters = {{"now"}, {"waiting"}};
  auto& retry = add("POST", "/v1/tasks/{id}/retry", "retryTask",
                    question{ask_retry, answer_retry});
  retry.parameters
    = {{"from", true},   {"only", true}, {"skip", true},  {"latest"},
       {"keepProgress"}, {"fresh"},      {"reuse", true}, {"branch"}};
  retry.body = body_use::optional;
  add("GET", "/v1/tasks/{id}/retry-preview", "previewRetry",
      question{ask_retry_preview, answer_retry})
    .parameters = {{"branch"}};
  auto& options = add("POST", "/v1/tasks/{id}/options", "setTaskOptions",
                      question{ask_set_options, answer_task_change});
  options.parameters = {{"retry"}, {"force"}};
  options.body = body_use::required;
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
    .parameters = {{"reason"}};
  add("POST", "/v1/tasks/{id}/reject", "rejectTask",
      question{ask_decision<proto::TaskAction::REJECTED>, answer_hold})
    .parameters = {{"reason"}};
}

} // namespace coppice::api
