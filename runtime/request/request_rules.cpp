// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/request/request_rules.hpp"

#include "runtime/refusal.hpp"
#include "runtime/request/request_table.hpp"
#include "runtime/task/task_state.hpp"

#include <algorithm>
#include <string>

namespace coppice {

namespace {

constexpr uint32_t default_page_tasks = 100;

/// Interval between the requests of a client that waits, if no manager does.
constexpr std::chrono::milliseconds polling_interval{200};

int count_tasks(const proto::Request& x) {
  switch (x.kind_case()) {
    case proto::Request::kSubmit:
      return x.submit().specs_size();
    case proto::Request::kGet:
      return x.get().ids_size();
    case proto::Request::kCancel:
      return x.cancel().ids_size();
    case proto::Request::kRetry:
      return x.retry().ids_size();
    case proto::Request::kHold:
      return x.hold().ids_size();
    case proto::Request::kResolve:
      return x.resolve().names_size();
    default: // One, or none.
      return 1;
  }
}

/// Returns the effect of asking *x* again: that of its kind, unless its
/// contents change that.
request_effect effect_of(const proto::Request& x) {
  if (x.journal().has_read()
      || (x.has_list_action() && !x.list_action().has_as_of_ms()))
    return request_effect::none;
  if (x.token().change().has_created())
    return request_effect::confirmed;
  if (x.part().inspect() || x.part().has_trace())
    return request_effect::none;
  if (x.change().retry())
    return request_effect::once;
  // A second move may lead to a third place.
  if (x.service().has_move())
    return request_effect::once;
  // Without a key, the second request starts another run.
  if ((x.has_start_flow() && x.start_flow().idempotency_key().empty())
      || (x.has_fire() && x.fire().idempotency_key().empty())
      || (x.has_emit() && x.emit().idempotency_key().empty()))
    return request_effect::once;
  if (x.has_lease_tasks() && x.lease_tasks().request_id().empty())
    return request_effect::once;
  return rule_of(x.kind_case()).effect;
}

/// Returns whether *x*, the error of *request*, may pass in a moment.
bool is_passing(const proto::Error& x, const proto::Request& request) {
  auto code = code_of(x);
  if (code == ec::not_leader)
    return true;
  // A scheduling client that has all the tasks it may have must end some first.
  if (code == ec::overloaded)
    return !request.has_lease_tasks();
  // The log is restarting: nobody knows whether the request took effect, and
  // asking again finds out.
  return code == ec::deadline_exceeded
         && effect_of(request) == request_effect::confirmed;
}

} // namespace

result<> check_request(const proto::Request& x) {
  auto n = static_cast<size_t>(count_tasks(x));
  if (n > max_request_tasks)
    return error{ec::invalid_argument,
                 "a request has at most " + std::to_string(max_request_tasks)
                   + " tasks, this one has " + std::to_string(n)};
  return ok();
}

bool changes_nothing(const proto::Request& x) {
  return effect_of(x) == request_effect::none;
}

bool is_repeatable(const proto::Request& x) {
  return effect_of(x) != request_effect::once;
}

bool is_settled_by_asking(const proto::Request& x) {
  auto effect = effect_of(x);
  return effect == request_effect::none || effect == request_effect::confirmed;
}

std::optional<error> passing_refusal(const proto::Reply& reply,
                                     const proto::Request& x) {
  auto found = [](const proto::Error& y) { return to_error(y); };
  if (reply.has_error() && is_passing(reply.error(), x))
    return found(reply.error());
  // Asking again is safe for accepted items: their keys are known.
  for (auto& item : reply.submit().items())
    if (item.has_error() && is_passing(item.error(), x))
      return found(item.error());
  // A retry is not repeatable, so none of its tasks may have reached a leader.
  auto& retried = reply.retry().items();
  if (!retried.empty() && std::ranges::all_of(retried, [](auto& item) {
        return code_of(item.error()) == ec::not_leader;
      }))
    return found(retried[0].error());
  return std::nullopt;
}

void keep_accepted(const proto::Reply& earlier, proto::Reply& reply) {
  auto& before = earlier.submit().items();
  if (std::ranges::all_of(before, [](auto& x) { return x.id().empty(); }))
    return;
  if (reply.has_error()) {
    proto::SubmitReply::Item refused;
    *refused.mutable_error() = reply.error();
    reply.Clear();
    while (reply.submit().items_size() < before.size())
      *reply.mutable_submit()->add_items() = refused;
  }
  for (auto i = 0; i < std::min(before.size(), reply.submit().items_size());
       ++i) {
    auto& item = *reply.mutable_submit()->mutable_items(i);
    if (!before[i].id().empty() && (item.has_error() || item.duplicate()))
      item = before[i];
  }
}

bool was_untouched(const proto::Request& x, const error& why) {
  // A leader that is deposed in the middle of these says `deadline_exceeded`.
  return why.code == ec::not_leader
         && (rule_of(x.kind_case()).effect == request_effect::once
             || x.service().has_move() || x.change().retry());
}

proto::Request at_node(proto::Request x, const std::string& node) {
  proto::Request out;
  auto& inner = *out.mutable_node_tasks();
  inner.set_node(node);
  if (x.has_list())
    inner.mutable_list()->Swap(x.mutable_list());
  else if (x.has_get())
    inner.mutable_get()->Swap(x.mutable_get());
  else if (x.has_log())
    inner.mutable_log()->Swap(x.mutable_log());
  return out;
}

proto::Request request_in(const proto::NodeTasksRequest& x) {
  proto::Request out;
  if (x.has_list())
    *out.mutable_list() = x.list();
  else if (x.has_get())
    *out.mutable_get() = x.get();
  else if (x.has_log())
    *out.mutable_log() = x.log();
  return out;
}

std::chrono::milliseconds pause_after(const proto::Request& x,
                                      const proto::Reply& reply,
                                      std::chrono::nanoseconds took) {
  using std::chrono::milliseconds;
  auto& get = x.has_node_tasks() ? x.node_tasks().get() : x.get();
  auto is_settled = [](const proto::GetReply::Item& y) {
    return y.has_error() || has_ended(y.task().state());
  };
  if (get.wait_ms() == 0
      || (reply.has_get()
          && std::ranges::all_of(reply.get().items(), is_settled)))
    return {};
  auto least = std::min(milliseconds{get.wait_ms()}, polling_interval);
  return least - std::min(least, std::chrono::ceil<milliseconds>(took));
}

uint32_t page_limit(const proto::ListRequest& x) {
  // Each page of a run's jobs costs as much as reading its whole flow.
  auto most = x.of().empty() ? max_page_tasks : 5 * max_page_tasks;
  return x.limit() == 0 ? default_page_tasks : std::min(x.limit(), most);
}

result<> select_failed(proto::ListRequest& x) {
  auto is_by_id = !x.after().empty() && x.after_ms() == 0 && x.of().empty();
  if (!x.states().empty() || is_by_id)
    return error{ec::invalid_argument,
                 std::string{"cannot be combined with "}
                   + (is_by_id ? "'after' alone: it lists by time"
                               : "'state': it selects the states itself")};
  x.add_states(proto::FAILED);
  x.add_states(proto::TIMED_OUT);
  // Parts keep their own order.
  if (x.of().empty()) {
    x.set_newest_first(true);
    x.set_by_end(true);
  }
  return ok();
}

bool is_incomplete(const proto::Reply& x) {
  return x.has_incomplete() ? !x.incomplete().empty() : x.is_cut_off();
}

} // namespace coppice
