// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "worker/commands/stream_index.hpp"

#include "tests/support/temp_folder.hpp"
#include "worker/commands/task_run_log.hpp"

#include <caf/test/unit_test.hpp>

#include <fcntl.h>
#include <unistd.h>

#include <chrono>
#include <string>

using namespace coppice;

namespace {

struct fixture {
  void append(const std::string& text) {
    CAF_CHECK(::write(log.get(), text.data(), text.size()) > 0);
    all += text;
  }

  void print(const std::string& text) {
    auto at = begin_indexed_write(index.get());
    append(text);
    finish_indexed_write(index.get(), at, log.get(), text.size());
  }

  proto::LogReply read(uint64_t offset, bool may_grow) const {
    proto::LogReply x;
    x.set_data(all.substr(offset));
    x.set_next(all.size());
    x.set_complete(!may_grow);
    add_streams(index_file, may_grow, x);
    return x;
  }

  test::temp_folder folder;
  std::filesystem::path index_file = stream_index_of(folder.path() / "1.log");
  unique_fd log = std::move(open_log_file(folder.path() / "1.log").value());
  unique_fd index{::open(index_file.c_str(), O_WRONLY | O_CREAT, 0600)};
  std::string all;
};

std::string bounds_of(const proto::LogReply& x) {
  std::string out;
  for (auto bound : x.streams().bounds())
    out += std::to_string(bound) + ' ';
  return out;
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(stream_index_tests, fixture)

CAF_TEST(adjacent writes make one range) {
  append("ee");
  print("a");
  print("bb");
  append("e");
  print("c");
  append("e");
  CAF_CHECK(bounds_of(read(0, true)) == "2 5 6 7 ");
  CAF_CHECK(bounds_of(read(5, true)) == "6 7 ");
  CAF_CHECK(read(0, true).data() == all);
}

CAF_TEST(a write is withheld until it is recorded) {
  print("a");
  begin_indexed_write(index.get());
  append("b");
  CAF_CHECK(read(0, true).data() == "a");
  CAF_CHECK(read(1, true).next() == 1);
  CAF_CHECK(!read(0, false).complete());
}

CAF_TEST(a write that was never recorded leaves the index incomplete) {
  begin_indexed_write(index.get());
  CAF_CHECK(begin_indexed_write(index.get()) < 0);
  last_write_time(index_file,
                  last_write_time(index_file) - std::chrono::hours{1});
  CAF_CHECK(read(0, false).streams().is_incomplete());
}

CAF_TEST(many ranges take several replies) {
  for (auto i = 0; i < 9'000; ++i) {
    append("e");
    print("o");
  }
  auto first = read(0, false);
  auto second = read(first.next(), false);
  CAF_CHECK(!first.complete() && second.complete());
  CAF_CHECK(first.streams().bounds_size() + second.streams().bounds_size()
            == 18'000);
}

CAF_TEST(dropped records are noticed) {
  for (auto* text : {"a", "b", "c"})
    print(text);
  const std::string zeros(16, '\0');
  CAF_CHECK(::pwrite(index.get(), zeros.data(), zeros.size(), 0) > 0);
  CAF_CHECK(read(0, false).streams().is_incomplete());
  CAF_CHECK(!read(2, false).streams().is_incomplete());
}

CAF_TEST_FIXTURE_SCOPE_END()
