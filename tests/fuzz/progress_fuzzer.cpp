// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/line_cutter.hpp"
#include "runtime/progress/progress_digest.hpp"
#include "runtime/text/utf8.hpp"
#include "tests/fuzz/property.hpp"

#include <google/protobuf/util/message_differencer.h>

using namespace coppice;
using namespace coppice::fuzz;

namespace {

using google::protobuf::util::MessageDifferencer;
using lines = std::vector<line_cutter::line>;

void check_line(progress_digest& digest, const line_cutter::line& x) {
  auto before = digest.progress().SerializeAsString();
  auto wakes = digest.add(x, 0);
  auto progress = digest.take_progress();
  auto complaint = digest.take_complaint();
  auto checkpoints = digest.take_checkpoints();
  require(wakes == (progress || complaint || !checkpoints.empty()),
          "the owner is woken for news, and only then");
  require(!complaint || is_one_line(*complaint), "an error is one line");
  proto::Progress old;
  require(old.ParseFromString(before), "progress survives the wire");
  auto now = digest.progress();
  require(now.percent() >= 0 && now.percent() <= 100, "0 to 100 percent");
  require(progress || MessageDifferencer::Equals(old, now),
          "each change is reported");
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  auto text = as_text(data, size);
  auto whole = cut_in_pieces<line_cutter, lines>(text, size);
  require(whole == cut_in_pieces<line_cutter, lines>(text, size % 7 + 1),
          "lines do not depend on how the text arrives");
  progress_digest digest;
  for (auto& x : whole)
    check_line(digest, x);
  auto& last = digest.last_result().text;
  require(last.size() <= max_result && is_valid_utf8(last),
          "a result is short UTF-8");
  return 0;
}
