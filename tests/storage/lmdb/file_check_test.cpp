// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/lmdb/file_check.hpp"

#include "storage/lmdb/lmdb_env.hpp"
#include "tests/storage/damage.hpp"
#include "tests/support/seeds.hpp"
#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <atomic>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <thread>

using namespace coppice;

namespace {

using rows = std::map<std::string, std::string>;

/// The first format version that has checksums.
constexpr uint32_t with_checksums = 2;

struct fixture {
  void open(uint32_t first_format = with_checksums) {
    env.reset();
    lmdb_options options;
    options.map_size_bytes = size_t{1} << 20;
    options.flags = MDB_NOSYNC;
    options.format = options.checksums_from = with_checksums;
    options.new_format = first_format;
    options.compact_from_bytes = size_t{1} << 20;
    env.emplace(std::move(lmdb_env::open(dir, options).value()));
    table = env->open_table("rows").value();
  }

  /// Writes rows to the database and to `model`. An empty value erases its row.
  void write(const rows& xs) {
    auto done = env->write([&](lmdb_txn& txn) -> result<> {
      for (auto& [key, value] : xs)
        if (value.empty())
          std::ignore = txn.erase(table, key);
        else if (auto put = txn.put(table, key, value); !put)
          return put;
      return ok();
    });
    if (!done)
      throw std::runtime_error{done.error().message};
    for (auto& [key, value] : xs)
      if (value.empty())
        model.erase(key);
      else
        model[key] = value;
  }

  /// Changes rows of all sizes, some of them larger than a page.
  void churn(std::mt19937& rng, int count) {
    rows xs;
    for (auto i = 0; i < count; ++i) {
      auto size = rng() % 3 == 0 ? 0 : rng() % 40 == 0 ? 9'000 : 60;
      xs["key-" + std::to_string(rng() % 2'000)] = std::string(
        size == 0 ? 0 : 1 + rng() % size, static_cast<char>('a' + i % 26));
    }
    write(xs);
  }

  void fill(int count, size_t size) {
    rows xs;
    for (auto i = 0; i < count; ++i)
      xs["key-" + std::to_string(10'000 + i)]
        = "value-" + std::to_string(10'000 + i) + std::string(size, '.');
    write(xs);
  }

  result<rows> read_all() const {
    rows out;
    auto done = env->read([&](const lmdb_txn& txn) -> result<> {
      auto cursor = std::move(txn.cursor(table).value());
      auto x = cursor.first();
      for (; x && x.value(); x = cursor.next())
        out.emplace(*x.value());
      return x ? result<>{ok()} : x.error();
    });
    return done ? result<rows>{std::move(out)} : done.error();
  }

  std::string get(const std::string& key) const {
    std::string out;
    auto done = env->read([&](const lmdb_txn& txn) -> result<> {
      auto x = txn.get(table, key);
      out = x ? x.value().value_or("nothing") : "";
      return x ? result<>{ok()} : x.error();
    });
    return done ? out : to_string(done.error().code);
  }

  /// Checks the folder for damage, and returns the findings.
  file_findings check(const check_step& step = {}) const {
    return check_folder(dir, with_checksums, step).value();
  }

  /// Returns the message about the damage that a check finds, or "".
  std::string damage() const {
    auto why = check().damage();
    return why ? why->message : "";
  }

  test::temp_folder folder;
  std::filesystem::path dir = folder.path() / "env";
  std::filesystem::path file = dir / lmdb_file_name;
  std::optional<lmdb_env> env;
  MDB_dbi table = 0;
  /// The rows that the database is expected to have.
  rows model;
};

file_findings check_bytes(const std::string& bytes) {
  auto read = [&](uint64_t at, size_t size) -> result<std::string> {
    return bytes.substr(std::min(at, bytes.size()), size);
  };
  return check_file({"file", bytes.size(), read, with_checksums});
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(file_check_tests, fixture)

CAF_TEST(whatever LMDB writes is whole) {
  open();
  for (auto seed : test::seeds(3)) {
    std::mt19937 rng{seed};
    for (auto round = 0; round < 25; ++round) {
      churn(rng, 1 + static_cast<int>(rng() % 300));
      if (rng() % 10 == 0)
        CAF_REQUIRE(env->compact().value());
      CAF_REQUIRE_EQUAL(damage(), "");
    }
  }
  CAF_CHECK(read_all().value() == model);
  CAF_CHECK_EQUAL(check().rows, model.size() + 2);
}

CAF_TEST(a flipped bit is found or changes nothing) {
  open();
  std::mt19937 rng{test::first_seed()};
  for (auto i = 0; i < 3; ++i)
    churn(rng, 150);
  env.reset();
  auto original = read_file(file).value();
  auto found = 0;
  for (auto i = 0; i < 400; ++i) {
    // Half of the bit flips hit a page header.
    auto at = rng() % original.size();
    at = i % 2 == 0 ? at : at / 4'096 * 4'096 + rng() % 24;
    auto bytes = original;
    bytes[at] = static_cast<char>(bytes[at] ^ 1 << rng() % 8);
    if (check_bytes(bytes).damage()) {
      ++found;
    } else if (at % 4'096 / 8 != 18 || at >= 8'192) {
      // The condition skips the transaction ids in the two meta pages.
      env.reset();
      std::ofstream{file, std::ios::binary} << bytes;
      open();
      CAF_REQUIRE(read_all().value() == model);
    }
  }
  CAF_CHECK_GREATER(found, 50);
}

CAF_TEST(a zeroed page or a short file is found) {
  open();
  fill(300, 50);
  CAF_REQUIRE(env->compact().value()); // No page is free.
  auto original = read_file(file).value();
  for (size_t at = 0; at < original.size(); at += 4'096) {
    CAF_CHECK(check_bytes(original.substr(0, at)).broken);
    CAF_CHECK(check_bytes(std::string{original}.replace(at, 4'096, 4'096, '\0'))
                .broken);
  }
}

CAF_TEST(a damaged value fails only its own reads) {
  open();
  fill(300, 50);
  test::rot(file, "value-10150", "value-90150");
  CAF_CHECK_EQUAL(get("key-10150"), "corrupt_store");
  CAF_CHECK_EQUAL(get("key-10149"), model["key-10149"]);
  CAF_CHECK_EQUAL(get("key-10150-absent"), "nothing");
  CAF_CHECK(!read_all());
  CAF_CHECK_EQUAL(env->damage().rows().size(), 1u);
  CAF_CHECK(!check().broken);
  CAF_CHECK(check().bad_rows.at(0).key == "key-10150");
  CAF_CHECK(env->copy_to(-1).error().code == ec::corrupt_store);
}

CAF_TEST(a row whose key is damaged never looks absent) {
  for (auto* changed : {"key-00150", "key-10151", "key-90150"}) {
    env.reset();
    std::filesystem::remove_all(dir);
    open();
    fill(300, 50);
    test::rot(file, "key-10150", changed);
    for (auto& [key, value] : model)
      if (auto got = get(key); got != "corrupt_store")
        CAF_REQUIRE_EQUAL(got, value);
    CAF_CHECK(env->damage().broken());
    CAF_CHECK(check().broken);
  }
}

CAF_TEST(the steps of a pass see each row once) {
  open();
  fill(2'000, 50);
  test::rot(file, "value-11999", "value-91999");
  check_step step{{}, 20'000};
  uint64_t seen = 0;
  size_t bad = 0;
  auto steps = 0;
  do {
    auto found = check(step);
    seen += found.rows - found.meta.size();
    bad += found.bad_rows.size();
    step.from = found.rest;
    ++steps;
  } while (!step.from.empty());
  CAF_CHECK_EQUAL(seen, 2'000u);
  CAF_CHECK_EQUAL(bad, 1u);
  CAF_CHECK_GREATER(steps, 5);
}

CAF_TEST(rows get checksums in steps between writes and restarts) {
  open(1);
  fill(900, 4'000);
  CAF_CHECK(!env->add_checksums().value());
  CAF_REQUIRE(env->raise_format(with_checksums));
  std::mt19937 rng{test::first_seed()};
  auto steps = 0;
  do {
    CAF_CHECK(!check().has_checksums);
    churn(rng, 100);
    open();
    CAF_REQUIRE_EQUAL(damage(), "");
    CAF_REQUIRE(read_all().value() == model);
    ++steps;
  } while (env->add_checksums().value());
  CAF_CHECK_GREATER(steps, 1);
  CAF_CHECK(check().has_checksums);
  CAF_CHECK(read_all().value() == model);
}

CAF_TEST(a changed format is damage and no other version) {
  open();
  env.reset();
  test::rot(file, std::string{"format\0\0\0\2", 10}, {"format\0\0\0\3", 10});
  CAF_CHECK(check().broken);
}

CAF_TEST(a file that is mostly free shrinks) {
  open();
  fill(600, 4'000);
  CAF_CHECK(!env->is_sparse());
  rows erased;
  for (auto& [key, value] : model)
    if (!key.ends_with('0'))
      erased[key];
  write(erased);
  auto before = std::filesystem::file_size(file);
  CAF_CHECK(env->is_sparse());
  CAF_CHECK(env->compact().value());
  CAF_CHECK_LESS(std::filesystem::file_size(file), before / 4);
  write({{"later", "row"}});
  CAF_CHECK(!env->deletion());
  open();
  CAF_CHECK(read_all().value() == model);
}

CAF_TEST(checks and compactions lose no write and see no damage) {
  open();
  std::atomic<bool> is_done = false;
  std::atomic<int> failures = 0;
  std::thread upkeep{[&] {
    while (!is_done)
      if (!env->check({}) || !env->compact())
        ++failures;
  }};
  std::mt19937 rng{test::first_seed()};
  for (auto i = 0; i < 150; ++i) {
    churn(rng, 20);
    if (i % 10 == 0 && read_all().value() != model)
      ++failures;
  }
  is_done = true;
  upkeep.join();
  CAF_CHECK_EQUAL(failures.load(), 0);
  open();
  CAF_CHECK(read_all().value() == model);
}

CAF_TEST_FIXTURE_SCOPE_END()
