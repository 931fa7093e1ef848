// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/metrics/cluster_reading.hpp"

#include "runtime/group_name.hpp"
#include "runtime/health/node_overview.hpp"
#include "runtime/request/request_rules.hpp"

#include <algorithm>
#include <utility>

namespace coppice::api {

bool cluster_metric_data::is_complete() const {
  return groups && nodes && counts && triggers && services && memory
         && regenerations;
}

cluster_reading::cluster_reading() {
  next_.emplace_back().mutable_shards();
}

std::vector<proto::Request> cluster_reading::questions() {
  unanswered_ += next_.size();
  return std::exchange(next_, {});
}

void cluster_reading::take(proto::Reply reply) {
  --unanswered_;
  switch (reply.kind_case()) {
    case proto::Reply::kShards:
      numbers_.groups = reply.shards();
      return queue_leader_queries(reply.shards());
    case proto::Reply::kNodes:
      // The overview adds the fleets.
      if (!is_incomplete(reply))
        numbers_.nodes = node_overview(std::move(reply), {}).nodes();
      return;
    case proto::Reply::kCounts:
      numbers_.counts = std::move(*reply.mutable_counts());
      return;
    case proto::Reply::kTriggers:
      return on_triggers_page(*reply.mutable_triggers());
    case proto::Reply::kServices:
      numbers_.services = std::move(*reply.mutable_services());
      return;
    case proto::Reply::kHistory:
      numbers_.memory = std::move(*reply.mutable_history());
      return;
    case proto::Reply::kRegenerations:
      numbers_.regenerations = std::move(*reply.mutable_regenerations());
      return;
    case proto::Reply::kReadFiles:
      numbers_.files = reply.read_files().head();
      return;
    default:
      return;
  }
}

void cluster_reading::queue_leader_queries(const proto::ShardsReply& x) {
  // A query to a group without a leader would only time out.
  auto is_led = [](auto& group) { return !group.leader().empty(); };
  auto cluster = std::ranges::find(x.shards(), std::string{cluster_group},
                                   &proto::Shard::group);
  if (cluster == x.shards().end() || !is_led(*cluster))
    return;
  next_.emplace_back().mutable_nodes()->set_part(proto::NodesRequest::LIST);
  next_.emplace_back().mutable_triggers();
  next_.emplace_back().mutable_services();
  // The counts are complete whatever the limit is.
  next_.emplace_back().mutable_regenerations()->set_limit(1);
  auto& memory = *next_.emplace_back().mutable_history();
  memory.set_vital("memory");
  memory.set_points(1);
  if (std::ranges::all_of(x.shards(), is_led))
    next_.emplace_back().mutable_counts()->set_by_product(true);
  auto files = std::ranges::find(x.shards(), std::string{files_group},
                                 &proto::Shard::group);
  if (files != x.shards().end() && is_led(*files))
    next_.emplace_back().mutable_read_files();
}

void cluster_reading::on_triggers_page(proto::TriggersReply& page) {
  for (auto& x : *page.mutable_triggers())
    *triggers_.add_triggers() = std::move(x);
  triggers_.set_next(page.next());
  if (page.next().empty() || triggers_.triggers_size() >= max_scraped_triggers)
    numbers_.triggers = std::move(triggers_);
  else
    next_.emplace_back().mutable_triggers()->set_after(page.next());
}

} // namespace coppice::api
