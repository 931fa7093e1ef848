// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/host/service_desk.hpp"
#include "tests/gateway/forward/forwarder_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <atomic>
#include <memory>

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

namespace {

/// A node's service listener, which runs the health checks of local processes.
struct fixture : forwarder_fixture {
  fixture() {
    http::server_options options;
    options.beside = std::make_shared<forward::service_desk>(services);
    node = std::move(http::server::start(options, [](auto, auto) {}).value());
    what.epoch = 3;
    what.health_interval_ms = 10;
  }

  /// Points the service at *process*, and waits until it counts as healthy.
  void watch(const scripted_server& process) {
    what.port = process.port();
    services->put({"svc", 0}, what);
    await([&] { return check_results().trouble.empty(); });
  }

  process_findings check_results() const {
    return services->findings_of({{"svc", 0}, 3});
  }

  /// The service whose health is checked.
  local_service what;
  std::shared_ptr<local_services> services = std::make_shared<local_services>();
  std::unique_ptr<http::server> node;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(health_checks_tests, fixture)

CAF_TEST(any answer to a probe ends a silence) {
  std::atomic<bool> answers = false;
  scripted_server process{[&](const raw_request&) {
    return raw_answer{answers ? plain("", 503) : "", true};
  }};
  what.hang_timeout_ms = 200;
  watch(process);
  what.answers->begin();
  await([&] { return check_results().silence >= 200ms; });
  answers = true;
  await([&] { return check_results().silence == 0ms; });
  CAF_CHECK(check_results().trouble.empty());
}

CAF_TEST(gauges are read from a page of any size) {
  scripted_server process{[&](const raw_request&) {
    return raw_answer{plain(std::string(300'000, '#') + "\nheap_bytes 7\n"),
                      true};
  }};
  auto& gauge = what.gauges.emplace_back();
  gauge.set_name("heap");
  gauge.set_metric("heap_bytes");
  watch(process);
  await([&] { return check_results().gauges.contains("heap"); });
  CAF_CHECK(check_results().gauges.at("heap").last == 7);
}

CAF_TEST_FIXTURE_SCOPE_END()
