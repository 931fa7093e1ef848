// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/lease/judgement.hpp"

#include "runtime/lease/attempt_end.hpp"
#include "runtime/lease/cause.hpp"
#include "runtime/lease/lease_rules.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "runtime/task/code_fault.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <string>

namespace coppice {

namespace {

using item_type = proto::FinishCommand::Item;

/// Maximum size of a cause that is shown to users.
constexpr size_t max_cause_bytes = 200;

item_type make_item(const attempt_key& key, proto::Reason why) {
  item_type x;
  assign_ref(*x.mutable_id(), key.task);
  x.set_attempt(key.attempt);
  x.set_reason(why);
  x.set_outcome(proto::FAILED);
  return x;
}

bool is_loss(proto::Reason why) {
  return why == proto::LEASE_EXPIRED || why == proto::NODE_GONE;
}

bool is_silent_loss(const proto::Attempt& x) {
  return is_loss(x.reason()) && x.started_ms() == 0;
}

/// Returns whether an attempt that was lost with its node counts as started.
bool may_have_started(const lease_book::held& x,
                      const std::vector<proto::Attempt>& earlier) {
  if (x.started || x.adopted)
    return true;
  return earlier.size() >= max_free_losses
         && std::all_of(earlier.begin(), earlier.begin() + max_free_losses,
                        is_silent_loss);
}

void set_error(item_type& x, const char* code, const std::string& message) {
  x.mutable_error()->set_code(code);
  x.mutable_error()->set_message(message);
}

} // namespace

item_type judgement(const attempt_key& key, const lease_book::held& x,
                    proto::Reason why,
                    const std::vector<proto::Attempt>& earlier) {
  auto item = make_item(key, why);
  item.set_started(!is_loss(why) || may_have_started(x, earlier));
  item.set_started_ms(x.started_ms);
  if (x.progress.changed_ms() != 0)
    *item.mutable_progress() = x.progress;
  if (x.output)
    *item.mutable_output() = *x.output;
  if (x.resumed_bytes >= 0 || x.started_ms != 0)
    item.set_resumed_bytes(x.resumed_bytes);
  item.set_checkpoint_refused(x.checkpoint_refused);
  item.set_peak_memory_bytes(x.peak_bytes);
  switch (why) {
    case proto::TOTAL_TIMEOUT:
    case proto::CANCEL_REQUESTED:
    case proto::STALLED:
    case proto::RANK_STOPPED:
    case proto::ATTEMPT_TIMEOUT:
      item.MergeFrom(stopped(why, x.limits));
      break;
    case proto::NODE_GONE:
      set_error(item, "node_gone",
                "node '" + x.worker.node
                  + "' is gone: it has stopped or restarted");
      break;
    default:
      set_error(
        item, "lease_expired",
        describe_silence("node '" + x.worker.node + "'", x.patience, x.limits));
      break;
  }
  return item;
}

bool is_spared_on_fleet(proto::Reason why,
                        const std::vector<proto::Attempt>& earlier) {
  auto other
    = std::ranges::find_if_not(earlier, is_loss, &proto::Attempt::reason);
  return is_loss(why) && other - earlier.begin() < max_fleet_losses;
}

void blame_crash(const proto::Hello& successor, uint64_t incarnation,
                 item_type& x) {
  auto crash = std::ranges::find(successor.crashes(), incarnation,
                                 &proto::CodeFault::incarnation);
  if (crash == successor.crashes().end())
    return;
  auto is_culprit = crash->cluster() == successor.cluster()
                    && to_attempt_key(crash->task(), crash->attempt())
                         == to_attempt_key(x.id(), x.attempt());
  x.set_is_spared(!is_culprit);
  if (!is_culprit)
    return set_error(x, "node_gone",
                     "node '" + successor.node() + "' has restarted, because "
                       + clean_utf8(describe(*crash), max_cause_bytes));
  x.set_reason(proto::ATTEMPT_FAILED);
  x.set_started(true);
  x.set_has_crashed_node(true);
  set_error(x, "crashed",
            "its function " + clean_utf8(crash->cause(), max_cause_bytes));
}

void add_checkpoint(const proto::CheckpointHead& head, item_type& x) {
  if (!x.has_progress())
    *x.mutable_progress() = head.progress();
  if (x.resumed_bytes() == 0 && x.started() && head.attempt() < x.attempt())
    x.set_resumed_bytes(static_cast<int64_t>(head.size()));
}

item_type never_started(const attempt_key& key) {
  return make_item(key, proto::NEVER_STARTED);
}

item_type judge_missing(const attempt_key& key, const lease_book::held* x) {
  if (!x || !x->started)
    return never_started(key);
  auto item = judgement(key, *x, proto::LEASE_EXPIRED, {});
  item.mutable_error()->set_message("node '" + x->worker.node
                                    + "' no longer has the attempt");
  return item;
}

item_type judge_obsolete(const attempt_key& key, const std::string& node) {
  auto item = make_item(key, proto::REASON_UNSPECIFIED);
  item.set_reporter(node);
  return item;
}

node_evidence evidence_of(const item_type& x) {
  // A private queue has no other worker that could do better.
  if (x.reporter().empty() || is_private_client(x.reporter()))
    return node_evidence::nothing;
  if (x.outcome() == proto::SUCCEEDED)
    return node_evidence::good;
  auto by_itself = x.reason() == proto::REASON_UNSPECIFIED
                   || x.reason() == proto::ATTEMPT_FAILED;
  return x.outcome() == proto::FAILED && by_itself && x.started()
             && !x.is_disk_full() && x.error().code() != filled_disk_code
           ? node_evidence::bad
           : node_evidence::nothing;
}

std::string cause_of(const item_type& x) {
  auto& error = x.error();
  auto text = clean_utf8(
    error.message().empty() ? error.code() : error.message(), max_cause_bytes);
  for (auto& c : text)
    if (static_cast<unsigned char>(c) < ' ')
      c = ' ';
  while (text.ends_with('.') || text.ends_with(' '))
    text.pop_back();
  return text.empty() ? "it did not say why" : text;
}

} // namespace coppice
