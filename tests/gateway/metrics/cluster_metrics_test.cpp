// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/metrics/cluster_metrics.hpp"

#include "runtime/json/proto_json.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

namespace {

template <class T>
T from(const std::string& json) {
  T x;
  CAF_REQUIRE(from_json(json, x));
  return x;
}

/// Returns the value of a series; empty if there is none.
std::string value_of(const std::string& page, const std::string& series) {
  auto line = "\ncoppice_" + series + ' ';
  auto at = page.find(line);
  if (at == page.npos)
    return {};
  at += line.size();
  return page.substr(at, page.find('\n', at) - at);
}

struct fixture {
  /// Checks the value of a series. An empty *value* means that the series must
  /// be absent.
  void check(const std::string& series, const std::string& value) const {
    auto found = value_of(api::render_cluster(numbers, max_subjects), series);
    CAF_MESSAGE(series);
    CAF_CHECK_EQUAL(found, value);
  }

  /// The data from which the metrics are rendered.
  api::cluster_metric_data numbers;
  size_t max_subjects = api::max_metric_subjects;
};

/// Returns a reply that lists the cluster group and one shard.
proto::Reply groups(const std::string& cluster, const std::string& shard) {
  return from<proto::Reply>(
    R"({"shards": {"shards": [{"group": "cluster", "leader": ")" + cluster
    + R"(", "term": 3}, {"group": "shard-0", "leader": ")" + shard + "\"}]}}");
}

/// Returns a `cluster_reading` that has received the list of groups *x*, and
/// the queries that it sends next.
auto reading_after(proto::Reply x) {
  api::cluster_reading reading;
  reading.questions();
  reading.take(std::move(x));
  auto next = reading.questions();
  return std::pair{std::move(reading), std::move(next)};
}

} // namespace

CAF_TEST(only groups with leaders are asked) {
  auto asks_counts = [](auto& xs) {
    return std::ranges::any_of(xs, &proto::Request::has_counts);
  };
  auto [all, everything] = reading_after(groups("a", "b"));
  CAF_CHECK(asks_counts(everything) && !all.is_done());
  auto [some, something] = reading_after(groups("a", ""));
  CAF_CHECK(!asks_counts(something) && !some.is_done());
  CAF_CHECK(reading_after(groups("", "b")).first.is_done());
  CAF_CHECK(reading_after({}).first.is_done());
}

CAF_TEST(triggers are read page by page up to a limit) {
  auto reading = reading_after(groups("a", "a")).first;
  proto::Reply page;
  page.mutable_triggers()->set_next("p/t");
  for (auto i = 0; i < 1'000; ++i)
    page.mutable_triggers()->add_triggers();
  auto pages = 0;
  for (auto more = true; more && pages < 100; ++pages) {
    CAF_CHECK(!reading.numbers().triggers);
    reading.take(page);
    auto next = reading.questions();
    more = !next.empty() && next[0].triggers().after() == "p/t";
  }
  CAF_CHECK_EQUAL(pages, 5);
  auto text = api::render_cluster(reading.numbers());
  CAF_CHECK(value_of(text, R"(cluster_left_out{subject="triggers"})")
            == "4001");
}

CAF_TEST_FIXTURE_SCOPE(cluster_metrics_tests, fixture)

CAF_TEST(what nobody answered has no series) {
  check("cluster_up", "0");
  check("cluster_data_lost", "");
  check("cluster_regenerations_in_progress", "");
  numbers.groups = groups("a", "").shards();
  check("cluster_up", "0");
  check("cluster_data_lost", "0");
  check(R"(group_has_leader{group="cluster"})", "1");
  check(R"(group_has_leader{group="shard-0"})", "0");
  check(R"(group_leader_info{group="cluster",node="a"})", "1");
  check(R"(group_term{group="cluster"})", "3");
}

CAF_TEST(the kinds of a product are added up) {
  numbers.counts = from<proto::CountsReply>(R"({"items": [
    {"product": "etl", "kind": "a", "waiting": 10000, "moreWait": true},
    {"product": "etl", "kind": "b", "waiting": 2, "running": 3, "failed": 1}],
    "products": [{"name": "etl", "longestWaitMs": 1500, "failed": 40},
                 {"name": "calm"}]})");
  check(R"(tasks_waiting{product="etl"})", "10002");
  check(R"(tasks_waiting_capped{product="etl"})", "1");
  check(R"(tasks_running{product="etl"})", "3");
  check(R"(tasks_recently_failed{product="etl"})", "1");
  check(R"(tasks_oldest_waiting_seconds{product="etl"})", "1.5");
  check(R"(tasks_waiting{product="calm"})", "0");
  const auto* failed = R"(tasks_ended_total{product="etl",outcome="failed"})";
  check(failed, "40");
  max_subjects = 1;
  check(failed, "40");
  check(R"(tasks_waiting{product="calm"})", "");
  check(R"(cluster_left_out{subject="products"})", "1");
  numbers.counts->clear_products();
  check(R"(tasks_running{product="etl"})", "3");
  check(R"(tasks_oldest_waiting_seconds{product="etl"})", "");
}

CAF_TEST(a trigger tells of its last run and its last success) {
  numbers.triggers = from<proto::TriggersReply>(R"({"triggers": [
    {"definition": {"trigger": {"name": "p/new"}, "paused": true}},
    {"definition": {"flow": {"name": "p/slow"}}, "last": {"state": "TIMED_OUT",
     "endedMs": 1798000090123, "succeededMs": 1798000000000}},
    {"definition": {"flow": {"name": "p/missed"}}, "last": {"state": "SKIPPED"}},
    {"definition": {"flow": {"name": "p/off"}}, "last": {"state": "CANCELLED"}}
  ]})");
  auto of = [](const std::string& name) {
    return R"({product="p",trigger="p/)" + name + "\"}";
  };
  check("trigger_last_run_failed" + of("new"), "0");
  check("trigger_last_success_timestamp_seconds" + of("new"), "0");
  check("trigger_paused" + of("new"), "1");
  check("trigger_last_run_failed" + of("off"), "0");
  max_subjects = 2;
  check("trigger_last_run_failed" + of("new"), "");
  check("trigger_last_run_failed" + of("missed"), "1");
  check("trigger_last_run_failed" + of("slow"), "1");
  check("trigger_last_run_timestamp_seconds" + of("slow"), "1798000090.123");
  check("trigger_last_success_timestamp_seconds" + of("slow"), "1798000000");
}

CAF_TEST(a service has the memory of the instances that run) {
  numbers.services = from<proto::ServicesReply>(R"({"services": [
    {"spec": {"name": "gone"}, "removed": true},
    {"spec": {"name": "off", "instances": 2}, "stopped": true},
    {"spec": {"name": "web", "instances": 3}, "failures": 4, "places": [
      {"instance": 0, "status": "SERVICE_READY"},
      {"instance": 1, "status": "SERVICE_UNHEALTHY"},
      {"instance": 2, "status": "SERVICE_FAILED"}]}]})");
  numbers.memory = from<proto::HistoryReply>(R"({"series": [
    {"of": "node:web", "vital": {"value": 1}},
    {"of": "service:off", "vital": {"value": 5}},
    {"of": "service:web", "vital": {"value": 300}},
    {"of": "service:web", "instance": 1, "vital": {"value": 20}},
    {"of": "service:web", "instance": 2, "vital": {"value": 7000}}]})");
  check(R"(service_wanted_instances{service="gone"})", "");
  check(R"(service_wanted_instances{service="off"})", "0");
  check(R"(service_memory_bytes{service="off"})", "");
  check(R"(service_wanted_instances{service="web"})", "3");
  check(R"(service_ready_instances{service="web"})", "1");
  check(R"(service_restarts_total{service="web",cause="failure"})", "4");
  check(R"(service_memory_bytes{service="web"})", "320");
  check(R"(service_largest_instance_memory_bytes{service="web"})", "300");
}

CAF_TEST(managers and nodes in trouble are the last to be left out) {
  numbers.nodes = from<proto::NodesReply>(R"({"nodes": [
    {"name": "away", "state": "left"},
    {"name": "fine", "state": "healthy", "disk": {"sizeBytes": 90, "freeBytes": 80}},
    {"name": "full", "state": "healthy", "disk": {"sizeBytes": 90, "freeBytes": 2}},
    {"name": "lost", "state": "down"},
    {"name": "m", "state": "healthy", "manager": true}]})");
  check(R"(node_up{node="away"})", "");
  check(R"(node_disk_size_bytes{node="fine"})", "90");
  max_subjects = 3;
  check(R"(node_up{node="fine"})", "");
  check(R"(node_disk_free_bytes{node="full"})", "2");
  check(R"(node_up{node="lost"})", "0");
  check(R"(node_disk_free_bytes{node="lost"})", "");
  check(R"(node_up{node="m"})", "1");
  check(R"(cluster_left_out{subject="nodes"})", "1");
}

CAF_TEST(regenerations are counted by outcome) {
  numbers.regenerations = from<proto::RegenerationsReply>(R"({"counts": [
    {"outcome": "REGENERATED", "count": 1200}, {"outcome": "LOST", "count": 1},
    {"count": 2}]})");
  check(R"(cluster_regenerations_total{outcome="regenerated"})", "1200");
  check(R"(cluster_regenerations_total{outcome="not_cured"})", "0");
  check(R"(cluster_regenerations_total{outcome="rolled_back"})", "0");
  check(R"(cluster_regenerations_total{outcome="lost"})", "1");
  check("cluster_regenerations_in_progress", "2");
}

CAF_TEST_FIXTURE_SCOPE_END()
