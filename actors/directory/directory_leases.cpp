// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the DIRECTORY that finds tasks for scheduling clients.

#include "actors/directory/directory.hpp"
#include "actors/replies.hpp"
#include "runtime/group_name.hpp"
#include "runtime/lease/lease_rules.hpp"
#include "runtime/text/duration.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// Maximum wait at one of several shards per visit.
constexpr std::chrono::milliseconds visit_time{1'000};

/// Minimum remaining time for another visit.
constexpr auto least_wait = std::chrono::milliseconds{10};

} // namespace

struct directory_state::lease_walk {
  proto::LeaseTasksRequest request;
  /// In the order of the visits.
  std::vector<uint32_t> shards;
  caf::actor_clock::time_point ends;
  /// Number of visits so far. Those of the first round do not wait.
  size_t visits = 0;
  /// Start of the last visit, and its maximum duration.
  caf::actor_clock::time_point visited;
  std::chrono::milliseconds waits{0};
  /// Shards that could not be asked in this round.
  size_t failures = 0;
  /// Whether the client has stopped waiting.
  bool is_recalled = false;
  reply_handler answer;
};

void directory_state::lease_tasks(const proto::Request& request,
                                  const reply_handler& f) {
  auto& x = request.lease_tasks();
  if (is_recall(x)) {
    for (auto& walk : lease_walks)
      if (is_recalled(walk->request, x))
        walk->is_recalled = true;
    return recall_leases(x, f);
  }
  if (auto okay = check_lease_request(x); !okay) {
    auto reply = refusal(okay.error());
    return f(reply);
  }
  auto walk = std::make_shared<lease_walk>();
  walk->request = x;
  walk->shards = all_shards();
  walk->ends = self->clock().now() + lease_wait(x);
  walk->answer = f;
  auto& shards = walk->shards;
  if (shards.empty()) {
    auto reply = not_leader(shard_group(0));
    return f(reply);
  }
  auto first = static_cast<std::ptrdiff_t>(next_shard++ % shards.size());
  std::rotate(shards.begin(), shards.begin() + first, shards.end());
  lease_walks.insert(walk);
  if (shards.size() == 1 || x.request_id().empty() || request.is_first())
    return visit_for_leases(walk);
  recall_leases(x, [this, walk](proto::Reply& reply) {
    if (reply.lease_tasks().leases_size() > 0)
      end_walk(walk, reply);
    else
      visit_for_leases(walk);
  });
}

void directory_state::recall_leases(const proto::LeaseTasksRequest& x,
                                    const reply_handler& f) {
  proto::Request wanted;
  *wanted.mutable_lease_tasks() = x;
  wanted.mutable_lease_tasks()->clear_kinds(); // See `is_recall`.
  // A shard that cannot be asked does not delay the others. The leases that it
  // gave end by the client's silence.
  auto merge = [](std::vector<proto::Reply> answers) {
    proto::Reply all;
    all.mutable_lease_tasks();
    for (auto& answer : answers)
      all.mutable_lease_tasks()->MergeFrom(answer.lease_tasks());
    return all;
  };
  ask_all(all_shards(), wanted, merge, f);
}

void directory_state::visit_for_leases(const lease_walk_ptr& x) {
  auto n = x->shards.size();
  auto left = std::chrono::duration_cast<std::chrono::milliseconds>(
    x->ends - self->clock().now());
  // A shard that does not wait knows that the client has given up this request
  // and sent another. Asking the next shard would race with that.
  auto spent = self->clock().now() - x->visited;
  auto hurried = x->visits > 0 && spent < x->waits / 2;
  if (x->is_recalled || (x->visits >= n && (left < least_wait || hurried))) {
    proto::Reply nothing;
    nothing.mutable_lease_tasks();
    return end_walk(x, nothing);
  }
  x->visited = self->clock().now();
  x->waits = std::max(left, std::chrono::milliseconds{0});
  if (n > 1)
    x->waits = x->visits < n ? std::chrono::milliseconds{0}
                             : std::min(x->waits, visit_time);
  if (x->visits % n == 0)
    x->failures = 0;
  proto::Request request;
  *request.mutable_lease_tasks() = x->request;
  *request.mutable_lease_tasks()->mutable_wait() = to_proto(x->waits);
  auto shard = x->shards[x->visits++ % n];
  ask(shard_group(shard), std::move(request), [this, x](proto::Reply& reply) {
    if (reply.lease_tasks().leases_size() > 0)
      return end_walk(x, reply);
    if (!reply.has_error())
      return visit_for_leases(x);
    // The request fails only if all shards refuse it.
    if (++x->failures == x->shards.size())
      return end_walk(x, reply);
    visit_for_leases(x);
  });
}

void directory_state::end_walk(const lease_walk_ptr& x, proto::Reply& reply) {
  lease_walks.erase(x);
  x->answer(reply);
}

} // namespace coppice
