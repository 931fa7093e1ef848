// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/check/group_check.hpp"

#include "runtime/files/file_object.hpp"
#include "storage/check/scrubber.hpp"
#include "storage/rows/file_rows.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/tables/tables_transfer.hpp"
#include "tests/storage/damage.hpp"
#include "tests/storage/machine.hpp"

#include <caf/test/unit_test.hpp>

#include <chrono>
#include <memory>
#include <string>
#include <thread>

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

namespace {

namespace fs = std::filesystem;

/// A consensus group on disk. Its log is trimmed up to entry 1, and its tables
/// have applied that entry.
struct fixture {
  fixture() {
    open();
    unwrap(log->use_wal());
    append("trimmed");
    append("from-before");
    unwrap(log->use_checksums());
    log_write trim;
    trim.trim = log_base{{1, 1}, {}};
    unwrap(log->write(trim));
    change([](table_view& view) { view.put(table::spec, "task", "pay-1000"); });
  }

  void open() {
    log = unwrap(lmdb_log_store::open(dir / log_folder_name));
    store = unwrap(open_tables(dir, quick_tables()));
  }

  void close() {
    log.reset();
    store.reset();
  }

  void append(const std::string& text) {
    auto entry = make_log_entry(1, entry_type::command, text);
    log_write x;
    x.first = log->last_index() + 1;
    x.entries = {&entry, 1};
    unwrap(log->write(x));
  }

  /// Applies *f* to the tables, and flushes them to disk.
  void change(const tables::apply_fun& f) {
    unwrap(store->apply(f, {{store->applied() + 1, 1}, {}}));
    unwrap(store->flush_now());
  }

  /// Returns the damaged parts of the group: "log", "tables", both, or "".
  std::string damaged(bool had_log = true) const {
    auto found = unwrap(check_group(dir, had_log));
    return std::string{found.log.damage ? "log" : ""}
           + (found.tables.damage() ? "tables" : "");
  }

  template <class F>
  static bool becomes_true(F holds) {
    for (auto i = 0; i < 30'000 && !holds(); ++i)
      std::this_thread::sleep_for(1ms);
    return holds();
  }

  temp_folder folder;
  fs::path dir = folder.path() / "group";
  fs::path log_file = dir / "log/data.mdb";
  fs::path wal = dir / "log/wal";
  fs::path tables_file = dir / "tables/data.mdb";
  std::shared_ptr<lmdb_log_store> log;
  std::shared_ptr<tables> store;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(group_check_tests, fixture)

CAF_TEST(a log keeps its entries when it gets checksums) {
  append("in-the-wal");
  close();
  CAF_CHECK_EQUAL(damaged(), "");
  open();
  auto xs = unwrap(log->read(2, 4, 1'000));
  CAF_CHECK_EQUAL(xs.at(0).bytes(), "from-before");
  CAF_CHECK_EQUAL(xs.at(1).bytes(), "in-the-wal");
}

CAF_TEST(a changed entry is never read) {
  rot(log_file, "from-before", "from-bEfore");
  CAF_CHECK(!log->damage());
  CAF_CHECK(!log->read(2, 3, 1'000));
  CAF_CHECK(log->damage());
  close();
  CAF_CHECK_EQUAL(damaged(), "log");
}

CAF_TEST(a zeroed wal is no empty one) {
  append("in-the-wal");
  CAF_CHECK(!log->loss());
  overwrite(wal, 0, std::string(fs::file_size(wal), '\0'));
  CAF_CHECK(log->loss());
  close();
  CAF_CHECK_EQUAL(damaged(), "log");
}

CAF_TEST(a record that was synced is no torn one) {
  append("the-last");
  auto header = read_file(wal).value().substr(0, 4'096);
  append("torn-one");
  close();
  rot(wal, "torn-one", "torn-0ne");
  CAF_CHECK_EQUAL(damaged(), "log");
  overwrite(wal, 0, header); // The power failed before the sync.
  CAF_CHECK_EQUAL(damaged(), "");
  overwrite(wal, 4'096, std::string(8'192, '\0'));
  CAF_CHECK_EQUAL(damaged(), "log");
}

CAF_TEST(after a stop the last entry has a checksum too) {
  append("the-last");
  unwrap(log->settle());
  close();
  rot(wal, "the-last", "the-lost");
  open();
  CAF_CHECK(unwrap(log->read(3, 4, 1'000)).at(0).bytes() == "the-last");
}

CAF_TEST(a missing log is damage once it is known to have existed) {
  close();
  fs::resize_file(log_file, 0);
  CAF_CHECK_EQUAL(damaged(), "log");
  fs::remove_all(dir);
  CAF_CHECK_EQUAL(damaged(), "log");
  CAF_CHECK_EQUAL(damaged(false), "");
  CAF_CHECK(!fs::exists(dir));
}

CAF_TEST(a proven loss outlasts the process) {
  close();
  unwrap(mark_log_as_lost(dir, {ec::corrupt_store, "rolled back"}));
  CAF_CHECK_EQUAL(damaged(), "log");
}

CAF_TEST(missing tables are damage if the log cannot make them again) {
  close();
  fs::remove(tables_file);
  CAF_CHECK_EQUAL(damaged(), "tables");
}

CAF_TEST(a newer format is no damage) {
  unwrap(store->environment().raise_format(tables_format + 1));
  close();
  auto found = check_group(dir, true);
  CAF_REQUIRE(!found);
  CAF_CHECK(found.error().message.find("newer version") != std::string::npos);
}

CAF_TEST(a damaged chunk leaves the tables usable until it is replaced) {
  auto chunk = make_object(object_kind::chunk, "bytes-of-a-file");
  auto put
    = [&](table_view& x) { put_object_data(x, chunk.id(), chunk.data()); };
  change(put);
  rot(tables_file, "bytes-of", "bYtes-of");
  unwrap(store->environment().check({}));
  CAF_CHECK(!store->damage());
  CAF_CHECK(store->damaged_chunks() == std::vector{chunk.id()});
  CAF_CHECK(!tables_copy::make(*store, dir));
  change(put);
  CAF_CHECK(store->damaged_chunks().empty());
  CAF_CHECK(tables_copy::make(*store, dir));
}

CAF_TEST(the scrubber finds what nobody reads) {
  scrubber aut{1ms};
  aut.watch("group", log, store);
  aut.check_all(7);
  CAF_CHECK(becomes_true([&] { return aut.checked() == 7; }));
  rot(tables_file, "pay-1000", "pay-9000");
  CAF_CHECK(becomes_true([&] { return store->damage().has_value(); }));
  rot(log_file, "from-before", "from-bEfore");
  aut.check_all(8);
  CAF_CHECK(becomes_true([&] { return log->damage().has_value(); }));
  CAF_CHECK_EQUAL(aut.checked(), 7u);
}

CAF_TEST_FIXTURE_SCOPE_END()
