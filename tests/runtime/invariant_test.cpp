// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/invariant.hpp"

#include "runtime/error.hpp"
#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <cstdlib>
#include <fstream>
#include <stdexcept>
#include <string>

using namespace coppice;

namespace {

/// Returns the message of the assertion that *fun* violates; empty if none.
std::string violation_by(auto fun) {
  std::string text;
  try {
    fun();
  } catch (const std::logic_error& x) {
    text = x.what();
  }
  auto counted = invariant_violations.exchange(0);
  CAF_CHECK_EQUAL(counted, text.empty() ? 0 : 1);
  return text;
}

} // namespace

CAF_TEST(a failed check throws and says what and where) {
  auto two = 2;
  CAF_CHECK_EQUAL(violation_by([&] { COPPICE_ASSERT(two == 2); }), "");
  auto text = violation_by([&] { COPPICE_ASSERT(two == 3); });
  CAF_CHECK(text.starts_with("a bug in Coppice: the check 'two == 3' failed"));
  CAF_CHECK(text.find("invariant_test.cpp:") != text.npos);
}

CAF_TEST(the released program asserts but does not even evaluate an audit) {
  auto calls = 0;
  auto holds = [&] { return ++calls < 0; };
  CAF_CHECK_NOT_EQUAL(violation_by([&] { COPPICE_AUDIT(holds()); }), "");
  audits_invariants = false;
  auto audited = violation_by([&] { COPPICE_AUDIT(holds()); });
  auto asserted = violation_by([&] { COPPICE_ASSERT(holds()); });
  audits_invariants = true;
  CAF_CHECK_EQUAL(audited, "");
  CAF_CHECK_NOT_EQUAL(asserted, "");
  CAF_CHECK_EQUAL(calls, 2);
}

CAF_TEST(to take from a result what it lacks is a failed check) {
  result<int> good = 1;
  result<int> bad = error{ec::invalid_argument, "no"};
  CAF_CHECK_EQUAL(violation_by([&] { return good.value(); }), "");
  CAF_CHECK_NOT_EQUAL(violation_by([&] { return good.error(); }), "");
  CAF_CHECK_NOT_EQUAL(violation_by([&] { return bad.value(); }), "");
}

CAF_TEST(a failed check is recorded for the trial that started the process) {
  test::temp_folder folder;
  auto file = folder.path() / "violations";
  ::setenv("COPPICE_VIOLATIONS", file.c_str(), 1);
  auto text = violation_by([&] { COPPICE_ASSERT(file.empty()); });
  ::unsetenv("COPPICE_VIOLATIONS");
  std::string line;
  std::getline(std::ifstream{file} >> std::ws, line);
  CAF_CHECK_NOT_EQUAL(line, "");
  CAF_CHECK_EQUAL(line, text);
}
