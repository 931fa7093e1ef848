// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/services/service_logs.hpp"

#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <fstream>
#include <string>

using namespace coppice;
using namespace coppice::test;

namespace {

struct fixture {
  fixture() {
    request.set_service("web");
  }

  void append(const std::string& file, const std::string& text) {
    std::ofstream{folder.path() / file, std::ios::app} << text;
  }

  /// Returns the log output since the previous call, paging as a client does.
  std::string read_new_output() {
    std::string out;
    for (auto more = true; more;) {
      auto reply = read_service_logs(folder.path(), request).value();
      request.clear_tail();
      request.clear_marks();
      for (auto& part : reply.parts()) {
        out += part.data();
        auto& mark = *request.add_marks();
        mark.set_file(part.file());
        mark.set_offset(part.next());
      }
      more = reply.has_more();
    }
    return out;
  }

  /// Returns the last *lines* lines of the log.
  std::string tail(uint32_t lines) {
    request.clear_marks();
    request.set_tail(lines);
    return read_new_output();
  }

  temp_folder folder;
  proto::ServiceLogRequest request;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(service_logs_tests, fixture)

CAF_TEST(a reader misses nothing through rotations) {
  auto file = service_log_file(folder.path(), {"web", 0});
  for (auto letter : {'a', 'b', 'c', 'd'}) {
    auto text = std::string(size_t{16} << 20, letter) + "the reason\n";
    append("web-0.log", text);
    CAF_REQUIRE(prepare_service_log(file));
    append("web-0.log", "started\n");
    CAF_CHECK(read_new_output() == text + "started\n");
  }
  CAF_CHECK(!exists(folder.path() / "web-0.log.3"));
  auto begins = prepare_service_log(file).value();
  CAF_CHECK(end_of_service_log(file, begins).empty());
  append("web-0.log", "no\nmodule\n");
  CAF_CHECK(end_of_service_log(file, begins) == "no | module");
}

CAF_TEST(the last lines of each instance may span its files) {
  append("web-0.log.1", "1\n2\n");
  append("web-0.log", "3\n4\n");
  append("web-1.log", "x\ny");
  append("web-1-0.log", "of another service\n");
  CAF_CHECK(tail(0).empty());
  CAF_CHECK(tail(1) == "4\ny");
  CAF_CHECK(tail(2) == "3\n4\nx\ny");
  request.set_instance(0);
  CAF_CHECK(tail(3) == "2\n3\n4\n");
  CAF_CHECK(tail(9) == "1\n2\n3\n4\n");
}

CAF_TEST(a name is no path) {
  request.set_service("../web");
  CAF_CHECK(!read_service_logs(folder.path(), request));
}

CAF_TEST_FIXTURE_SCOPE_END()
