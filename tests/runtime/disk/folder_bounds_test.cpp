// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/disk/folder_bounds.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

struct fixture {
  void add(uint64_t task, uint32_t attempt, uint64_t bytes,
           bool has_outputs = false) {
    all.push_back({{{1, 1, task}, attempt}, bytes, ++now_ms, has_outputs});
  }

  /// Returns the attempt folders that must be deleted, each as "TASK.ATTEMPT ".
  std::string removed() const {
    std::string out;
    for (auto& x : folders_to_remove(all, bounds, disk, now_ms))
      out += std::to_string(x.task.sequence) + '.' + std::to_string(x.attempt)
             + ' ';
    return out;
  }

  std::vector<kept_folder> all;
  folder_bounds bounds{1h, 100, 50, 4};
  disk_capacity disk{10'000, 5'000};
  int64_t now_ms = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(folder_bounds_tests, fixture)

CAF_TEST(earlier folders of a task go first) {
  bounds.max_count = 10;
  add(2, 1, 10);
  add(1, 1, 10, true);
  add(1, 2, 10, true);
  add(1, 3, 10);
  add(1, 4, 10);
  CAF_CHECK(removed().empty());
  bounds.max_bytes = 10;
  CAF_CHECK(removed() == "1.1 1.3 2.1 ");
}

CAF_TEST(the size spares the latest folder and those with outputs) {
  add(1, 1, 900, true);
  add(2, 1, 60);
  add(3, 1, 40);
  CAF_CHECK(removed().empty());
  add(4, 1, 500);
  CAF_CHECK(removed() == "2.1 3.1 ");
  bounds.max_bytes = 0;
  CAF_CHECK(removed() == "2.1 3.1 4.1 ");
}

CAF_TEST(folders of successes go first but are kept as long) {
  bounds.keep = 100h;
  add(1, 1, 60);
  add(2, 1, 30);
  all.back().has_succeeded = true;
  CAF_CHECK(removed().empty());
  add(3, 1, 30);
  CAF_CHECK(removed() == "2.1 ");
  all.pop_back();
  now_ms += std::chrono::milliseconds{25h}.count();
  CAF_CHECK(removed().empty());
}

CAF_TEST(on a full disk those with outputs go last) {
  add(1, 1, 30, true);
  add(2, 1, 30, true);
  add(3, 1, 10);
  add(4, 1, 10);
  disk.free_bytes = 995;
  CAF_CHECK(removed() == "3.1 ");
  disk.free_bytes = 30;
  CAF_CHECK(removed() == "3.1 4.1 ");
  disk.free_bytes = 29;
  CAF_CHECK(removed() == "3.1 4.1 1.1 ");
}

CAF_TEST(age and number limit all folders) {
  add(1, 1, 1, true);
  for (uint64_t task = 2; task < 7; ++task)
    add(task, 1, 1);
  CAF_CHECK(removed() == "2.1 3.1 ");
  now_ms = 3'600'002;
  CAF_CHECK(removed() == "1.1 2.1 ");
}

CAF_TEST(the largest user pays for the budget and for the count) {
  for (uint64_t task = 1; task <= 4; ++task) {
    add(task, 1, task == 1 ? 5 : 60);
    all.back().user = task == 1 ? "ann" : "bo";
  }
  CAF_CHECK(removed() == "2.1 3.1 ");
  bounds.max_bytes = 10; // The latest folder does not count.
  CAF_CHECK(removed() == "2.1 3.1 ");
  bounds = {1h, 1'000, 50, 3};
  CAF_CHECK(removed() == "2.1 ");
}

CAF_TEST(nobody loses a folder for the running attempt of a larger user) {
  add(1, 1, 20);
  all.back().user = "ann";
  add(2, 1, 10);
  all.back().user = "bo";
  disk = {10'000, 40, {{"bo", 9'000}}};
  CAF_CHECK(removed() == "2.1 ");
  bounds.wanted_bytes = 20;
  CAF_CHECK(removed() == "2.1 1.1 ");
  bounds.wanted_bytes = 0;
  disk.running.clear();
  CAF_CHECK(removed() == "1.1 2.1 ");
  disk.is_recovering = true;
  CAF_CHECK(removed().empty());
}

CAF_TEST_FIXTURE_SCOPE_END()
