// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the DIRECTORY that finds tasks for scheduling clients.

#include "actors/directory/directory.hpp"
#include "actors/replies.hpp"
#include "runtime/group_name.hpp"
#include "runtime/lease/lease_rules.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/text/duration.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <set>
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
  /// See `Request.by`.
  std::string by;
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
    return recall_leases(request, f);
  }
  if (auto okay = check_lease_request(x); !okay) {
    auto reply = refusal(okay.error());
    return f(reply);
  }
  auto walk = std::make_shared<lease_walk>();
  walk->request = x;
  walk->by = request.by();
  walk->shards = shards_for(x);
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
  recall_leases(request, [this, walk](proto::Reply& reply) {
    if (reply.lease_tasks().leases_size() > 0)
      end_walk(walk, reply);
    else
      visit_for_leases(walk);
  });
}

std::vector<uint32_t>
directory_state::shards_for(const proto::LeaseTasksRequest& x) const {
  std::set<uint32_t> own;
  if (!x.queue().empty())
    read_cluster([&](const table_view& view) {
      auto number = find_product(view, x.product().empty()
                                         ? std::string_view{default_product}
                                         : std::string_view{x.product()});
      if (auto row = number ? get_product(view, *number) : std::nullopt)
        own.insert(row->shards().begin(), row->shards().end());
    });
  return own.empty() ? all_shards() : std::vector(own.begin(), own.end());
}

void directory_state::attach_lease_outputs(const proto::Request& x,
                                           const reply_handler& f) {
  // A keep-alive shows that the caller holds the lease.
  auto keep_alive = x;
  keep_alive.mutable_client_lease()->mutable_progress();
  route_ids(
    keep_alive, [this, news = x.client_lease(), f](proto::Reply& reply) {
      auto key = parse_lease_id(news.lease());
      if (reply.has_error() || !key)
        return f(reply);
      proto::Request attach;
      attach.mutable_attach_files()->set_id(to_string(key.value().task));
      attach.mutable_attach_files()->set_attempt(key.value().attempt);
      *attach.mutable_attach_files()->mutable_tree() = news.outputs();
      attach_files(attach, [reply, f](proto::Reply& attached) mutable {
        f(attached.has_error() ? attached : reply);
      });
    });
}

void directory_state::recall_leases(const proto::Request& x,
                                    const reply_handler& f) {
  proto::Request wanted;
  wanted.set_by(x.by());
  *wanted.mutable_lease_tasks() = x.lease_tasks();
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
  request.set_by(x->by);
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
