// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/simulation/retry_rules.hpp"

#include "tests/simulation/trace.hpp"

#include <algorithm>

namespace coppice::sim {

namespace {

constexpr uint32_t default_tries = 3;

bool asks_for_retries(const proto::RetryPolicy& x) {
  return x.attempts() > 0 || x.has_backoff() || !x.final_errors().empty()
         || x.has_retry_on();
}

bool is_loss_or_drain(const proto::Attempt& x) {
  return x.reason() == proto::NODE_GONE || x.reason() == proto::LEASE_EXPIRED
         || x.reason() == proto::NODE_DRAINED
         || x.reason() == proto::NODE_STOPPED
         || x.reason() == proto::NEVER_STARTED;
}

bool has_exited_with_1(const proto::Attempt& x) {
  return x.reason() == proto::ATTEMPT_FAILED && x.error().code() == "exit_1";
}

/// Programs exit with 1 only in their first attempt, so no restart file is at
/// fault.
bool has_failed_by_itself(const user_record& user, const proto::Task& task,
                          const proto::Attempt& x) {
  auto may_have_saved = task.spec().exec().files().resume_size() > 0
                        || std::ranges::any_of(user.executions, [&](auto& y) {
                             return y.task == task.id() && y.has_saved;
                           });
  return has_exited_with_1(x)
         || (x.reason() == proto::ATTEMPT_TIMEOUT && !may_have_saved);
}

void check_not_retried(const user_record& user, const proto::Task& task) {
  for (auto& x : task.attempts()) {
    if (is_loss_or_drain(x) && x.number() < task.attempt())
      cover("case: loss retried by default");
    if (!has_failed_by_itself(user, task, x))
      continue;
    require(x.number() == task.attempt(), 16, user.number,
            task.id() + " has started again after its own failure");
    cover("case: failure not retried by default");
  }
}

void check_retried(const user_record& user, const proto::Task& task) {
  auto& policy = task.spec().retry();
  auto max_tries = policy.attempts() > 0 ? policy.attempts() : default_tries;
  if (task.state() != proto::FAILED || task.tries() >= max_tries
      || task.reason() == proto::PIECES_FAILED
      || policy.retry_on() == proto::RETRY_NEVER)
    return;
  auto& last = *task.attempts().rbegin();
  auto retries_failures = asks_for_retries(policy)
                          && policy.retry_on() == proto::RETRY_ON_FAILURE
                          && policy.final_errors().empty();
  require(!is_loss_or_drain(last)
            && !(retries_failures && has_exited_with_1(last)),
          16, user.number, task.id() + " has not used its attempts");
}

} // namespace

void check_retries(const user_record& user, const proto::Task& task) {
  if (task.kind() != "exec" || task.has_pieces() || task.attempts().empty())
    return;
  if (!asks_for_retries(task.spec().retry()))
    check_not_retried(user, task);
  check_retried(user, task);
}

} // namespace coppice::sim
