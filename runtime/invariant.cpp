// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/invariant.hpp"

#include <cstdlib>
#include <fstream>
#include <stdexcept>
#include <string>
#include <string_view>

namespace coppice {

bool audits_invariants = [] {
  auto* wanted = std::getenv("COPPICE_AUDIT");
  return wanted && std::string_view{wanted} == "1";
}();

std::atomic<int> invariant_violations = 0;

void invariant_failed(const char* condition, const char* file, int line) {
  ++invariant_violations;
  auto text = std::string{"a bug in Coppice: the check '"} + condition
              + "' failed at " + file + ':' + std::to_string(line);
  if (auto* record = std::getenv("COPPICE_VIOLATIONS"))
    std::ofstream{record, std::ios::app} << text + '\n';
  throw std::logic_error{text};
}

} // namespace coppice
