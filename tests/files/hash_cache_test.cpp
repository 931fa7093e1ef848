// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/hash_cache.hpp"

#include "runtime/os/wall_clock.hpp"
#include "tests/files/memory_cluster.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace coppice::test;

namespace fs = std::filesystem;

namespace {

struct hash_fixture {
  hash_fixture() {
    write_text(in / "a", "one");
    write_text(in / "b", "three");
  }

  /// Stores the folder `in` as a new process would, *later_ms* from now.
  /// @returns The size of the files that it has read.
  uint64_t bytes_read(int64_t later_ms = 100'000) {
    uint64_t out = 0;
    auto how = cluster->access();
    how.on_progress = [&](uint64_t, uint64_t all) { out = all; };
    hash_cache hashes{{cache, wall_clock_ms() + later_ms,
                       [this](auto&) { return is_reliable; }}};
    auto files = unwrap(scan_files({{in, ""}}, {.with_ctime = true})).files;
    auto tree = unwrap(store_files(how, files, &hashes)).tree.id();
    uint64_t unspared = 0;
    for (auto& x : files)
      unspared += hashes.has_spared(x) ? 0 : x.entry.size();
    CAF_CHECK_EQUAL(unspared, out);
    auto uncached = unwrap(memory_cluster{}.store(in)).tree.id();
    CAF_CHECK_EQUAL(tree, uncached);
    return out;
  }

  /// Returns a time at which the files are as new as they can be.
  int64_t back_to_last_change() const {
    return changed_ns(in / "a") / 1'000'000 - wall_clock_ms();
  }

  static int64_t changed_ns(const fs::path& file) {
    struct stat info{};
    ::stat(file.c_str(), &info);
    return stamp_of(info, true).changed_ns;
  }

  temp_folder folder;
  fs::path in = folder.path() / "in";
  fs::path cache = folder.path() / "cache/hashes";
  std::optional<memory_cluster> cluster{std::in_place};
  bool is_reliable = true;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(hash_cache_tests, hash_fixture)

CAF_TEST(only a changed file is read again despite its old size and mtime) {
  CAF_CHECK_EQUAL(bytes_read(), 8u);
  CAF_CHECK_EQUAL(bytes_read(), 0u);
  auto written = fs::last_write_time(in / "a");
  for (auto old = changed_ns(in / "a"); changed_ns(in / "a") == old;) {
    write_text(in / "a", "two");
    fs::last_write_time(in / "a", written);
  }
  CAF_CHECK_EQUAL(bytes_read(), 3u);
  CAF_CHECK_EQUAL(bytes_read(), 0u);
}

CAF_TEST(a file that may change without a new ctime is not remembered) {
  fs::remove(in / "b");
  CAF_CHECK_EQUAL(bytes_read(back_to_last_change()), 3u);
  {
    const std::ofstream writer{in / "a", std::ios::app};
    CAF_CHECK_EQUAL(bytes_read(back_to_last_change() + 3'000), 3u);
  }
  is_reliable = false;
  CAF_CHECK_EQUAL(bytes_read(), 3u);
  CAF_CHECK(!fs::exists(cache));
}

CAF_TEST(a file is read if the cluster does not have its chunks) {
  bytes_read();
  cluster.emplace();
  write_text(folder.path() / "other/c", "one");
  unwrap(cluster->store(folder.path() / "other"));
  CAF_CHECK_EQUAL(bytes_read(), 5u);
}

CAF_TEST(a damaged or unusable cache only costs time) {
  bytes_read();
  for (auto& x : fs::directory_iterator{cache})
    std::ofstream{x.path(), std::ios::app} << 'x';
  CAF_CHECK_EQUAL(bytes_read(), 8u);
  CAF_CHECK_EQUAL(bytes_read(), 0u);
  cache = in / "a/hashes";
  CAF_CHECK_EQUAL(bytes_read(), 8u);
}

CAF_TEST_FIXTURE_SCOPE_END()
