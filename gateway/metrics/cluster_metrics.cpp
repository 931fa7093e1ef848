// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/metrics/cluster_metrics.hpp"

#include "gateway/metrics/metrics_page.hpp"
#include "runtime/service/service_rules.hpp"
#include "runtime/task/lost_time.hpp"
#include "runtime/trigger/last_run_concern.hpp"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

namespace coppice::api {

namespace {

/// Formats *x* as the value of a Prometheus sample.
std::string sample_of(bool x) {
  return x ? "1" : "0";
}

std::string sample_of(uint64_t x) {
  return std::to_string(x);
}

std::string seconds_of(int64_t ms) {
  return metric_number(static_cast<double>(ms) / 1'000);
}

/// Removes all but the *max_count* elements with the lowest *rank*. Among
/// equals the first ones stay, so that the same series are there from scrape to
/// scrape.
/// @returns The number of elements that were removed.
template <class T, class Rank>
size_t keep_first(std::vector<T>& xs, size_t max_count, Rank rank) {
  if (xs.size() <= max_count)
    return 0;
  std::stable_sort(xs.begin(), xs.end(),
                   [&](const T& x, const T& y) { return rank(x) < rank(y); });
  auto left_out = xs.size() - max_count;
  xs.erase(xs.begin() + static_cast<ptrdiff_t>(max_count), xs.end());
  return left_out;
}

/// Writes a gauge with one sample for each of *xs*, which have `labels`.
template <class T, class F>
void add_gauges(metrics_page& out, const std::vector<T>& xs, const char* name,
                const char* help, F value) {
  out.family(name, "gauge", help);
  for (auto& x : xs)
    out.add(x.labels, value(x));
}

// -- groups -------------------------------------------------------------------

void add_replication_groups(metrics_page& out, const proto::ShardsReply& x) {
  auto label = [](auto& y) { return metric_label("group", y.group()); };
  out.family("coppice_group_has_leader", "gauge",
             "1 if the queried manager knows the leader of the Raft group.");
  for (auto& y : x.shards())
    out.add(label(y), sample_of(!y.leader().empty()));
  out.family("coppice_group_leader_info", "gauge",
             "The manager that leads a Raft group; always 1.");
  for (auto& y : x.shards())
    if (!y.leader().empty())
      out.add(label(y) + ',' + metric_label("node", y.leader()), "1");
  out.family("coppice_group_term", "gauge",
             "Term of a Raft group, which grows with each election.");
  for (auto& y : x.shards())
    out.add(label(y), sample_of(y.term()));
  out.single("coppice_cluster_data_lost", "gauge",
             "1 if so many managers have lost their data that the cluster must"
             " be restored.",
             sample_of(!x.lost_data().empty()));
}

// -- nodes --------------------------------------------------------------------

struct node_series {
  std::string labels;
  const proto::Node* node;

  bool is_up() const {
    return node->state() == "healthy";
  }
};

size_t add_nodes(metrics_page& out, const proto::NodesReply& all,
                 size_t max_count) {
  std::vector<node_series> xs;
  for (auto& x : all.nodes())
    if (x.fleet().empty() && (x.state() == "healthy" || x.state() == "down"))
      xs.push_back({metric_label("node", x.name()), &x});
  auto left_out = keep_first(xs, max_count, [](auto& x) {
    auto has_room
      = x.node->disk().free_bytes() >= x.node->disk().size_bytes() / 5;
    return std::tuple{!x.node->manager(), x.is_up(),
                      x.node->disk().health() == proto::DiskSpace::SOUND,
                      has_room};
  });
  add_gauges(out, xs, "coppice_node_up",
             "1 if a node is healthy, 0 if it is down. A node that has left "
             "the cluster has no series.",
             [](auto& x) { return sample_of(x.is_up()); });
  std::erase_if(xs, [](auto& x) { return !x.node->has_disk(); });
  add_gauges(out, xs, "coppice_node_disk_size_bytes",
             "Size of the file system that has a node's data folder.",
             [](auto& x) { return sample_of(x.node->disk().size_bytes()); });
  add_gauges(
    out, xs, "coppice_node_disk_free_bytes",
    "Free space available to a node on the file system of its data folder.",
    [](auto& x) { return sample_of(x.node->disk().free_bytes()); });
  add_gauges(out, xs, "coppice_node_disk_reserve_bytes",
             "Free space below which a manager refuses new work; 0 on other"
             " nodes.",
             [](auto& x) { return sample_of(x.node->disk().reserve_bytes()); });
  add_gauges(out, xs, "coppice_node_disk_health",
             "0 if a node's disk is healthy, 1 if it is slow, 2 if writes fail "
             "or hang, 3 if it has damaged data.",
             [](auto& x) { return std::to_string(x.node->disk().health()); });
  std::erase_if(xs, [](auto& x) { return !x.node->manager(); });
  add_gauges(out, xs, "coppice_manager_lagging",
             "1 if a voting manager of a Raft group is missing log entries "
             "that are 10 s old.",
             [](auto& x) { return sample_of(x.node->lags()); });
  return left_out;
}

// -- scaling ------------------------------------------------------------------

template <class T>
struct labelled {
  std::string labels;
  const T* of;
};

size_t add_fleets(metrics_page& out, const proto::NodesReply& all,
                  size_t max_count) {
  std::vector<labelled<proto::Fleet>> xs;
  for (auto& x : all.fleets())
    xs.push_back({metric_label("fleet", x.name()), &x});
  auto left_out
    = keep_first(xs, max_count, [](auto& x) { return x.of->healthy() == 0; });
  add_gauges(out, xs, "coppice_fleet_nodes", "Healthy nodes of a fleet.",
             [](auto& x) { return std::to_string(x.of->healthy()); });
  add_gauges(out, xs, "coppice_fleet_slots",
             "Slots of the healthy nodes of a fleet.",
             [](auto& x) { return std::to_string(x.of->slots()); });
  add_gauges(out, xs, "coppice_fleet_taken_slots",
             "Slots in use on the healthy nodes of a fleet.", [](auto& x) {
               return std::to_string(x.of->resources().promised_slots());
             });
  return left_out;
}

size_t add_waiting_demand(metrics_page& out, const proto::CountsReply& all,
                          size_t max_count) {
  std::vector<labelled<proto::Need>> xs;
  for (auto& x : all.needs())
    xs.push_back({metric_label("kind", x.kind()) + ','
                    + metric_label("labels", x.labels()),
                  &x});
  auto left_out
    = keep_first(xs, max_count, [](auto& x) { return ~x.of->slots(); });
  add_gauges(out, xs, "coppice_waiting_slots",
             "Slots that waiting tasks ask for.",
             [](auto& x) { return sample_of(x.of->slots()); });
  add_gauges(out, xs, "coppice_waiting_ram_bytes",
             "Memory that waiting tasks ask for.",
             [](auto& x) { return sample_of(x.of->ram_bytes()); });
  add_gauges(out, xs, "coppice_waiting_gpus",
             "GPUs that waiting tasks ask for.",
             [](auto& x) { return sample_of(x.of->gpus()); });
  return left_out;
}

// -- tasks --------------------------------------------------------------------

struct product_series {
  std::string labels;
  uint64_t waiting = 0;
  /// Whether more tasks are waiting than `waiting` counts.
  bool more_wait = false;
  uint64_t running = 0;
  uint64_t failed_lately = 0;
  /// Totals for the product; null if the reply has none.
  const proto::CountsReply::Product* whole = nullptr;
};

std::vector<product_series> products_in(const proto::CountsReply& counts) {
  std::map<std::string, product_series> all;
  for (auto& x : counts.items()) {
    auto& y = all[x.product()];
    y.waiting += x.waiting();
    y.more_wait = y.more_wait || x.more_wait();
    y.running += x.running();
    y.failed_lately += x.failed();
  }
  for (auto& x : counts.products())
    all[x.name()].whole = &x;
  std::vector<product_series> out;
  for (auto& [name, x] : all)
    out.emplace_back(std::move(x)).labels = metric_label("product", name);
  return out;
}

void add_totals(metrics_page& out, const std::vector<product_series>& xs) {
  out.family("coppice_tasks_ended_total", "counter",
             "Tasks that have ended; 'failed' includes those that timed out.");
  for (auto& x : xs)
    for (auto [outcome, n] : {std::pair{"succeeded", x.whole->succeeded()},
                              std::pair{"failed", x.whole->failed()},
                              std::pair{"cancelled", x.whole->cancelled()}})
      out.add(x.labels + ',' + metric_label("outcome", outcome), sample_of(n));
}

void add_lost_time(metrics_page& out, proto::LostTime all) {
  // Export zeros too: Prometheus sees no increase in a series that first
  // appears with a nonzero value.
  for (auto cause : causes_of_loss)
    add_loss(all, cause, 0);
  out.family("coppice_tasks_lost_seconds_total", "counter",
             "Running time wasted by lost attempts, counted from their start "
             "or last checkpoint.");
  for (auto& x : all.items())
    out.add(metric_label("cause", x.cause()),
            seconds_of(static_cast<int64_t>(x.ms())));
}

size_t add_tasks(metrics_page& out, const proto::CountsReply& counts,
                 size_t max_count) {
  auto xs = products_in(counts);
  auto left_out = keep_first(xs, max_count, [](auto& x) {
    return std::tuple{x.failed_lately == 0, x.waiting == 0, x.running == 0};
  });
  add_gauges(out, xs, "coppice_tasks_waiting",
             "Tasks that wait for a worker, counted up to a limit.",
             [](auto& x) { return sample_of(x.waiting); });
  add_gauges(out, xs, "coppice_tasks_waiting_capped",
             "1 if more tasks are waiting than were counted.",
             [](auto& x) { return sample_of(x.more_wait); });
  add_gauges(out, xs, "coppice_tasks_running", "Tasks that are running.",
             [](auto& x) { return sample_of(x.running); });
  add_gauges(out, xs, "coppice_tasks_recently_failed",
             "Tasks that failed or timed out in the current hour and the 23 "
             "hours before it.",
             [](auto& x) { return sample_of(x.failed_lately); });
  std::erase_if(xs, [](auto& x) { return x.whole == nullptr; });
  add_gauges(out, xs, "coppice_tasks_oldest_waiting_seconds",
             "How long the oldest task has waited for a worker; 0 if none"
             " waits.",
             [](auto& x) { return seconds_of(x.whole->longest_wait_ms()); });
  add_totals(out, xs);
  if (counts.has_lost())
    add_lost_time(out, counts.lost());
  return left_out;
}

// -- triggers -----------------------------------------------------------------

struct trigger_series {
  std::string labels;
  const proto::TriggersReply::Item* item;

  bool has_failed() const {
    return needs_attention(item->last());
  }
};

size_t add_triggers(metrics_page& out, const proto::TriggersReply& all,
                    size_t max_count) {
  std::vector<trigger_series> xs;
  for (auto& x : all.triggers()) {
    auto& row = x.definition();
    auto& name = row.has_trigger() ? row.trigger().name() : row.flow().name();
    xs.push_back({metric_label("product", name.substr(0, name.find('/'))) + ','
                    + metric_label("trigger", name),
                  &x});
  }
  auto left_out
    = keep_first(xs, max_count, [](auto& x) { return !x.has_failed(); });
  add_gauges(out, xs, "coppice_trigger_last_run_failed",
             "1 if the last run of a trigger failed, timed out or was missed.",
             [](auto& x) { return sample_of(x.has_failed()); });
  add_gauges(out, xs, "coppice_trigger_last_run_timestamp_seconds",
             "When the last run of a trigger ended, as Unix time; 0 if none"
             " has.",
             [](auto& x) { return seconds_of(x.item->last().ended_ms()); });
  add_gauges(out, xs, "coppice_trigger_last_success_timestamp_seconds",
             "When a run of a trigger last succeeded, as Unix time; 0 if none"
             " has.",
             [](auto& x) { return seconds_of(x.item->last().succeeded_ms()); });
  add_gauges(out, xs, "coppice_trigger_skipped_firings",
             "Firings in a row that a trigger has skipped, because a run was "
             "still active.",
             [](auto& x) { return sample_of(x.item->skipped().count()); });
  add_gauges(out, xs, "coppice_trigger_paused", "1 if a trigger is paused.",
             [](auto& x) { return sample_of(x.item->definition().paused()); });
  // Triggers on unread pages are not counted, so report at least one more.
  return left_out + (all.next().empty() ? 0 : 1);
}

// -- services -----------------------------------------------------------------

struct service_series {
  std::string labels;
  const proto::ServiceRow* row;
  uint64_t ready = 0;
  uint64_t wanted = 0;
};

/// Returns whether an instance has a running process. Its history is kept after
/// the process ends.
bool has_process(const proto::ServiceRow& row, uint32_t instance) {
  return std::ranges::any_of(row.places(), [&](auto& x) {
    return x.instance() == instance
           && (x.status() == proto::SERVICE_READY
               || x.status() == proto::SERVICE_UNHEALTHY
               || x.status() == proto::SERVICE_LEAVING);
  });
}

void add_memory(metrics_page& out, const std::vector<service_series>& xs,
                const proto::HistoryReply& history) {
  struct memory {
    std::string labels;
    double sum = 0;
    double largest = 0;
  };
  std::multimap<std::string, const proto::HistoryReply::Series*> measured;
  for (auto& x : history.series())
    measured.emplace(x.of(), &x);
  std::vector<memory> all;
  for (auto& x : xs) {
    memory found{x.labels};
    auto [i, end] = measured.equal_range("service:" + x.row->spec().name());
    for (; i != end; ++i)
      if (has_process(*x.row, i->second->instance())) {
        found.sum += i->second->vital().value();
        found.largest = std::max(found.largest, i->second->vital().value());
      }
    if (found.sum > 0)
      all.push_back(std::move(found));
  }
  add_gauges(out, all, "coppice_service_memory_bytes",
             "Memory of all instances of a process service.",
             [](auto& x) { return metric_number(x.sum); });
  add_gauges(out, all, "coppice_service_largest_instance_memory_bytes",
             "Memory of the largest instance of a process service.",
             [](auto& x) { return metric_number(x.largest); });
}

void add_instances(metrics_page& out, const cluster_metric_data& cluster) {
  std::vector<service_series> xs;
  for (auto& x : cluster.services->services())
    if (!x.removed())
      xs.push_back({metric_label("service", x.spec().name()), &x,
                    ready_instances(x),
                    x.stopped() ? 0 : instances_of(x.spec())});
  add_gauges(out, xs, "coppice_service_ready_instances",
             "Instances of a service that are ready.",
             [](auto& x) { return sample_of(x.ready); });
  add_gauges(out, xs, "coppice_service_wanted_instances",
             "Instances that a service should have; 0 if it is stopped.",
             [](auto& x) { return sample_of(x.wanted); });
  out.family("coppice_service_restarts_total", "counter",
             "Instances of a service that failed, or were regenerated.");
  for (auto& x : xs) {
    out.add(x.labels + R"(,cause="failure")", sample_of(x.row->failures()));
    out.add(x.labels + R"(,cause="regeneration")",
            sample_of(x.row->regenerations()));
  }
  if (cluster.memory)
    add_memory(out, xs, *cluster.memory);
}

// -- files --------------------------------------------------------------------

size_t add_file_store(metrics_page& out, const proto::FilesHead& all,
                      size_t max_count) {
  out.family("coppice_files_bytes", "gauge", "Size of the stored files.");
  out.add(metric_label("place", "managers"), sample_of(all.own_bytes()));
  out.add(metric_label("place", "buckets"), sample_of(all.bucket_bytes()));
  if (all.max_own_bytes() > 0)
    out.single("coppice_files_limit_bytes", "gauge",
               "Maximum total size of the files that the managers store "
               "(files.max_total).",
               sample_of(all.max_own_bytes()));
  std::vector<labelled<proto::FilesHead::Product>> xs;
  for (auto& x : all.products())
    xs.push_back({metric_label("product", x.name()), &x});
  auto left_out
    = keep_first(xs, max_count, [](auto& x) { return ~x.of->bytes(); });
  add_gauges(out, xs, "coppice_files_product_bytes",
             "Size of the files that a product has stored.",
             [](auto& x) { return sample_of(x.of->bytes()); });
  return left_out;
}

// -- regenerations ------------------------------------------------------------

void add_regenerations(metrics_page& out, const proto::RegenerationsReply& x) {
  auto count_of = [&](proto::RegenerationEnd outcome) {
    uint64_t n = 0;
    for (auto& y : x.counts())
      n += y.outcome() == outcome ? y.count() : 0;
    return sample_of(n);
  };
  out.family("coppice_cluster_regenerations_total", "counter",
             "Regenerations of nodes and services in the cluster that have "
             "ended, by outcome.");
  for (auto& [outcome, label] : {std::pair{proto::REGENERATED, "regenerated"},
                                 std::pair{proto::NOT_CURED, "not_cured"},
                                 std::pair{proto::ROLLED_BACK, "rolled_back"},
                                 std::pair{proto::LOST, "lost"}})
    out.add(metric_label("outcome", label), count_of(outcome));
  out.single("coppice_cluster_regenerations_in_progress", "gauge",
             "Regenerations in the cluster that are in progress.",
             count_of(proto::UNDER_WAY));
}

} // namespace

std::string render_cluster(const cluster_metric_data& x, size_t max_count) {
  metrics_page out;
  out.single("coppice_cluster_up", "gauge",
             "1 if the cluster answered all queries of this scrape in time.",
             sample_of(x.is_complete()));
  std::map<std::string, size_t> left_out;
  if (x.groups)
    add_replication_groups(out, *x.groups);
  if (x.nodes) {
    left_out["nodes"] = add_nodes(out, *x.nodes, max_count);
    left_out["fleets"] = add_fleets(out, *x.nodes, max_count);
  }
  if (x.counts) {
    left_out["products"] = add_tasks(out, *x.counts, max_count);
    left_out["labels"] = add_waiting_demand(out, *x.counts, max_count);
  }
  if (x.triggers)
    left_out["triggers"] = add_triggers(out, *x.triggers, max_count);
  if (x.services)
    add_instances(out, x);
  if (x.files)
    left_out["files"] = add_file_store(out, *x.files, max_count);
  if (x.regenerations)
    add_regenerations(out, *x.regenerations);
  out.family("coppice_cluster_left_out", "gauge",
             "Minimum number of items, by subject, that were left out of the "
             "metrics to limit the number of series.");
  for (auto& [subject, n] : left_out)
    out.add(metric_label("subject", subject), std::to_string(n));
  return out.take();
}

} // namespace coppice::api
