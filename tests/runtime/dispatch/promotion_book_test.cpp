// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/dispatch/promotion_book.hpp"

#include "tests/runtime/dispatch/memory_queue.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

constexpr uint32_t product = 1;
constexpr uint32_t large = 1;
constexpr uint32_t small = 2;

struct fixture {
  /// Reports that the large task *sequence* is the product's first.
  void observe(uint64_t sequence) {
    book.observe(queue, {0.5, served, product}, {{0, 1, sequence}, large});
  }

  /// Serves the product while the large task *sequence* stays first.
  void overtake(uint64_t sequence) {
    observe(sequence);
    ++served;
    observe(sequence);
  }

  bool is_promoted() const {
    return book.of(product).has_value();
  }

  promotion_book book;
  test::memory_queue queue;
  uint64_t served = 7;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(promotion_book_tests, fixture)

CAF_TEST(only an overtaken task is promoted) {
  observe(1);
  observe(1);
  CAF_CHECK(!is_promoted());
  ++served;
  observe(2);
  CAF_CHECK(!is_promoted());
  overtake(2);
  auto found = book.of(product).value();
  CAF_CHECK((found.rank == share_book::rank{0, 8, product}));
  CAF_CHECK_EQUAL(found.task.at.sequence, 2u);
}

CAF_TEST(the next promotion waits until the promoted task has ended) {
  overtake(1);
  book.picked({product, 1, 9}, small, 0s);
  CAF_CHECK(is_promoted());
  book.picked({product, 1, 1}, large, 0s);
  book.reset(product);
  overtake(2);
  CAF_CHECK(!is_promoted());
  queue.leased_tasks = {1};
  book.settled({product, 1, 1});
  overtake(2);
  CAF_CHECK(!is_promoted());
  queue.leased_tasks.clear();
  observe(2);
  CAF_CHECK(is_promoted());
}

CAF_TEST(a task that started without a promotion does not delay the next) {
  observe(1);
  book.picked({product, 1, 1}, large, 0s);
  queue.leased_tasks = {1};
  book.settled({product, 1, 1});
  overtake(2);
  CAF_CHECK(is_promoted());
}

CAF_TEST(a task that returns keeps its place unless it has had time to run) {
  for (auto delay : {300ms, 5'000ms}) {
    overtake(1);
    const share_book::rank place{0, served - 1, product};
    book.picked({product, 1, 1}, large, 0s);
    book.settled({product, 1, 1});
    observe(2);
    book.arrived(product, {{0, 1, 1}, large}, delay);
    observe(1);
    CAF_CHECK(delay < 1s ? book.of(product).value().rank == place
                         : !is_promoted());
  }
}

CAF_TEST(a task with a higher priority ends the promotion) {
  overtake(1);
  book.arrived(product, {{0, 1, 2}, small}, 0s);
  book.arrived(product + 1, {{1, 1, 1}, small}, 0s);
  CAF_CHECK(is_promoted());
  book.arrived(product, {{1, 1, 3}, small}, 0s);
  observe(1);
  CAF_CHECK(!is_promoted());
}

CAF_TEST_FIXTURE_SCOPE_END()
