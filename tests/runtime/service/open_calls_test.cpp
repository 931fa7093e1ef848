// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/open_calls.hpp"

#include "runtime/service/native_core.hpp"

#include <caf/test/unit_test.hpp>

#include <vector>

using namespace coppice;

namespace {

struct fixture {
  uint64_t add(size_t bytes = 1) {
    return calls
      .add(bytes, [this](service_result x) { results.push_back(std::move(x)); })
      .value_or(0);
  }

  open_calls calls;
  std::vector<service_result> results;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(open_calls_tests, fixture)

CAF_TEST(
  after a hang each request has one answer and the culprit has no effect) {
  auto hung = add();
  add();
  calls.begin(hung, 7);
  calls.close(hung, answer_for_fault("hangs"));
  CAF_CHECK(!calls.end());
  calls.answer(hung, {});
  CAF_CHECK_EQUAL(add(), 0u);
  CAF_REQUIRE_EQUAL(results.size(), 3u);
  CAF_CHECK(results[0].answer.has_value());
  CAF_CHECK(results[1].refused == service_refusal::unknown);
  CAF_CHECK(results[2].refused == service_refusal::not_here);
}

CAF_TEST(a request that returns at the last moment has an unknown outcome) {
  auto slow = add();
  calls.begin(slow, 7);
  CAF_CHECK(calls.end());
  calls.close(slow, answer_for_fault("hangs"));
  CAF_CHECK(results.at(0).refused == service_refusal::unknown);
}

CAF_TEST(an answer makes space for another request) {
  auto large = add(open_calls::max_bytes);
  CAF_CHECK_EQUAL(add(), 0u);
  CAF_CHECK(results.at(0).refused == service_refusal::not_ready);
  calls.answer(large, {});
  CAF_CHECK(add() != 0);
}

CAF_TEST_FIXTURE_SCOPE_END()
