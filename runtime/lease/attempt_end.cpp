// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/lease/attempt_end.hpp"

#include "runtime/progress/result_text.hpp"
#include "runtime/text/utf8.hpp"

namespace coppice {

namespace {

using finish_item = proto::FinishCommand::Item;

constexpr size_t max_code = 128;

constexpr size_t max_error_message = 4'096;

finish_item make_end(proto::TaskState outcome, proto::Reason why) {
  finish_item x;
  x.set_outcome(outcome);
  x.set_reason(why);
  return x;
}

finish_item with_reason(finish_item x, proto::Reason why,
                        proto::TaskState outcome = proto::FAILED) {
  x.set_outcome(outcome);
  x.set_reason(why);
  return x;
}

int rank(proto::Reason why) {
  switch (why) {
    case proto::REASON_UNSPECIFIED:
      return 0;
    case proto::STALLED:
    case proto::ATTEMPT_TIMEOUT:
      return 1;
    case proto::NODE_STOPPED:
    case proto::NODE_DRAINED:
    case proto::TASK_REGENERATED:
    case proto::PREEMPTED:
    case proto::RANK_STOPPED:
      return 2;
    case proto::TOTAL_TIMEOUT:
      return 3;
    default:
      return 4;
  }
}

} // namespace

finish_item succeeded(std::string_view text) {
  auto x = make_end(proto::SUCCEEDED, proto::COMPLETED);
  if (auto fault = result_fault(text); !fault.empty())
    x.set_result_lost(std::string{fault});
  else if (!text.empty())
    x.set_result(std::string{text});
  return x;
}

finish_item failed(std::string_view code, std::string_view message) {
  auto x = make_end(proto::FAILED, proto::ATTEMPT_FAILED);
  x.mutable_error()->set_code(clean_utf8(code, max_code));
  x.mutable_error()->set_message(clean_utf8(message, max_error_message));
  return x;
}

finish_item refused_by_node(std::string_view why) {
  return with_reason(failed("refused_by_node", why), proto::REFUSED_BY_NODE);
}

finish_item stopped(proto::Reason why, const clocks& limits) {
  switch (why) {
    case proto::CANCEL_REQUESTED:
      return make_end(proto::CANCELLED, why);
    case proto::TOTAL_TIMEOUT:
      return with_reason(failed("timed_out", describe_timeout(why, limits)),
                         why, proto::TIMED_OUT);
    case proto::STALLED:
      return with_reason(failed("stalled", describe_timeout(why, limits)), why);
    case proto::ATTEMPT_TIMEOUT:
      return with_reason(
        failed(attempt_timeout_code, describe_timeout(why, limits)), why);
    case proto::NODE_DRAINED:
      return with_reason(failed("node_drained", "the node is drained"), why);
    case proto::TASK_REGENERATED:
      return with_reason(failed("regenerated", "the task is regenerated"), why);
    case proto::PREEMPTED:
      return with_reason(failed("preempted", "another task needs its room"),
                         why);
    case proto::RANK_STOPPED:
      return with_reason(
        failed("rank_stopped", "it was stopped with another rank"), why);
    default:
      return with_reason(failed("node_stopping", "the node was stopped"), why);
  }
}

bool outranks(proto::Reason why, proto::Reason before) {
  return rank(why) > rank(before);
}

} // namespace coppice
