// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/spec_check.hpp"
#include "runtime/spec/spec_pattern.hpp"
#include "runtime/text/message_text.hpp"
#include "tests/fuzz/property.hpp"

#include <google/protobuf/stubs/logging.h>

using namespace coppice;
using namespace coppice::fuzz;

namespace {

bool is_valid(const proto::TaskSpec& x) {
  return check_spec(x, 0, 1, built_in_kinds()).has_value();
}

std::string options_of(proto::TaskSpec x) {
  x.clear_idempotency_key();
  x.clear_text();
  x.clear_data();
  return canonical_bytes(x);
}

} // namespace

/// The input is two encoded specs with a bar between them.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  google::protobuf::SetLogHandler(nullptr);
  auto text = as_text(data, size);
  const std::string first{text.substr(0, text.find('|'))};
  const std::string second{text.substr(text.find('|') + 1)};
  proto::TaskSpec model;
  if (!model.ParseFromString(first))
    return 0;
  auto key = spec_pattern{model, first}.match(second);
  if (!key)
    return 0;
  proto::TaskSpec other;
  require(other.ParseFromString(second), "a match can be parsed");
  require(other.idempotency_key() == *key, "the key is the parsed one");
  require(options_of(other) == options_of(model), "the options are equal");
  require(!is_valid(model) || is_valid(other),
          "a match is as valid as its model");
  return 0;
}
