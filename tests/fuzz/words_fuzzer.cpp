// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/command_words.hpp"
#include "tests/fuzz/property.hpp"

using namespace coppice;
using namespace coppice::fuzz;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  auto text = as_text(data, size);
  auto words = parse_words(text);
  // A carriage return before a line feed is part of the line end.
  if (!words || text.find('\r') != text.npos)
    return 0;
  auto again = parse_command_line(join_words(words.value()));
  require(again && again.value().words == words.value(),
          "joined words come apart again");
  require(again.value().shell_operator.empty(),
          "joined words have no operator");
  return 0;
}
