// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/gauge_text.hpp"
#include "tests/fuzz/property.hpp"

#include <cmath>

using namespace coppice;
using namespace coppice::fuzz;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  auto text = as_text(data, size);
  auto first = text.substr(0, text.find('\n'));
  auto metric = parse_metric(first);
  if (!metric)
    return 0;
  auto value = read_gauge(text.substr(first.size()), metric.value());
  require(!value || std::isfinite(value.value()), "a gauge is finite");
  auto own = read_gauge(std::string{first} + " 7", metric.value());
  require(own && own.value() == 7, "a selector finds its own series");
  return 0;
}
