// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/disk/log_bounds.hpp"

#include <caf/test/unit_test.hpp>

#include <chrono>
#include <cstdint>
#include <vector>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

constexpr int64_t now = 1'000'000;

kept_log make(uint64_t sequence, uint64_t bytes, int64_t age) {
  return {{{1, 1, sequence}, 1}, bytes, now - age};
}

/// Returns the sequence numbers of the output that must go.
std::vector<uint64_t> gone(std::vector<kept_log> xs, log_bounds bounds) {
  std::vector<uint64_t> result;
  for (auto& x : beyond_bounds(std::move(xs), bounds, now))
    result.push_back(x.key.task.sequence);
  return result;
}

using numbers = std::vector<uint64_t>;

} // namespace

CAF_TEST(what is too old goes) {
  log_bounds bounds{100ms, 1'000};
  CAF_CHECK(gone({}, bounds).empty());
  CAF_CHECK(gone({make(3, 1, 102), make(1, 1, 100), make(2, 1, 101)}, bounds)
            == (numbers{3, 2}));
}

CAF_TEST(what is too much goes and the oldest first) {
  log_bounds bounds{1h, 10};
  CAF_CHECK(gone({make(1, 5, 1), make(2, 5, 2)}, bounds).empty());
  CAF_CHECK(gone({make(1, 5, 1), make(2, 5, 2), make(3, 1, 3)}, bounds)
            == (numbers{3}));
  // A small one goes before a large one if it is older.
  CAF_CHECK(gone({make(1, 5, 1), make(2, 50, 2), make(3, 1, 3)}, bounds)
            == (numbers{3, 2}));
}

CAF_TEST(the latest stays whatever its size) {
  log_bounds bounds{1h, 10};
  CAF_CHECK(gone({make(1, 50, 1), make(2, 5, 2)}, bounds) == (numbers{2}));
  CAF_CHECK(gone({make(1, 50, 1)}, log_bounds{0ms, 10}) == (numbers{1}));
}

CAF_TEST(a clock that went back makes nothing old) {
  CAF_CHECK(gone({make(1, 5, -500)}, log_bounds{100ms, 10}).empty());
}

CAF_TEST(the oldest logs of the largest user go) {
  std::vector all{make(1, 10, 5), make(2, 40, 4), make(3, 40, 3),
                  make(4, 10, 2), make(5, 40, 1)};
  for (auto& x : all)
    x.user = x.bytes == 10 ? "ann" : "bo";
  CAF_CHECK(gone(all, {100ms, 100}) == (numbers{2}));
  CAF_CHECK(gone(all, {100ms, 20}) == (numbers{2, 3}));
  CAF_CHECK(gone(all, {100ms, 10}) == (numbers{1, 2, 3}));
}

CAF_TEST(an unsent log goes only if removing the others is not enough) {
  std::vector all{make(1, 10, 500), make(2, 10, 4), make(3, 10, 3),
                  make(4, 10, 2)};
  all[0].is_unsent = all[1].is_unsent = true;
  CAF_CHECK(gone(all, {100ms, 40}).empty());
  CAF_CHECK(gone(all, {100ms, 30}) == (numbers{3}));
  CAF_CHECK(gone(all, {100ms, 10}) == (numbers{1, 3}));
}
