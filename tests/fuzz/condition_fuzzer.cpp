// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/condition.hpp"
#include "tests/fuzz/property.hpp"

#include <string>

using namespace coppice;
using namespace coppice::fuzz;

namespace {

/// Evaluates *condition* with *value* in place of every placeholder.
result<bool> evaluate_with(std::string_view condition, std::string_view value,
                           mixed_order rule) {
  text_filler with{[&](auto) { return std::string{value}; }, max_filled_bytes};
  return evaluate_condition(condition, with, rule);
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  auto text = as_text(data, size);
  auto is_parsed = parse_condition(text).has_value();
  require(is_parsed || !check_condition(text),
          "what is accepted can be parsed");
  auto of_job = evaluate_with(text, "7", mixed_order::is_error);
  auto of_trigger = evaluate_with(text, "7", mixed_order::is_false);
  require(is_parsed == of_trigger.has_value(),
          "a trigger always gets an answer");
  // The results may differ in one direction: only a trigger treats an empty
  // value and a text as unordered.
  require(!of_job || of_job.value() || !of_trigger.value(),
          "what holds for a trigger holds for a job");
  auto same = evaluate_with("{{a}} == {{a}} && {{a}} <= {{a}}", text,
                            mixed_order::is_error);
  require(same && same.value(), "no value changes a condition");
  return 0;
}
