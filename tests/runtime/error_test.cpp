// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/error.hpp"

#include <caf/test/unit_test.hpp>

#include <memory>
#include <string>
#include <utility>

using namespace coppice;

namespace {

result<int> half_of(int x) {
  if (x % 2 != 0)
    return error{ec::conflict, std::to_string(x), error_cause::beyond_limits};
  return x / 2;
}

result<int> quarter_of(int x) {
  return COPPICE_TRY(half_of(COPPICE_TRY(half_of(x))));
}

} // namespace

CAF_TEST(a try yields the value or returns the first error with its cause) {
  CAF_CHECK(quarter_of(8).value() == 2);
  CAF_CHECK(quarter_of(6).error().message == "3");
  CAF_CHECK(quarter_of(7).error().message == "7");
  CAF_CHECK(quarter_of(7).error().cause == error_cause::beyond_limits);
}

CAF_TEST(a try evaluates a result without a value once) {
  auto calls = 0;
  auto count_to_two = [&]() -> result<> {
    if (++calls == 2)
      return error{ec::overloaded, "enough"};
    return ok();
  };
  auto run = [&]() -> result<> {
    for (auto i = 0; i < 5; ++i)
      COPPICE_TRY(count_to_two());
    return ok();
  };
  CAF_CHECK(!run());
  CAF_CHECK(calls == 2);
}

CAF_TEST(a try moves a temporary result and leaves a named one intact) {
  result<std::string> named = std::string(100, 'x');
  auto run = [&]() -> result<size_t> {
    auto text = COPPICE_TRY(named);
    auto extra = COPPICE_TRY(
      result<std::unique_ptr<size_t>>{std::make_unique<size_t>(1)});
    return text.size() + *extra;
  };
  CAF_CHECK(run().value() == 101);
  CAF_CHECK(named.value().size() == 100);
}

CAF_TEST(a try that fails destroys the temporaries around it) {
  auto shared = std::make_shared<int>(1);
  auto run = [&]() -> result<int> {
    return std::pair{std::shared_ptr{shared}, COPPICE_TRY(half_of(1))}.second;
  };
  CAF_CHECK(!run());
  CAF_CHECK(shared.use_count() == 1);
}
