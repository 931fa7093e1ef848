// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/fill/shell_script.hpp"
#include "runtime/text/utf8.hpp"
#include "tests/fuzz/property.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

using namespace coppice;
using namespace coppice::fuzz;

/// The first line is a value, and the rest a script with `@` for that value.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  auto text = as_text(data, size);
  auto value = text.substr(0, std::min<size_t>(text.find('\n'), 100));
  shell_script script;
  size_t count = 0;
  for (auto c : text.substr(value.size())) {
    count += c == '@' ? 1 : 0;
    if (c == '@')
      script.add_value({"{{x}}", value});
    else
      script.add_code({&c, 1});
  }
  auto quoted = script.quote_values();
  if (!quoted) {
    require(is_one_line(quoted.error().message), "an error is one line");
    return 0;
  }
  require(quoted.value().size() == count, "each value has a text");
  for (auto& x : quoted.value())
    require(x.size() <= 8 * value.size() + 2, "quotes add a limited size");
  return 0;
}
