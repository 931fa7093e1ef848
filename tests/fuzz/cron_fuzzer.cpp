// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/calendar/cron.hpp"
#include "tests/fuzz/property.hpp"

using namespace coppice;
using namespace coppice::fuzz;

namespace {

void check_next(const cron_expression& x, int64_t after,
                const time_zone& zone) {
  auto next = x.next(after, zone);
  if (!next)
    return;
  require(*next > after, "the next time is later");
  for (auto between : {after + (*next - after) / 2, *next - 1})
    require(x.next(between, zone) == next, "no time is skipped");
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const auto berlin = time_zone::find("Europe/Berlin").value();
  auto x = cron_expression::parse(as_text(data, size));
  if (!x) {
    require(is_one_line(x.error().message), "an error is one line");
    return 0;
  }
  check_next(x.value(), 0, {});
  // Ten minutes before each daylight saving transition of 2026.
  for (auto after : {1'774'745'400, 1'792'889'400})
    check_next(x.value(), after, berlin);
  return 0;
}
