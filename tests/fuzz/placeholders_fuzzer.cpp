// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/fill/placeholders.hpp"
#include "runtime/fill/text_filler.hpp"
#include "runtime/flow/flow_values.hpp"
#include "runtime/flow/run_dates.hpp"
#include "runtime/spec/item_list.hpp"
#include "runtime/text/utf8.hpp"
#include "tests/fuzz/property.hpp"

#include <string>

using namespace coppice;
using namespace coppice::fuzz;

namespace {

void check_parts(std::string_view text) {
  proto::FlowRun run;
  run.mutable_scheduled()->set_seconds(1'800'000'000);
  std::string whole;
  for (auto& part : cut_at_placeholders(text)) {
    require(!part.source.empty(), "no part is empty");
    whole += part.source;
    if (auto form = part.is_name ? parse_date_form(part.text) : std::nullopt) {
      auto value = date_value(run, *form);
      require(value && is_one_line(value.value()), "a date is one line");
    }
  }
  require(whole == text, "the parts make up the text");
  auto okay = check_new_text("key", text);
  require(okay || is_one_line(okay.error().message), "an error is one line");
}

/// The placeholders of a distributed job in a flow are expanded in two passes.
void check_both_passes(std::string_view text) {
  proto::TaskSpec spec;
  spec.set_text("{{value}}{{item}}");
  text_filler with{[&](auto) { return std::string{text}; }, max_filled_bytes};
  require(with.fill_payload(spec, text_filler::pass::job)
            && with.fill_payload(spec, text_filler::pass::piece)
            && spec.text() == std::string{text}.append(text),
          "a value is not expanded again");
}

void check_items(std::string_view text) {
  auto split = parse_split(text);
  if (!split)
    return require(is_one_line(split.error().message), "an error is one line");
  for (auto& item : split.value().items())
    require(is_valid_utf8(item) || !is_valid_utf8(text), "an item is text");
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  auto text = as_text(data, size);
  check_parts(text);
  check_both_passes(text);
  check_items(text);
  return 0;
}
