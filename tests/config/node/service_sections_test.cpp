// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/service_sections.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

namespace {

result<std::vector<proto::ServiceSpec>> read_file(const std::string& text) {
  std::vector<std::string> doubts;
  return parse_service_file(text, "f.conf", doubts);
}

/// Returns the error of a file.
std::string complaint(const std::string& text) {
  auto read = read_file(text);
  return read ? "" : read.error().message;
}

bool has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

} // namespace

CAF_TEST(a command with the syntax of a shell gets a warning) {
  auto warning = [](const std::string& command) {
    std::vector<std::string> out;
    CAF_CHECK(
      parse_service_file("[service.a]\ncommand = " + command, "f", out));
    return out.empty() ? "" : out.front();
  };
  CAF_CHECK(has(warning("migrate && serve"), "'&&' is passed to the program"));
  CAF_CHECK(has(warning("serve --port $PORT"), "write {port}"));
  for (auto* fine : {"sh -c 'a && b $PORT'", "serve '>'", "awk '{print $1}'"})
    CAF_CHECK_EQUAL(warning(fine), "");
}

CAF_TEST(a section is a service) {
  auto read = read_file(R"(
# two services
[service.web.v2]
command = /usr/bin/python3 -m http.server "{port}" --directory '/srv/my files'
instances = 3
labels = disk=ssd, zone!=b
health_path = /healthy
health_interval = 500ms
start_timeout = 1m
request_timeout = 5s
idempotent = yes
save = disk
hold_requests = 10
hold_bytes = 1MiB
hold_time = 2s
working_folder = /srv
env.MODE = fast mode
env.A.B = c

[service.counter]
class = tally
durability = interval
capture_interval = 2s
dedupe_window = 1h
exclusive = yes
)");
  CAF_REQUIRE(read);
  CAF_REQUIRE_EQUAL(read.value().size(), 2u);
  auto& web = read.value()[0];
  CAF_CHECK_EQUAL(web.name(), "web.v2");
  CAF_CHECK_EQUAL(web.form(), proto::PROCESS_SERVICE);
  CAF_REQUIRE_EQUAL(web.command_size(), 6);
  CAF_CHECK_EQUAL(web.command(3), "{port}");
  CAF_CHECK_EQUAL(web.command(5), "/srv/my files");
  CAF_CHECK_EQUAL(web.instances(), 3u);
  CAF_REQUIRE_EQUAL(web.labels_size(), 2);
  CAF_CHECK_EQUAL(web.labels(1), "zone!=b");
  CAF_CHECK_EQUAL(web.health_path(), "/healthy");
  CAF_CHECK_EQUAL(web.health_interval_ms(), 500);
  CAF_CHECK_EQUAL(web.start_timeout_ms(), 60'000);
  CAF_CHECK_EQUAL(web.request_timeout_ms(), 5'000);
  CAF_CHECK(web.idempotent());
  CAF_CHECK_EQUAL(web.held(), proto::HELD_ON_DISK);
  CAF_CHECK_EQUAL(web.hold_requests(), 10u);
  CAF_CHECK_EQUAL(web.hold_bytes(), 1'048'576u);
  CAF_CHECK_EQUAL(web.hold_ms(), 2'000);
  CAF_CHECK_EQUAL(web.working_folder(), "/srv");
  CAF_CHECK_EQUAL(web.environment().at("MODE"), "fast mode");
  CAF_CHECK_EQUAL(web.environment().at("A.B"), "c");
  auto& counter = read.value()[1];
  CAF_CHECK_EQUAL(counter.form(), proto::NATIVE_SERVICE);
  CAF_CHECK_EQUAL(counter.native_class(), "tally");
  CAF_CHECK_EQUAL(counter.durability(), proto::DURABLE_INTERVAL);
  CAF_CHECK_EQUAL(counter.capture_interval_ms(), 2'000);
  CAF_CHECK_EQUAL(counter.dedupe_window_ms(), 3'600'000);
  CAF_CHECK(counter.exclusive());
}

CAF_TEST(what is wrong is named with its file and line and key) {
  auto unknown = complaint("[service.x]\ncommand = a\ninstance = 3\n");
  CAF_CHECK(has(unknown, "f.conf:3: service.x.instance"));
  CAF_CHECK(has(unknown, "did you mean 'instances'?"));
  auto value = complaint("[service.x]\ncommand = a\ninstances = many\n");
  CAF_CHECK(has(value, "f.conf:3: service.x.instances: 'many'"));
  auto twice = complaint("[service.x]\ncommand = a\ncommand = b\n");
  CAF_CHECK(has(twice, "f.conf:3: service.x.command"));
  auto rule = complaint("[service.x]\nform = process\n");
  CAF_CHECK(has(rule, "f.conf:2: service.x: command"));
  auto quote = complaint("[service.x]\ncommand = say 'a b\n");
  CAF_CHECK(has(quote, "is not closed"));
  CAF_CHECK(has(complaint("[service.x]\nlabels = a=b,,c=d\n"), "f.conf:2"));
  CAF_CHECK(has(complaint("[service.x]\nform = http\n"), "native nor process"));
  CAF_CHECK(has(complaint("[service.a/b]\nform = native\n"), "'a/b'"));
  CAF_CHECK(has(complaint("service.x = 1\n"), "[service.NAME]"));
  CAF_CHECK(has(complaint("[node]\nid = a\n"), "f.conf:2: node.id"));
  CAF_CHECK(has(complaint("# nothing\n"), "f.conf: there is no section"));
}

CAF_TEST(an application server has keys for wear and deploys and visitors) {
  auto read = read_file(R"(
[service.a.gauge.b]
command = run
gauge.heap.metric = heap_bytes{pool="G1 Old Gen"}
gauge.heap.limit = 1MiB
gauge.share.path = /stats
gauge.share.metric = share
gauge.share.limit = 0.8
hang_timeout = 0s
min_healthy = 0s
host = App.Example.org., b.example.org
[service.queue]
command = work
port = none
overlap = yes
)");
  CAF_REQUIRE(read);
  auto& x = read.value().at(0);
  CAF_CHECK_EQUAL(x.name(), "a.gauge.b");
  CAF_REQUIRE_EQUAL(x.gauges_size(), 2);
  CAF_CHECK_EQUAL(x.gauges(0).metric(), "heap_bytes{pool=\"G1 Old Gen\"}");
  CAF_CHECK(x.gauges(0).limit() == 1 << 20);
  CAF_CHECK_EQUAL(x.gauges(1).path(), "/stats");
  CAF_CHECK(x.has_hang_timeout_ms() && x.has_min_healthy_ms());
  CAF_CHECK_EQUAL(x.hosts(0), "app.example.org");
  CAF_CHECK(read.value().at(1).without_port());
}

CAF_TEST(a key that would have no effect is refused) {
  std::pair<const char*, const char*> cases[] = {
    {"overlap = yes\nexclusive = yes", "overlap: an exclusive"},
    {"overlap = yes\nstate_path = /s", "overlap: with state_path"},
    {"port = none\nhealth_path = /", "health_path: a service with"},
    {"port = none\nenv.AT = {port}", "nothing can replace {port}"},
    {"port = 8080", "neither auto nor none"},
    {"host = http://a.org", "without scheme"},
    {"gauge.heap.metric = a", "gauge.heap.limit: is missing"},
    {"gauge.heap.limit = nan\ngauge.heap.metric = a", "gauge.heap.limit"},
    {"gauge.heap.limit = 1", "gauge.heap.metric: is missing"},
    {"gauge.heap.name = a", "gauge.NAME.metric"},
    {"gauge.heap = a", "gauge.NAME.metric"},
    {"gauge.memory.metric = a\ngauge.memory.limit = 1", "another measurement"},
  };
  for (auto [keys, why] : cases)
    if (auto x = complaint(std::string{"[service.x]\ncommand = a\n"} + keys);
        !has(x, why))
      CAF_FAIL(keys << ": " << x);
  CAF_CHECK(has(complaint("[service.x]\nsticky = cookie"), "only process"));
}
