// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/definitions/definition_file.hpp"
#include "runtime/text/utf8.hpp"
#include "tests/fuzz/property.hpp"

using namespace coppice;
using namespace coppice::fuzz;

namespace {

void check_error_message(const error& x) {
  require(x.message.starts_with("f.toml:"), "an error names the file");
  require(is_one_line(x.message), "an error is one line");
  require(is_valid_utf8(x.message), "an error is UTF-8");
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  auto file = parse_definition_file(as_text(data, size), "f.toml");
  if (!file) {
    check_error_message(file.error());
    return 0;
  }
  if (auto okay = file.value().check(); !okay)
    check_error_message(okay.error());
  proto::DefinitionCommand copy;
  require(copy.ParseFromString(file.value().change.SerializeAsString()),
          "definitions survive the wire");
  return 0;
}
