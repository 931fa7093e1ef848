// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/task/reason_text.hpp"

namespace coppice {

const char* describe(proto::Reason x) noexcept {
  switch (x) {
    case proto::NEW:
      return "never tried";
    case proto::COMPLETED:
      return "completed";
    case proto::ATTEMPT_FAILED:
      return "the attempt failed";
    case proto::FINAL_ERROR:
      return "the retry policy does not retry this error";
    case proto::ATTEMPTS_EXHAUSTED:
      return "the retry policy allows no further attempt";
    case proto::NODE_GONE:
      return "the process of its node had ended";
    case proto::LEASE_EXPIRED:
      return "its node was silent for too long";
    case proto::NEVER_STARTED:
      return "the attempt never reached its node";
    case proto::TOTAL_TIMEOUT:
      return "the total timeout passed";
    case proto::STALLED:
      return "it made no progress for too long";
    case proto::CANCEL_REQUESTED:
      return "it was cancelled";
    case proto::RETRY_REQUESTED:
      return "a retry was requested";
    case proto::REFUSED_BY_NODE:
      return "its node refused it";
    case proto::NODE_STOPPED:
      return "its node was stopped";
    case proto::NODE_DRAINED:
      return "its node is drained";
    case proto::CONTINUED:
      return "it asked to be started again";
    case proto::OPTIONS_CHANGED:
      return "it was restarted with other options";
    case proto::PREEMPTED:
      return "it was preempted";
    case proto::TASK_REGENERATED:
      return "it was regenerated";
    case proto::PIECES_FAILED:
      return "too many pieces failed";
    case proto::NOT_NEEDED:
      return "not needed";
    case proto::FAILED_BEFORE:
      return "a job before it failed";
    case proto::LEFT_OUT:
      return "a user skipped it";
    case proto::BAD_INPUT:
      return "one of its values is invalid";
    case proto::JOB_FAILED:
      return "a job failed";
    case proto::NEEDS_APPROVAL:
      return "it waits for approval";
    case proto::REJECTED:
      return "it was rejected";
    case proto::NOT_APPROVED:
      return "nobody approved it in time";
    case proto::AFTER_OTHERS:
      return "jobs before it have not ended";
    case proto::OVERLAPPED:
      return "another run of its trigger had not ended, or came later";
    case proto::TOO_LATE:
      return "no job started within the time that its trigger allows";
    case proto::DEPENDENCIES:
      return "it waits for other tasks";
    case proto::ATTEMPT_TIMEOUT:
      return "the attempt ran for too long";
    case proto::RANK_STOPPED:
      return "it was stopped with another rank";
    case proto::REUSED:
      return "it was reused";
    case proto::RESTORED:
      return "the cluster was restored from a backup";
    default:
      return "unknown reason";
  }
}

std::string reason_text(proto::Reason x) {
  auto is_plain = x == proto::REASON_UNSPECIFIED || x == proto::NEW
                  || x == proto::COMPLETED || !proto::Reason_IsValid(x);
  return is_plain ? "" : describe(x);
}

std::string reason_text(const proto::Task& x) {
  if (!x.reused_from().empty())
    return "reused from " + x.reused_from();
  if (x.has_piece() && x.reason() == proto::FAILED_BEFORE)
    return "its piece in an earlier job has not succeeded";
  return reason_text(x.reason());
}

} // namespace coppice
