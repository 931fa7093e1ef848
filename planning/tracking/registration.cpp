// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/tracking/registration.hpp"

#include "runtime/lease/judgement.hpp"
#include "runtime/lease/reconcile.hpp"
#include "runtime/spec/kind_table.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "storage/query/task_query.hpp"
#include "storage/query/work_offers.hpp"
#include "storage/rows/change_rows.hpp"
#include "storage/rows/reusable_work.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// Tells a node the newest checkpoint of an attempt, if there is one.
void add_saved(const table_view& view, const attempt_key& key,
               proto::Welcome& out) {
  auto last = last_staged(view, key.task);
  if (last.attempt != key.attempt)
    return;
  auto& saved = *out.add_saved();
  assign_ref(*saved.mutable_ref(), key);
  saved.set_version(last.version);
}

/// Returns whether an attempt has ended by a report of its own node.
bool was_reported(const table_view& view, const attempt_key& key) {
  auto ended = get_attempt(view, key.task, key.attempt);
  return ended
         && (ended->reason() == proto::COMPLETED
             || ended->reason() == proto::ATTEMPT_FAILED);
}

} // namespace

registration::registration(proto::Hello hello) : hello_(std::move(hello)) {
  for (auto& ref : hello_.holds())
    held_.insert(to_attempt_key(ref));
  command_.set_node(hello_.node());
  command_.set_incarnation(hello_.incarnation());
  *command_.mutable_kinds() = hello_.kinds();
  *command_.mutable_labels() = hello_.labels();
  command_.set_slots(hello_.slots());
  command_.set_host(hello_.host());
  command_.set_pid(hello_.pid());
}

proto::FinishCommand registration::take_saved_ends(lease_book& book) {
  proto::FinishCommand out;
  out.mutable_items()->Swap(hello_.mutable_finishes());
  for (auto& item : out.items()) {
    // Keeps it from being given up. If this end is lost, the node reports it
    // again.
    auto key = to_attempt_key(item.id(), item.attempt());
    if (auto* lease = book.find(key); lease
                                      && lease->worker.node == hello_.node()
                                      && lease->worker < worker())
      book.erase(key);
  }
  return out;
}

void registration::adopt(const table_view& view, lease_book& book,
                         time_point now) {
  auto known = find_node(view, hello_.node());
  if (!known || known->incarnation >= hello_.incarnation())
    return;
  for (auto& key : held_)
    if (book.hand_over(key, worker(), now)) {
      auto& item = *command_.add_adopted();
      assign_ref(*item.mutable_id(), key.task);
      item.set_attempt(key.attempt);
    }
}

proto::FinishCommand registration::choose_offers(const table_view& view,
                                                 const lease_book& book,
                                                 const cluster_info& cluster) {
  proto::FinishCommand out;
  if (hello_.offers().empty())
    return out;
  *command_.mutable_offers() = leases_for_offers(
    view, hello_, cluster.caps, cluster.is_drained(hello_.node()));
  for (auto& key : undelivered_for_offers(view, hello_))
    *out.add_items() = judge_missing(key, book.find(key));
  return out;
}

bool registration::must_repeat(const table_view& view,
                               const proto::LeaseOutcome& outcome) {
  auto granted = std::ranges::count_if(
    outcome.items(), [](auto& item) { return item.granted(); });
  auto& items = command_.offers().items();
  if (is_repeated_ || items.empty())
    return false;
  auto is_usable = [&](auto& item) {
    auto row = get_task(view, to_attempt_key(item.id(), item.attempt()).task);
    return row && is_usable_offer(view, *row, item.offer(), hello_.node());
  };
  // The leases that were just granted for offers are undelivered, too.
  if (std::ssize(undelivered_for_offers(view, hello_)) <= granted
      && std::ranges::none_of(items, is_usable))
    return false;
  is_repeated_ = true;
  command_.clear_adopted();
  return true;
}

std::vector<registration::accepted_offer>
registration::accept_offers(const table_view& view,
                            const proto::LeaseOutcome& outcome,
                            proto::Welcome& out) {
  spec_reader specs;
  std::vector<accepted_offer> accepted;
  for (auto i = 0; i < outcome.items_size(); ++i) {
    auto& item = command_.offers().items(i);
    auto& lease = outcome.items(i);
    auto key = to_attempt_key(item.id(), item.attempt());
    proto::Assignment assignment;
    auto* spec = lease.granted()
                   ? specs.describe_assignment(view, key, lease, assignment)
                   : nullptr;
    if (!spec)
      continue;
    assignment.set_takes_undeclared(true);
    *out.add_accepted() = std::move(assignment);
    auto kind = get_kind(view, spec->kind()).value_or(proto::KindInfo{});
    accepted.push_back(
      {key, effective_clocks(*spec, kind), lease.first_leased_ms()});
    held_.erase({key.task, item.offer().attempt()});
    held_.insert(key);
  }
  return accepted;
}

proto::FinishCommand registration::reconcile(const table_view& view,
                                             const lease_book& book,
                                             proto::Welcome& out) const {
  leased_attempts leased;
  spec_reader specs;
  for (auto& lease : get_leases_of(view, hello_.node())) {
    const attempt_key key{lease.task, lease.attempt};
    leased[key] = lease.cancel_requested;
    if (!held_.contains(key))
      continue;
    add_saved(view, key, out);
    if (get_change_count(view) > 0)
      *out.add_limits() = time_limit_of(view, lease, specs);
  }
  auto found = coppice::reconcile(held_, leased);
  proto::FinishCommand ended;
  for (auto& key : found.missing) {
    assign_ref(*out.add_missing(), key);
    *ended.add_items() = judge_missing(key, book.find(key));
  }
  for (auto& key : found.obsolete) {
    assign_ref(*out.add_obsolete(), key);
    // A node that has only missed the acknowledgement is not counted as fenced.
    if (!was_reported(view, key))
      *ended.add_items() = judge_obsolete(key, hello_.node());
  }
  for (auto& key : found.cancelled)
    assign_ref(*out.add_cancelled(), key);
  return ended;
}

} // namespace coppice
