// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Managers of an earlier release that were killed at different positions of
// their logs end with equal tables. The old program has applied an entry on one
// of them, and this program applies it on another, so both must follow the
// rules of the entry's format.

#include "storage/tables/table.hpp"
#include "storage/tables/tables_transfer.hpp"
#include "tests/process/support/stored_data.hpp"

#include <caf/test/unit_test.hpp>

#include <lmdb.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <vector>

using namespace coppice;
using namespace coppice::test;

namespace {

/// The names of tables, with their keys and values as they are on disk.
using raw_rows = std::set<std::tuple<std::string, std::string, std::string>>;

/// Reads the tables that a running manager has flushed; none if it cannot.
/// `open_tables` would write to them.
raw_rows read_tables(const std::filesystem::path& group) {
  MDB_env* env = nullptr;
  if (mdb_env_create(&env) != 0)
    return {};
  const std::unique_ptr<MDB_env, void (*)(MDB_env*)> closes{env, mdb_env_close};
  MDB_txn* txn = nullptr;
  if (mdb_env_set_maxdbs(env, table_count) != 0
      || mdb_env_open(env, current_tables(group).c_str(), MDB_RDONLY, 0) != 0
      || mdb_txn_begin(env, nullptr, MDB_RDONLY, &txn) != 0)
    return {};
  auto text = [](const MDB_val& x) {
    return std::string{static_cast<const char*>(x.mv_data), x.mv_size};
  };
  raw_rows out;
  for (size_t i = 0; i < table_count; ++i) {
    const auto* name = to_string(static_cast<table>(i));
    MDB_dbi dbi = 0;
    MDB_cursor* cursor = nullptr;
    if (mdb_dbi_open(txn, name, 0, &dbi) != 0
        || mdb_cursor_open(txn, dbi, &cursor) != 0)
      continue;
    MDB_val key{};
    MDB_val value{};
    while (mdb_cursor_get(cursor, &key, &value, MDB_NEXT) == 0)
      out.emplace(name, text(key), text(value));
    mdb_cursor_close(cursor);
  }
  mdb_txn_abort(txn);
  return out;
}

/// Returns the index of the last entry that was applied to *rows*.
uint64_t applied_index(const raw_rows& rows) {
  constexpr size_t checksum_bytes = 6;
  uint64_t out = 0;
  for (const auto& [name, key, value] : rows)
    if (name == "meta" && key == "applied")
      for (auto x : value.substr(checksum_bytes, sizeof(out)))
        out = out << 8 | static_cast<unsigned char>(x);
  return out;
}

/// Returns the names of the tables in which *xs* and *ys* differ. Their
/// positions may differ: even an idle group gets entries, which change no row.
std::set<std::string> differences(const raw_rows& xs, const raw_rows& ys) {
  raw_rows rows;
  std::ranges::set_symmetric_difference(xs, ys,
                                        std::inserter(rows, rows.end()));
  std::set<std::string> out;
  for (const auto& [name, key, value] : rows)
    if (name != "meta" || key != "applied")
      out.insert(name);
  return out;
}

struct fixture : stored_data {
  fixture() : stored_data({"a", "b", "c"}) {
    // nop
  }

  /// Checks that all managers get the same tables, which include everything
  /// that is committed now.
  void check_equal_tables() {
    for (const auto& group : groups()) {
      auto committed = state_of(group).commit_index();
      std::string problem;
      CAF_CHECK(eventually([&] {
        problem.clear();
        auto first = read_tables(node.data() / "groups" / group);
        for (auto& x : cluster.nodes) {
          auto rows = read_tables(x->data() / "groups" / group);
          if (applied_index(rows) < committed)
            problem += ", " + x->name() + " is behind";
          for (const auto& name : differences(first, rows))
            problem.append(", " + x->name()).append(" differs in " + name);
        }
        return problem.empty();
      }));
      CAF_CHECK_EQUAL(group + problem, group);
    }
  }

  /// The manager c died first, and the backup is from before that, too. 3.1.1
  /// has failed with a restart file, and the other unfinished tasks wait for a
  /// label: among them the gang 1.1.4 and the run 2.1.2.
  void check_format_28(source from) {
    open("28", 1'799'159'260, from);
    check_tasks(8, {"1.1.5", "2.1.5", "3.1.2"});
    check_counter(is_restored ? 3 : 4);
    CAF_CHECK(succeeds({"retry", "3.1.1"}));
    CAF_CHECK(succeeds({"watch", "1.1.4", "2.1.2", "3.1.1"}));
    CAF_CHECK(succeeds({"watch", "1.1.5", "2.1.5", "3.1.2", "3.1.3"})
              != is_restored);
    CAF_CHECK(output_of("1.1.1", "0/o") == "x 007\n");
    CAF_CHECK(output_of("1.1.4", "r") == "2\n");
    CAF_CHECK(output_of("2.1.1", "big").size() == 9'000'000);
    CAF_CHECK(output_of("2.1.2", "two/n") == "42\n");
    CAF_CHECK(output_of("3.1.1", "s") == "first\nsecond\n");
    check_equal_tables();
  }

  /// Checks that a new run of bio/pipe reuses the five pieces of the run 1.1.1.
  void check_reuse() {
    const temp_folder to;
    auto done
      = coppice({"flow", "start", "bio/pipe", "--follow", "--to", to.path()});
    CAF_CHECK(done.err.ends_with("succeeded: 0 ran, 5 reused\n"));
    CAF_CHECK(read_file(to.path() / "merge/all") == "007\n007\n8\n8\n");
  }

  /// The run 3.1.1 waits for approval, and the paused trigger ops/upload has an
  /// event in its backlog.
  void check_approval_and_backlog() {
    CAF_CHECK(prints({"flow", "status", "3.1.1"}, "waits for approval"));
    CAF_CHECK(succeeds({"approve", "3.1.1/publish"}));
    CAF_CHECK(
      prints({"trigger", "show", "ops/upload", "--json"}, R"("paused":true)"));
    CAF_CHECK(succeeds({"trigger", "resume", "ops/upload"}));
    CAF_CHECK(has_result("3.1.1", "published"));
    CAF_CHECK(prints_soon({"logs", "ops/upload"}, "ann\n"));
    CAF_CHECK_EQUAL(firings_of("ops/upload"), 1);
  }

  /// 2.1.1 has failed after it changed three bytes of a large restart file, and
  /// its retry counts them. 2.1.2 has a log and an undeclared file, and 2.1.3
  /// waits for a quarter of a GPU. The manager c and the backup do not have
  /// 2.1.4, which waits for a label.
  void check_format_29(source from) {
    node.set("worker.gpus", "5");
    open("29-managers", 1'799'554'800, from);
    check_tasks(5);
    CAF_CHECK(succeeds({"retry", "2.1.1"}));
    check_reuse();
    check_approval_and_backlog();
    CAF_CHECK(succeeds({"watch", "2.1.1", "2.1.3"}));
    CAF_CHECK(output_of("2.1.1", "sum") == "3\n");
    CAF_CHECK(coppice({"logs", "2.1.2"}).out == "out\nerr\n");
    CAF_CHECK(output_of("2.1.2", "undeclared") == "kept\n");
    CAF_CHECK(output_of("2.1.3", "o") == "5\n");
    CAF_CHECK(succeeds({"watch", "2.1.4"}) != is_restored);
    CAF_CHECK(is_restored || output_of("2.1.4", "o") == "last\n");
    auto applied
      = coppice({"apply", sample / "pipe.toml", sample / "ops.toml"});
    for (const std::string name : {"bio/pipe", "ops/release", "ops/upload"})
      CAF_CHECK(applied.out.contains(name + " is unchanged"));
    check_equal_tables();
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(stored_managers_tests, fixture)

CAF_TEST(three data folders of format 28 open whole) {
  check_format_28(source::folder);
}

CAF_TEST(a backup of three managers of format 28 opens whole) {
  check_format_28(source::backup);
}

CAF_TEST(by default data folders of format 28 get the oldest served format) {
  load("28", 1'799'159'260, source::folder);
  cluster.start();
  check_served_format(oldest_served_format);
  CAF_CHECK(succeeds({"watch", "1.1.5", "2.1.5", "3.1.2", "3.1.3"}));
}

CAF_TEST(three data folders of format 29 open whole) {
  check_format_29(source::folder);
}

CAF_TEST(a backup of three managers of format 29 opens whole) {
  check_format_29(source::backup);
}

// The manager c has 164 of the shard's more than 439 entries. The others have
// failures, checkpoints, fallbacks to older checkpoints and growth of memory,
// whose rules have changed since. The new manager d applies all entries.
CAF_TEST(managers of format 21 that were killed under load agree) {
  open("21-under-load", 1'799'217'060, source::folder);
  auto& d = cluster.add("d");
  d.set_clock(clock_offset);
  d.start();
  CAF_CHECK(succeeds({"manager", "add", "d=" + d.address()}));
  check_tasks(28);
  CAF_CHECK(succeeds({"watch", "busy-1", "busy-2", "grown-4", "late"}));
  CAF_CHECK(eventually([&] { return votes(*admin, "d"); }));
  check_equal_tables();
  // A copy of the leader's tables would prove nothing.
  for (auto& x : cluster.nodes)
    CAF_CHECK(x->log().find("fetches the leader's tables")
              == std::string::npos);
}

CAF_TEST(two managers of format 21 raise it without the third) {
  load("21-under-load", 1'799'217'060, source::folder);
  cluster.nodes[0]->start();
  cluster.nodes[1]->start();
  check_served_format(oldest_served_format);
  CAF_CHECK(succeeds({"watch", "late"}));
  cluster.nodes[2]->start();
  CAF_CHECK(succeeds({"watch", "busy-1", "busy-2", "grown-4"}));
  check_equal_tables();
  check_served_format(oldest_served_format);
}

CAF_TEST_FIXTURE_SCOPE_END()
