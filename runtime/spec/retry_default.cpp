// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/retry_default.hpp"

#include "runtime/spec/product_defaults.hpp"

#include <google/protobuf/util/message_differencer.h>

namespace coppice {

namespace {

bool needs_retry_default(const proto::TaskSpec& x) {
  return x.kind() == "exec" && !x.retry().once_by_default();
}

/// Specs from before the default cannot tell this value from an absent one.
void forget_retry_on_failure(proto::TaskSpec& x) {
  if (x.retry().has_retry_on()
      && x.retry().retry_on() == proto::RETRY_ON_FAILURE)
    x.mutable_retry()->clear_retry_on();
}

} // namespace

bool runs_once(const proto::RetryPolicy& x) {
  return x.once_by_default() && x.attempts() == 0 && !x.has_backoff()
         && x.final_errors().empty() && !x.has_retry_on();
}

void record_retry_default(const proto::TaskSpec& x, std::string& encoded) {
  if (!needs_retry_default(x))
    return;
  // Protobuf merges messages that follow each other.
  proto::TaskSpec addition;
  addition.mutable_retry()->set_once_by_default(true);
  addition.AppendToString(&encoded);
}

void record_defaults(proto::DefinitionCommand& x) {
  auto record = [](auto& holder) {
    if (needs_retry_default(holder.task()))
      holder.mutable_task()->mutable_retry()->set_once_by_default(true);
  };
  for (auto& flow : *x.mutable_put()) {
    flow.mutable_timeout(); // Zero, unless it is set.
    for (auto& job : *flow.mutable_jobs())
      record(job);
  }
  for (auto& trigger : *x.mutable_put_triggers()) {
    trigger.set_has_no_run_limit(trigger.has_task());
    record(trigger);
  }
}

bool equals_across_defaults(proto::TaskSpec stored, proto::TaskSpec x) {
  if (stored.has_default_timeout() || stored.has_default_ram()
      || x.has_default_timeout() || x.has_default_ram()) {
    clear_product_defaults(stored);
    clear_product_defaults(x);
  }
  // Depends on where the client's output goes, which is no option of the task.
  if (x.has_exec())
    x.mutable_exec()->set_separate_streams(stored.exec().separate_streams());
  if (!stored.retry().once_by_default()) {
    forget_retry_on_failure(stored);
    forget_retry_on_failure(x);
  }
  if (!stored.retry().once_by_default() && x.retry().once_by_default()) {
    stored.mutable_retry()->set_once_by_default(true);
    // The client of the stored task derived its attempts from `ram_max`.
    if (x.retry().attempts() == 0 && x.exec().resources().ram_max_bytes() > 0)
      stored.mutable_retry()->clear_attempts();
  }
  return google::protobuf::util::MessageDifferencer::Equals(stored, x);
}

} // namespace coppice
