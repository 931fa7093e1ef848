// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/share/share_report.hpp"

#include "runtime/share/product_limits.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// Shorter waits are not reported.
constexpr int64_t long_wait_ms = 60'000;

std::string describe_share_and_allocation(const fair_share_info& x) {
  auto out = "product " + x.product + " has share "
             + std::to_string(share_of(x.limits)) + ", and holds ";
  for (auto what : all_resources)
    if (what == resource::slots || x.held[what] > 0)
      out += (what == resource::slots ? "" : ", ")
             + (what == resource::ram    ? describe_amount(what, x.held[what])
                : what == resource::gpus ? render_gpus(x.held[what])
                                         : std::to_string(x.held[what]))
             + " of " + describe_amount(what, x.capacity[what]);
  return out;
}

void explain_cap(const fair_share_info& x, proto::ExplainReply& out) {
  auto for_good = exceeded_cap(x.limits, {}, x.size);
  auto what = for_good ? for_good : exceeded_cap(x.limits, x.held, x.size);
  if (x.yields_to_larger_task && !out.stuck())
    out.set_lines(0, "the remaining capacity under the caps of product "
                       + x.product + " is reserved for a larger task");
  if (!what || out.stuck())
    return;
  out.set_stuck(for_good.has_value());
  out.set_lines(
    0, "product " + x.product + " may hold at most "
         + describe_amount(*what, cap_of(x.limits, *what).value_or(0))
         + (for_good
              ? ", and this task needs " + describe_amount(*what, x.size[*what])
                  + "; 'coppice product set' changes that"
              : ": it starts when other tasks of the product have ended"));
}

} // namespace

void explain_share(const fair_share_info& x, int64_t now_ms,
                   proto::ExplainReply& out) {
  explain_cap(x, out);
  if (out.stuck())
    return;
  out.add_lines(describe_share_and_allocation(x));
  auto note = [&](const std::string& text, int64_t since_ms) {
    auto& y = *out.add_concerns();
    y.set_weight(proto::Concern::NOTICE);
    y.set_text(text);
    y.set_since_ms(since_ms);
    y.set_hint("coppice explain " + out.task().id());
    y.set_about("/v1/tasks/" + out.task().id());
  };
  if (auto dry_ms = std::min(x.waited_ms, x.unchanged_ms);
      x.held.slots == 0 && dry_ms >= long_wait_ms)
    note("product " + x.product + " has waiting tasks, but none is running",
         now_ms - dry_ms);
  if (x.is_growing)
    note("the backlog of product " + x.product
           + " grows: its tasks arrive faster than they start",
         0);
}

} // namespace coppice
