// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/output/output_end.hpp"
#include "runtime/text/utf8.hpp"
#include "tests/fuzz/property.hpp"

#include <algorithm>

using namespace coppice;
using namespace coppice::fuzz;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  auto line = error_summary_line(as_text(data, size));
  require(line.size() <= 300 && is_valid_utf8(line), "the line is short text");
  require(std::ranges::none_of(line, [](unsigned char c) { return c < ' '; }),
          "the line has no line end or escape sequence");
  return 0;
}
