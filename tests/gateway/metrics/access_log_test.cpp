// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/metrics/access_log.hpp"

#include "gateway/metrics/access_line.hpp"
#include "runtime/access/token_rules.hpp"
#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <sys/resource.h>
#include <sys/stat.h>

#include <fstream>
#include <iterator>
#include <thread>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

namespace fs = std::filesystem;

http::access_entry entry_for(std::string target) {
  http::access_entry x;
  x.date = std::chrono::system_clock::time_point{86'400'007ms};
  x.peer = "::1";
  x.method = "GET";
  x.target = std::move(target);
  x.status = 200;
  x.bytes = 12;
  x.took = 1'500us;
  x.is_complete = true;
  return x;
}

std::string logged_path(std::string target) {
  auto line = api::access_line(entry_for(std::move(target)));
  auto at = line.find("\"path\":\"") + 8;
  return line.substr(at, line.find("\",\"status\":200") - at);
}

std::string text_of(const fs::path& file) {
  std::ifstream in{file};
  return {std::istreambuf_iterator<char>{in}, {}};
}

template <class F>
bool becomes_true(F condition) {
  auto deadline = std::chrono::steady_clock::now() + 30s;
  while (!condition() && std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(2ms);
  return condition();
}

struct fixture {
  bool file_becomes(const std::string& text) const {
    return becomes_true([&] { return text_of(file) == text; });
  }

  test::temp_folder folder;
  fs::path file = folder.path() / "access.log";
  api::access_log_limits limits{100, 0ms, 30s};
};

} // namespace

CAF_TEST(a line has instance and time held and id) {
  auto x = entry_for("/s/web/a");
  const std::string start
    = R"({"time":"1970-01-02T00:00:00.007Z","client":"::1","method":"GET",)"
      R"("path":"/s/web/a","status":200,"bytes":12,"took_ms":1.500)";
  CAF_CHECK(api::access_line(x) == start + "}\n");
  x.service = "web";
  x.id = "k1";
  x.held = 1ms;
  x.deliveries = 2;
  x.node = "w1";
  x.is_complete = false;
  CAF_CHECK(api::access_line(x)
            == start
                 + R"(,"service":"web","id":"k1","held_ms":1.000,)"
                   R"("deliveries":2,"instance":0,"node":"w1","cut":true})"
                 + '\n');
}

CAF_TEST(a line has no secrets) {
  CAF_CHECK(logged_path("/a?password=x") == "/a");
  CAF_CHECK(logged_path("/a;jsessionid=x") == "/a");
  CAF_CHECK(logged_path("http://me:x;y@host/a#x") == "/a");
  CAF_CHECK(logged_path("http://host?password=/x") == "/");
  auto token = render_token(std::string(token_secret_bytes, '\xfb'));
  CAF_CHECK(logged_path("/coppice_web/" + token + "/b")
            == "/coppice_web/coppice_.../b");
}

CAF_TEST(what clients send stays within its field) {
  CAF_CHECK(logged_path("/\"\\\r\n\x1b\xff") == "/%22%5C%0D%0A%1B%FF");
  CAF_CHECK(logged_path(std::string(5'000, '/'))
            == std::string(1'024, '/') + "...");
}

CAF_TEST_FIXTURE_SCOPE(access_log_tests, fixture)

CAF_TEST(lines are appended and the last ones are not lost) {
  std::ofstream{file} << "0\n";
  limits.pause = 1h;
  {
    api::access_log out{file, limits};
    out.add("1\n");
    out.add("2\n");
  }
  CAF_CHECK(text_of(file) == "0\n1\n2\n");
}

CAF_TEST(a file may be moved or truncated at any time) {
  api::access_log out{file, limits};
  out.add("1\n");
  CAF_REQUIRE(file_becomes("1\n"));
  fs::rename(file, folder.path() / "old");
  out.add("2\n");
  CAF_REQUIRE(file_becomes("2\n"));
  fs::resize_file(file, 0);
  out.add("3\n");
  CAF_CHECK(file_becomes("3\n"));
  CAF_CHECK(text_of(folder.path() / "old") == "1\n");
  CAF_CHECK(out.dropped() == 0);
}

CAF_TEST(lines that cannot be written are counted until the file works) {
  file = folder.path() / "missing" / "access.log";
  api::access_log out{file, limits};
  out.add("1\n");
  out.add("2\n");
  CAF_REQUIRE(becomes_true([&] { return out.dropped() == 2; }));
  fs::create_directory(file.parent_path());
  out.add("3\n");
  CAF_CHECK(file_becomes("3\n"));
}

CAF_TEST(a line that a full disk has cut does not spoil the next) {
  rlimit before{};
  CAF_REQUIRE(::getrlimit(RLIMIT_FSIZE, &before) == 0);
  api::access_log out{file, limits};
  rlimit tiny{3, before.rlim_max};
  ::setrlimit(RLIMIT_FSIZE, &tiny);
  out.add("first\n");
  auto is_dropped = becomes_true([&] { return out.dropped() == 1; });
  ::setrlimit(RLIMIT_FSIZE, &before);
  CAF_CHECK(is_dropped);
  out.add("second\n");
  CAF_CHECK(file_becomes("fir\nsecond\n"));
}

CAF_TEST(a disk that hangs blocks neither requests nor the end) {
  // Opening a pipe blocks until somebody reads it.
  CAF_REQUIRE(::mkfifo(file.c_str(), 0600) == 0);
  limits.last_write = 1ms;
  {
    api::access_log out{file, limits};
    for (auto i = 0; i < 80; ++i)
      out.add("x\n");
    CAF_CHECK(out.dropped() == 30);
  }
  CAF_CHECK(text_of(file).size() == 100);
}

CAF_TEST_FIXTURE_SCOPE_END()
