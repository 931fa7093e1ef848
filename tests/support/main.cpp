// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#define CAF_TEST_NO_MAIN
#include "runtime/invariant.hpp"
#include "tests/support/skip.hpp"

#include <caf/test/unit_test_impl.hpp>

#include <iostream>
#include <streambuf>
#include <string>
#include <string_view>

namespace {

/// Passes on whole lines, except for those about passed checks: some tests make
/// millions of checks, and spent most of their time writing. CAF 0.17 names the
/// line of a failed check only at the level that reports all checks.
class failures_only : public std::streambuf {
public:
  explicit failures_only(std::streambuf* to) : to_(to) {}

protected:
  int_type overflow(int_type x) override {
    if (x == traits_type::eof())
      return traits_type::not_eof(x);
    line_ += traits_type::to_char_type(x);
    if (x == '\n')
      pass_on();
    return x;
  }

  std::streamsize xsputn(const char* text, std::streamsize size) override {
    std::string_view rest{text, static_cast<size_t>(size)};
    while (!rest.empty()) {
      auto end = rest.find('\n');
      line_ += rest.substr(0, end == rest.npos ? end : end + 1);
      rest.remove_prefix(end == rest.npos ? rest.size() : end + 1);
      if (end != rest.npos)
        pass_on();
    }
    return size;
  }

private:
  void pass_on() {
    if (!line_.starts_with("** "))
      to_->sputn(line_.data(), static_cast<std::streamsize>(line_.size()));
    line_.clear();
  }

  std::streambuf* to_;
  std::string line_;
};

} // namespace

int main(int argc, char** argv) {
  // CAF uses it until the process ends.
  static failures_only output{std::cerr.rdbuf()};
  std::cerr.rdbuf(&output);
  coppice::audits_invariants = true;
  auto passed = caf::test::main(argc, argv) == 0;
  if (coppice::invariant_violations > 0)
    std::cerr << "an invariant was violated, and no test expected that\n";
  return coppice::test::verdict(passed && coppice::invariant_violations == 0);
}
