// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/option_defaults.hpp"

#include "runtime/spec/kind_table.hpp"

namespace coppice {

void complete_options(proto::TaskSpec& x) {
  if (auto& y = x.exec().runs_in(); y.setup().path() + y.image() == "none")
    x.mutable_exec()->clear_runs_in();
  if (auto& limits = x.exec().limits();
      limits.memory_max_bytes() > 0 && limits.memory_growth() == 0)
    x.mutable_exec()->mutable_limits()->set_memory_growth(2);
  // Kinds that are not built in declare their own maximum.
  static const auto built_in = built_in_kinds();
  auto* kind = built_in.find(x.kind());
  if (!kind)
    return;
  auto rule = effective_retry(x, *kind);
  if (!x.retry().has_max_backoff() && rule.backoff > rule.max_backoff)
    *x.mutable_retry()->mutable_max_backoff() = x.retry().backoff();
}

} // namespace coppice
