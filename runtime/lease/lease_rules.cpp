// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/lease/lease_rules.hpp"

#include "runtime/files/file_object.hpp"
#include "runtime/spec/kind_table.hpp"
#include "runtime/spec/private_queue.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "runtime/task/clocks.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace coppice {

namespace {

using item_type = proto::FinishCommand::Item;

constexpr std::string_view client_prefix = "client:";

/// Begins the name of a private queue's client. Other names have no colon.
constexpr std::string_view private_client_prefix = "queue:";

constexpr size_t max_name_bytes = 64;

constexpr int max_kinds = 64;

constexpr int max_node_labels = 64;

constexpr size_t max_label_bytes = 200;

constexpr size_t max_result_bytes = size_t{16} << 10;

/// The state machine stores no more of an error than this.
constexpr size_t max_client_error_code = 64;
constexpr size_t max_client_error_message = size_t{4} << 10;

/// Maximum size of a progress with all its stages.
constexpr size_t max_progress_bytes = size_t{16} << 10;

error invalid(std::string why) {
  return {ec::invalid_argument, std::move(why)};
}

result<> check_progress(const proto::Progress& x) {
  if (x.ByteSizeLong() > max_progress_bytes)
    return invalid("a progress report has at most 16 KiB");
  return ok();
}

result<> check_finish(const proto::FinishLease& x) {
  if (x.outcome() != proto::SUCCEEDED && x.outcome() != proto::FAILED
      && x.outcome() != proto::CANCELLED)
    return invalid("the outcome must be SUCCEEDED, FAILED or CANCELLED");
  if (x.result().size() > max_result_bytes)
    return invalid("a result can have at most 16 KiB; store larger data "
                   "elsewhere, and report its location");
  return ok();
}

result<> check_queue_request(const proto::LeaseTasksRequest& x) {
  if (has_queue_label(x.labels()))
    return invalid("a label must not begin with "
                   + std::string{queue_label_prefix});
  if (x.queue().empty())
    return x.product().empty() ? result<>{ok()}
                               : invalid("'product' needs 'queue'");
  auto& kind = kind_of_private_queues().name();
  if (!is_name(x.queue(), max_name_bytes) || x.kinds_size() != 1
      || x.kinds(0) != kind || !x.labels().empty() || !x.defaults().empty())
    return invalid(
      "'queue' is 1 to 64 characters of A-Z a-z 0-9 . _ -, and needs the kind '"
      + kind + "' without labels or defaults");
  return check_product_name(x.product());
}

result<> check_kind_defaults(const proto::LeaseTasksRequest& x) {
  static const auto built_in = built_in_kinds();
  std::set<std::string> open{x.kinds().begin(), x.kinds().end()};
  for (auto& kind : x.defaults()) {
    auto what = "the defaults of " + in_quotes(kind.name()) + ": ";
    if (open.erase(kind.name()) == 0)
      return invalid(
        what + "they are given twice, or the kind is not listed in 'kinds'");
    if (built_in.find(kind.name()) || kind.name() == kind_of_runs().name())
      return invalid(what + "this kind is built in; choose another name");
    if (kind.exclusive())
      return invalid(what + "only a node can make a kind exclusive");
    if (auto okay = check_kind(kind); !okay)
      return invalid(what + okay.error().message);
  }
  return ok();
}

item_type failure(const attempt_key& key, proto::Reason why, std::string code,
                  std::string message) {
  item_type x;
  assign_ref(*x.mutable_id(), key.task);
  x.set_attempt(key.attempt);
  x.set_outcome(proto::FAILED);
  x.set_reason(why);
  x.set_started(true);
  x.mutable_error()->set_code(std::move(code));
  x.mutable_error()->set_message(std::move(message));
  return x;
}

bool is_stop(proto::Reason x) {
  return x == proto::CANCEL_REQUESTED || x == proto::TOTAL_TIMEOUT
         || x == proto::STALLED || x == proto::NODE_DRAINED
         || x == proto::NODE_STOPPED;
}

} // namespace

// -- names --------------------------------------------------------------------

std::string to_lease_id(const attempt_key& x) {
  return to_string(x.task) + '.' + std::to_string(x.attempt);
}

result<attempt_key> parse_lease_id(std::string_view text) {
  auto dot = text.rfind('.');
  auto number = text.substr(dot == text.npos ? text.size() : dot + 1);
  auto task = parse_task_id(text.substr(0, dot));
  auto attempt = parse_number<uint32_t>(number);
  if (!task || !attempt || number.front() == '0')
    return invalid("'" + clean_utf8(text, max_name_bytes)
                   + "' is not the id of a lease; one looks like 1.1.42.1");
  return attempt_key{task.value(), *attempt};
}

std::string client_node(std::string_view client) {
  return std::string{client_prefix}.append(client);
}

std::optional<std::string_view> client_of(std::string_view node) {
  if (!node.starts_with(client_prefix))
    return std::nullopt;
  return node.substr(client_prefix.size());
}

bool is_private_client(std::string_view node) {
  return client_of(node).value_or("").starts_with(private_client_prefix);
}

void bind_to_queue(std::string_view owner, proto::LeaseTasksRequest& x) {
  auto label = label_of_queue({owner, x.product(), x.queue()});
  x.set_client(std::string{private_client_prefix}
               + label.substr(queue_label_prefix.size()) + ':' + x.client());
  x.add_labels(label);
}

// -- requests -----------------------------------------------------------------

bool is_recall(const proto::LeaseTasksRequest& x) {
  return x.kinds().empty();
}

bool is_recalled(const proto::LeaseTasksRequest& x,
                 const proto::LeaseTasksRequest& recall) {
  return !x.request_id().empty() && x.request_id() == recall.request_id()
         && x.client() == recall.client() && x.queue() == recall.queue();
}

result<> check_lease_request(const proto::LeaseTasksRequest& x) {
  if (!is_name(x.client(), max_name_bytes))
    return invalid("the name of a client is 1 to 64 characters of A-Z a-z 0-9 "
                   ". _ -");
  if (x.kinds().empty() || x.kinds_size() > max_kinds
      || !std::all_of(x.kinds().begin(), x.kinds().end(),
                      [](auto& kind) { return is_name(kind, max_name_bytes); }))
    return invalid("a client names 1 to 64 kinds, each 1 to 64 characters of "
                   "A-Z a-z 0-9 . _ -");
  if (x.labels_size() > max_node_labels
      || std::any_of(x.labels().begin(), x.labels().end(),
                     [](auto& y) { return y.size() > max_label_bytes; }))
    return invalid("a client has at most 64 labels of at most 200 bytes");
  if (x.limit() > max_client_leases)
    return invalid("'limit' is at most 100");
  if (to_milliseconds(x.wait()) > max_lease_wait)
    return invalid("'wait' is at most 20s");
  if (x.request_id().size() > max_name_bytes)
    return invalid("the id of a request has at most 64 bytes");
  COPPICE_TRY(check_queue_request(x));
  return check_kind_defaults(x);
}

result<> check_lease_news(const proto::ClientLeaseRequest& x) {
  COPPICE_TRY(parse_lease_id(x.lease()));
  switch (x.news_case()) {
    case proto::ClientLeaseRequest::kProgress:
      return check_progress(x.progress());
    case proto::ClientLeaseRequest::kCheckpoint:
      if (x.checkpoint().data().size() > max_lease_checkpoint)
        return invalid("a checkpoint has at most 1 MiB");
      return check_progress(x.checkpoint().progress());
    case proto::ClientLeaseRequest::kFinish:
      return check_finish(x.finish());
    case proto::ClientLeaseRequest::kOutputs:
      return is_object_id(x.outputs().id(), object_kind::tree)
               ? result<>{ok()}
               : invalid("'id' must be a tree from POST /v1/inputs");
    default:
      return invalid(
        "the request has no progress, checkpoint or end of the task");
  }
}

std::chrono::milliseconds lease_wait(const proto::LeaseTasksRequest& x) {
  return std::min(to_milliseconds(x.wait()), max_lease_wait);
}

uint32_t lease_limit(const proto::LeaseTasksRequest& x) {
  return std::clamp<uint32_t>(x.limit(), 1, max_client_leases);
}

// -- ends ---------------------------------------------------------------------

item_type end_of_lease(const attempt_key& key, const proto::FinishLease& said,
                       std::optional<proto::Reason> stop) {
  if (stop && said.outcome() != proto::SUCCEEDED) {
    auto x = *stop == proto::STALLED
               ? failure(key, *stop, "stalled",
                         "it made no progress within its stall timeout")
               : failure(key, *stop, "stopped",
                         *stop == proto::TOTAL_TIMEOUT
                           ? "it has reached its timeout"
                           : "the client was told to stop");
    if (*stop == proto::CANCEL_REQUESTED)
      x.set_outcome(proto::CANCELLED);
    else if (*stop == proto::TOTAL_TIMEOUT)
      x.set_outcome(proto::TIMED_OUT);
    if (x.outcome() == proto::CANCELLED)
      x.clear_error();
    return x;
  }
  // Truncated, because one finish must always fit into an entry of the log.
  auto x
    = failure(key, proto::REASON_UNSPECIFIED,
              clean_utf8(said.error().code(), max_client_error_code),
              clean_utf8(said.error().message(), max_client_error_message));
  x.set_outcome(said.outcome());
  x.set_result(said.result());
  if (said.outcome() == proto::SUCCEEDED)
    x.clear_error();
  else if (said.outcome() == proto::FAILED
           && x.error().code() == "node_stopped")
    x.set_reason(proto::NODE_STOPPED);
  return x;
}

item_type end_of_silence(const attempt_key& key, std::string_view client,
                         std::chrono::milliseconds lease) {
  return failure(
    key, proto::LEASE_EXPIRED, "lease_expired",
    describe_silence("client '" + std::string{client} + "'", lease));
}

item_type end_of_unwanted(const attempt_key& key, std::string_view client) {
  auto x = failure(key, proto::REFUSED_BY_NODE, "refused_by_node",
                   "client '" + std::string{client}
                     + "' was no longer waiting for it");
  x.set_started(false);
  return x;
}

bool confirms(const proto::Attempt& ended, proto::TaskState said) {
  if (said == proto::SUCCEEDED || ended.outcome() == proto::SUCCEEDED)
    return said == ended.outcome();
  return is_stop(ended.reason())
         || (ended.outcome() == said
             && ended.reason() == proto::ATTEMPT_FAILED);
}

} // namespace coppice
