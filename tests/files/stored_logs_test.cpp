// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/stored_logs.hpp"

#include "files/collector.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/output/output_end.hpp"
#include "storage/query/log_query.hpp"
#include "tests/files/memory_cluster.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <fcntl.h>
#include <unistd.h>

#include <random>

using namespace coppice;
using namespace coppice::test;

namespace {

struct log_world : memory_cluster {
  /// Returns *size* letters that do not repeat.
  std::string letters(size_t size) {
    std::string out(size, ' ');
    for (auto& x : out)
      x = static_cast<char>('a' + random() % 26);
    return out;
  }

  /// Offers the log file as the output of the first attempt of *id*.
  std::optional<proto::StoredLog> offer(const proto::TaskRef& id,
                                        const secret_store* secrets = nullptr,
                                        const log_describer& describe = {}) {
    const attempt_key key{machine::key(id), 1};
    unwrap(store_log(access(), key, file, secrets, describe));
    return shard.read([&](auto& view) { return find_stored_log(view, key); });
  }

  /// Returns all of *log*, with a zero for each byte that is left out.
  std::string read_all(const proto::StoredLog& log, uint32_t limit = 0) {
    std::string out;
    proto::LogRequest request;
    request.set_limit(limit);
    for (proto::LogReply x; !x.complete(); request.set_offset(x.next())) {
      x = unwrap(read_stored_log(access(), log, request));
      out += std::string(x.left_out(), 0) + x.data();
      CAF_REQUIRE(x.next() == out.size() && x.size() == log.size());
    }
    return out;
  }

  /// Ends the first attempt of a waiting task, and returns the output that the
  /// managers keep of it.
  std::string end_with_output(const proto::TaskRef& id,
                              proto::TaskState outcome) {
    shard.lease(id, 1);
    auto end = machine::ending(id, 1, outcome);
    end.mutable_output()->set_data("end");
    end.mutable_output()->set_size(3);
    shard.finish(end);
    return shard.attempts(id).at(0).output().data();
  }

  temp_folder folder;
  std::filesystem::path file = folder.path() / "1.log";
  std::mt19937_64 random{first_seed()};
};

/// Describes at most 50,000 bytes; every tenth byte is standard output.
void describe_tenths(proto::LogReply& x) {
  auto begin = x.next() - x.data().size();
  x.set_next(std::min(x.next(), begin + 50'000));
  x.set_first_attempt(7);
  for (auto at = (begin + 9) / 10 * 10; at < x.next(); at += 10) {
    x.mutable_streams()->add_bounds(at);
    x.mutable_streams()->add_bounds(at + 1);
  }
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(stored_logs_tests, log_world)

CAF_TEST(a stored log reads like its file and outlasts garbage collection) {
  for (auto size : {4'097U, 65'536U, 65'537U, 262'144U, 600'000U}) {
    auto text = letters(size);
    write_text(file, text);
    auto log = offer(shard.leased_task());
    for (auto round = 0; round < 3; ++round) {
      unwrap(collect_files(access()));
      pass(11'000);
    }
    CAF_CHECK(log && read_all(*log) == text && read_all(*log, 99'999) == text);
  }
}

CAF_TEST(a stored log tells its streams apart) {
  for (auto size : {10U, 65'530U, 1'000'000U}) {
    auto text = letters(size);
    write_text(file, text);
    auto log = offer(shard.leased_task(), nullptr, describe_tenths);
    CAF_REQUIRE(log && read_all(*log) == text);
    proto::LogRequest request;
    request.set_wants_streams(true);
    std::string data;
    size_t bounds = 0;
    for (proto::LogReply x; !x.complete(); request.set_offset(x.next())) {
      x = unwrap(read_stored_log(access(), *log, request));
      CAF_REQUIRE(x.first_attempt() == 7 && x.streams().bounds_size() > 0);
      CAF_CHECK(x.streams().bounds(0) - data.size() < 10);
      data += x.data();
      bounds += static_cast<size_t>(x.streams().bounds_size());
    }
    CAF_CHECK(data == text && bounds == size / 5);
    CAF_CHECK(unwrap(read_stored_log(access(), *log, request)).data().empty());
  }
}

CAF_TEST(streams that the node cannot describe are incomplete) {
  write_text(file, "text");
  auto log
    = offer(shard.leased_task(), nullptr, [](auto& x) { x.set_next(0); });
  proto::LogRequest request;
  request.set_wants_streams(true);
  CAF_REQUIRE(log);
  auto x = unwrap(read_stored_log(access(), *log, request));
  CAF_CHECK(x.data() == "text" && x.streams().is_incomplete());
}

CAF_TEST(streams are left out if only the output fits) {
  policy.max_tree_bytes = uint64_t{100} * 70'001;
  auto text = letters(70'000);
  write_text(file, text);
  auto log = offer(shard.leased_task(), nullptr, describe_tenths);
  proto::LogRequest request;
  request.set_wants_streams(true);
  CAF_REQUIRE(log && read_all(*log) == text);
  CAF_CHECK(!unwrap(read_stored_log(access(), *log, request)).has_streams());
}

CAF_TEST(a secret is masked across chunks) {
  auto text = letters(300'000).replace(262'140, 10, "TOP-SECRET");
  write_text(file, text);
  auto secrets = secret_store::with_values(nullptr, {"TOP-SECRET"});
  auto log = offer(shard.leased_task(), secrets.get());
  CAF_CHECK(log && read_all(*log) == text.replace(262'140, 10, 10, '*'));
}

CAF_TEST(a log that is too large keeps its end and its holes) {
  policy.max_tree_bytes = uint64_t{100} * (65'536 + 10'000 + 5'000);
  auto text = letters(65'536) + std::string(131'072, 0) + letters(75'536);
  write_text(file, text.substr(0, 65'536));
  const unique_fd fd{::open(file.c_str(), O_WRONLY | O_CLOEXEC)};
  CAF_REQUIRE(::pwrite(fd.get(), &text[196'608], 75'536, 196'608) == 75'536);
  auto log = offer(shard.leased_task());
  CAF_CHECK(log && read_all(*log) == text.replace(0, 60'536, 60'536, 0));
}

CAF_TEST(logs fill only three quarters of the store) {
  policy.max_own_bytes = 400'000;
  for (auto i = 0; i < 8; ++i) {
    write_text(file, letters(70'000));
    offer(shard.leased_task());
  }
  CAF_CHECK(stored_bytes() > 280'000 && stored_bytes() < 302'000);
  write_text(file, letters(90'000));
  CAF_CHECK(store(folder.path()));
}

CAF_TEST(a job has a budget for the logs of its pieces) {
  auto item = machine::item();
  item.set_pieces(3);
  auto job = shard.submit(item).id();
  auto piece = [&](uint64_t n) {
    auto id = job;
    id.set_sequence(job.sequence() + 1 + n);
    return id;
  };
  shard.edit([&](table_view& view) {
    auto row = *get_task(view, machine::key(job));
    row.mutable_job()->set_log_bytes(max_log_bytes - 10'003);
    put_task(view, machine::key(job), row);
  });
  auto text = letters(30'000);
  write_text(file, text);
  CAF_CHECK(end_with_output(piece(0), proto::SUCCEEDED) == "end");
  auto log = offer(piece(0));
  CAF_CHECK(log && read_all(*log) == text.replace(0, 20'000, 20'000, 0));
  CAF_CHECK(end_with_output(piece(1), proto::SUCCEEDED).empty());
  CAF_CHECK(!offer(piece(1)));
  CAF_CHECK(end_with_output(piece(2), proto::FAILED) == "end");
}

CAF_TEST(a task keeps its latest logs and counts each once) {
  auto id = shard.leased_task();
  shard.edit([&](table_view& view) {
    auto row = *get_task(view, machine::key(id));
    row.set_attempt(3);
    put_task(view, machine::key(id), row);
  });
  for (auto attempt : {2U, 3U, 3U, 1U, 4U}) {
    proto::Command command;
    auto& x = *command.mutable_attach_files();
    x.set_id(to_string(machine::key(id)));
    x.set_attempt(attempt);
    x.set_log_size(max_log_bytes / 2);
    x.mutable_tree()->set_id('t' + std::string(64, '0'));
    x.mutable_tree()->set_bytes(x.log_size());
    CAF_CHECK(shard.run(command).files().has_error() == (attempt == 4));
  }
  auto files = shard.read(
    [&](auto& view) { return get_task_files(view, machine::key(id)); });
  CAF_CHECK(files.logs_size() == 2 && files.logs(0).attempt() == 2
            && !files.has_outputs());
}

CAF_TEST_FIXTURE_SCOPE_END()
