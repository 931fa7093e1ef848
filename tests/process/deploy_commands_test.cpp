// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Deploys and regenerations of real service processes, tested through the
// command line and a gateway.

#include "tests/process/support/real_node.hpp"
#include "tests/support/http_socket.hpp"

#include <caf/test/unit_test.hpp>

#include <atomic>
#include <chrono>
#include <fstream>
#include <future>
#include <string>
#include <thread>

using namespace coppice;
using namespace coppice::test;

namespace {

/// A server that answers with its version and epoch. Some paths make it leak,
/// hang or crash.
constexpr auto ageing_server = R"(
import http.server, os, subprocess, sys, threading
version, epoch = os.environ["VERSION"], os.environ["COPPICE_EPOCH"]
print("this is", version, flush=True)
if version == "broken":
    sys.exit("a module is missing")
heap = [1]
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        text = f"{version} {epoch}"
        if self.path == "/metrics":
            text = f"heap_bytes {heap[0]}\n"
        self.send_response(200)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())
        if self.path == "/leak":
            heap[0] = 2000
        if self.path == "/orphan":
            subprocess.run(["setsid", "-f", sys.executable, "-c",
                            "import time; x = b'x' * 2**27; time.sleep(99) "])
        if self.path == "/hang":
            threading.Event().wait()
        if self.path == "/crash":
            print("the reason of the crash", flush=True)
            os._exit(1)
    def log_message(self, *args):
        pass
http.server.HTTPServer(("127.0.0.1", int(os.environ["PORT"])),
                       Handler).serve_forever()
)";

struct fixture {
  fixture() {
    std::ofstream{folder.path() / "server.py"} << ageing_server;
    for (auto* x : {&manager, &w1, &w2})
      x->start();
    CAF_REQUIRE(eventually(
      [&] { return prints({"nodes"}, "w1") && prints({"nodes"}, "w2"); }));
  }

  std::map<std::string, std::string> worker() const {
    return {{"node.roles", "worker"},
            {"worker.managers", manager.address()},
            {"ageing.resolution", "1s"}};
  }

  command_result coppice(std::vector<std::string> args) {
    args.insert(args.end(), {"--connect", manager.address()});
    auto x = run_coppice(args);
    CAF_MESSAGE(x.out << x.err);
    return x;
  }

  /// Returns whether the command with *args* prints *text*.
  bool prints(std::vector<std::string> args, const std::string& text) {
    return coppice(std::move(args)).out.find(text) != std::string::npos;
  }

  command_result apply(const std::string& keys) {
    auto file = folder.path() / "web.conf";
    std::ofstream{file} << "[service.web]\nmin_healthy = 200ms\n" << keys;
    return coppice({"service", "apply", "--wait", file.string()});
  }

  command_result deploy(const std::string& version, const std::string& keys) {
    return apply("command = python3 " + (folder.path() / "server.py").string()
                 + "\nenv.VERSION = " + version + '\n' + keys);
  }

  /// Runs `coppice service VERB --wait web`, and returns its exit code.
  int wait_for(const std::string& verb) {
    return coppice({"service", verb, "--wait", "web"}).code;
  }

  http_answer get(const std::string& path = "/") const {
    return http_socket{port}.ask("GET", "/s/web" + path);
  }

  /// Returns whether a request for *path* gets the instance regenerated.
  bool is_regenerated_after(const std::string& path, const std::string& why) {
    auto before = get(path).body;
    return eventually([&] {
      auto now = get();
      return now.status == 200 && now.body != before
             && prints({"regenerations", "--last", "1"}, why)
             && prints({"regenerations", "--last", "1"}, "regenerated after");
    });
  }

  temp_folder folder;
  uint16_t port = free_port();
  real_node manager{folder.path(),
                    "m1",
                    {{"node.roles", "manager,gateway"},
                     {"regeneration.cooldown", "1s"},
                     {"http.listen", "127.0.0.1:" + std::to_string(port)}}};
  real_node w1{folder.path(), "w1", worker()};
  real_node w2{folder.path(), "w2", worker()};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(deploy_commands_tests, fixture)

CAF_TEST(with overlap no request fails through good and bad deploys) {
  auto keys = "overlap = yes\nhealth_path = /\nhold_time = 1ms\n";
  CAF_REQUIRE_EQUAL(deploy("v1", keys).code, 0);
  CAF_REQUIRE(eventually([&] { return get().status == 200; }));
  std::atomic<bool> is_over = false;
  auto failures = std::async(std::launch::async, [&] {
    auto n = 0;
    while (!is_over) {
      n += get().status == 200 ? 0 : 1;
      std::this_thread::sleep_for(std::chrono::milliseconds{10});
    }
    return n;
  });
  auto broken = deploy("broken", keys);
  CAF_CHECK_EQUAL(broken.code, 1);
  CAF_CHECK(broken.err.find("a module is missing") != std::string::npos);
  CAF_CHECK(prints({"status"}, "service web was rolled back to revision 1"));
  CAF_CHECK_EQUAL(deploy("v2", keys).code, 0);
  CAF_CHECK(get().body.starts_with("v2"));
  CAF_CHECK_EQUAL(wait_for("rollback"), 0);
  auto before = get().body;
  CAF_CHECK(before.starts_with("v1"));
  CAF_CHECK_EQUAL(wait_for("restart"), 0);
  CAF_CHECK(get().body != before);
  CAF_CHECK_EQUAL(coppice({"regenerate", "--wait", "web"}).code, 0);
  CAF_CHECK(deploy("v3", keys + std::string{"memory_limit = 1MiB\n"})
              .err.ends_with("just to start\n"));
  CAF_CHECK(!prints({"events"}, "moves from"));
  std::string node = prints({"service", "list"}, "  w1") ? "w1" : "w2";
  CAF_CHECK_EQUAL(coppice({"drain", "--wait", node}).code, 0);
  CAF_CHECK(!prints({"service", "show", "web"}, "  " + node));
  is_over = true;
  CAF_CHECK_EQUAL(failures.get(), 0);
  auto listed = http_socket{port}.ask("GET", "/v1/services").body;
  CAF_CHECK(listed.find("previous") != std::string::npos);
  CAF_CHECK(listed.find(R"x("VERSION":"(hidden)")x") != std::string::npos);
  CAF_CHECK(listed.find(R"("VERSION":"v)") == std::string::npos);
}

CAF_TEST(a gauge and an orphan and a hang each get an instance regenerated) {
  auto keys = "gauge.heap.metric = heap_bytes\ngauge.heap.limit = 1000\n"
              "memory_limit = 100MiB\nhang_timeout = 6s\nrequest_timeout = 3s\n"
              "hold_time = 1s\n";
  CAF_REQUIRE_EQUAL(deploy("v1", keys).code, 0);
  CAF_REQUIRE(eventually([&] { return get().status == 200; }));
  CAF_CHECK(is_regenerated_after("/leak", "heap 2.0 KiB of 1000 B"));
  CAF_CHECK(is_regenerated_after("/orphan", "of 100 MiB"));
  CAF_CHECK(is_regenerated_after("/hang", "it has not answered for"));
  get("/crash");
  CAF_CHECK(
    eventually([&] { return prints({"service", "list"}, "4 (1 failed)"); }));
  CAF_CHECK(prints({"events"}, "service web/0 failed on node"));
  CAF_CHECK(eventually(
    [&] { return prints({"service", "logs", "web"}, "the reason of"); }));
  CAF_MESSAGE("after one failure, it stays with its files");
  CAF_CHECK(eventually([&] { return get().status == 200; }));
  CAF_CHECK(!prints({"events"}, "moves from"));
}

CAF_TEST(a daemon without a port is stopped and started) {
  CAF_REQUIRE_EQUAL(
    apply(
      "command = sh -c 'echo begins; sleep 99'\nport = none\ninstances = 2\n")
      .code,
    0);
  CAF_CHECK_EQUAL(wait_for("stop"), 0);
  CAF_CHECK(prints({"status"}, "service web is stopped"));
  CAF_CHECK_EQUAL(wait_for("restart"), 4);
  CAF_CHECK_EQUAL(wait_for("start"), 0);
  CAF_CHECK(eventually(
    [&] { return prints({"service", "logs", "web"}, " | begins\nweb/1@"); }));
  CAF_CHECK(eventually([&] {
    return coppice({"service", "logs", "web/1"}).out == "begins\nbegins\n";
  }));
  CAF_CHECK_EQUAL(wait_for("rollback"), 4);
  CAF_CHECK_EQUAL(wait_for("remove"), 0);
}

CAF_TEST(the heap of a node counts the bodies that it holds) {
  auto heap = [&] {
    auto page
      = http_socket{port}.ask("GET", "/v1/history?of=node:m1&vital=heap").body;
    auto at = page.find("\"value\":");
    return at == page.npos ? 0 : std::stod(page.substr(at + 8));
  };
  CAF_REQUIRE(eventually([&] { return heap() > 0; }));
  auto before = heap();
  http_socket client{port};
  client.send("POST /v1/tasks HTTP/1.1\r\nHost: localhost\r\n"
              "Content-Length: 8000000\r\n\r\n"
              + std::string(7'000'000, ' '));
  CAF_CHECK(eventually([&] { return heap() > before + 6e6; }));
}

CAF_TEST_FIXTURE_SCOPE_END()
