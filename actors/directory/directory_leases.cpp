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
#include <deque>
#include <set>
#include <utility>

namespace coppice {

namespace {

/// Maximum duration of a watch, which outlasts its request if another shard has
/// had a task.
constexpr std::chrono::milliseconds max_watch_time{5'000};

/// Delay before the next visit to a shard that cannot be watched.
constexpr std::chrono::milliseconds revisit_delay{1'000};

/// Minimum remaining time for another visit.
constexpr auto least_wait = std::chrono::milliseconds{10};

} // namespace

/// A request first visits each shard without waiting. It then watches them all,
/// and visits those that answer. Only a visit leases, and one at a time.
struct directory_state::lease_walk {
  proto::LeaseTasksRequest request;
  /// See `Request.by`.
  std::string by;
  uint64_t number = 0;
  std::vector<uint32_t> shards;
  caf::actor_clock::time_point ends;
  /// The shards to visit next.
  std::deque<uint32_t> due;
  /// The shards to watch once no visit is due.
  std::vector<uint32_t> visited;
  /// The shards to visit after `revisit_delay`.
  std::vector<uint32_t> delayed;
  /// The shards whose last visit has failed.
  std::set<uint32_t> failed;
  size_t visits = 0;
  bool is_visiting = false;
  bool has_end_timer = false;
  /// Whether the client has stopped waiting.
  bool is_recalled = false;
  reply_handler answer;

  proto::Request request_for(std::chrono::milliseconds wait) const {
    proto::Request out;
    out.set_by(by);
    *out.mutable_lease_tasks() = request;
    *out.mutable_lease_tasks()->mutable_wait()
      = to_proto(std::max(wait, std::chrono::milliseconds{0}));
    return out;
  }
};

void directory_state::lease_tasks(const proto::Request& request,
                                  const reply_handler& f) {
  auto& x = request.lease_tasks();
  if (is_recall(x)) {
    for (auto i = lease_walks.begin(); i != lease_walks.end();)
      if (auto walk = (i++)->second; is_recalled(walk->request, x)) {
        walk->is_recalled = true;
        continue_walk(walk);
      }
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
  walk->due.assign(shards.begin(), shards.end());
  walk->number = ++last_lease_walk;
  lease_walks.emplace(walk->number, walk);
  if (shards.size() == 1 || x.request_id().empty() || request.is_first())
    return continue_walk(walk);
  walk->is_visiting = true;
  recall_leases(request, [this, walk](proto::Reply& reply) {
    walk->is_visiting = false;
    if (reply.lease_tasks().leases_size() > 0)
      end_walk(walk, reply);
    else
      continue_walk(walk);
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

void directory_state::continue_walk(const lease_walk_ptr& x) {
  if (x->is_visiting || !lease_walks.contains(x->number))
    return;
  auto n = x->shards.size();
  auto left = std::chrono::ceil<std::chrono::milliseconds>(
    x->ends - self->clock().now());
  if (x->is_recalled || (x->visits >= n && (n == 1 || left < least_wait))) {
    proto::Reply nothing;
    nothing.mutable_lease_tasks();
    return end_walk(x, nothing);
  }
  if (!x->due.empty())
    return visit_for_leases(x, n == 1 ? left : std::chrono::milliseconds{0});
  if (!std::exchange(x->has_end_timer, true))
    self->delayed_send(self, left, atom::tick::value, x->number);
  for (auto shard : std::exchange(x->visited, {}))
    watch_for_tasks(x, shard, std::min(left, max_watch_time));
}

void directory_state::visit_for_leases(const lease_walk_ptr& x,
                                       std::chrono::milliseconds wait) {
  auto shard = x->due.front();
  x->due.pop_front();
  ++x->visits;
  x->is_visiting = true;
  ask(shard_group(shard), x->request_for(wait),
      [this, x, shard](proto::Reply& reply) {
        x->is_visiting = false;
        if (reply.has_error()) {
          x->failed.insert(shard);
          revisit_later(*x, shard);
        } else {
          x->failed.erase(shard);
          x->visited.push_back(shard);
        }
        // The request fails only if all shards refuse it.
        if (reply.lease_tasks().leases_size() > 0
            || x->failed.size() == x->shards.size())
          return end_walk(x, reply);
        continue_walk(x);
      });
}

void directory_state::watch_for_tasks(const lease_walk_ptr& x, uint32_t shard,
                                      std::chrono::milliseconds wait) {
  auto request = x->request_for(wait);
  request.set_is_watch(true);
  ask(shard_group(shard), std::move(request),
      [this, x, shard](const proto::Reply& reply) {
        if (reply.has_error())
          return revisit_later(*x, shard);
        x->is_recalled |= reply.is_recalled();
        x->due.push_back(shard);
        continue_walk(x);
      });
}

void directory_state::revisit_later(lease_walk& x, uint32_t shard) {
  if (x.delayed.empty())
    self->delayed_send(self, revisit_delay, atom::tick::value, x.number);
  x.delayed.push_back(shard);
}

void directory_state::on_walk_timer(uint64_t number) {
  auto i = lease_walks.find(number);
  if (i == lease_walks.end())
    return;
  auto x = i->second;
  for (auto shard : std::exchange(x->delayed, {}))
    x->due.push_back(shard);
  continue_walk(x);
}

void directory_state::end_walk(const lease_walk_ptr& x, proto::Reply& reply) {
  lease_walks.erase(x->number);
  x->answer(reply);
}

} // namespace coppice
