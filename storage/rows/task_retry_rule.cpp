// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/task_retry_rule.hpp"

#include "runtime/spec/kind_table.hpp"
#include "runtime/spec/task_resources.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <cstdint>

namespace coppice {

namespace {

/// Returns how many attempts it takes for the memory to grow to `ram_max`.
uint32_t count_ram_sizes(const proto::TaskResources& x) {
  uint32_t n = 1;
  for (auto at = x.ram_bytes(); next_ram(x, at) > at; at = next_ram(x, at))
    ++n;
  return n;
}

} // namespace

retry_rule retry_rule_of(const table_view& view, const task_id& id,
                         const proto::TaskRow& row,
                         const proto::TaskSpec& rules) {
  auto out = effective_retry(
    rules, get_kind(view, rules.kind()).value_or(proto::KindInfo{}));
  if (rules.retry().attempts() > 0 || row.ram_bytes() == 0
      || get_format(view) < safe_defaults_format)
    return out;
  if (auto spec = spec_reader{}.read(view, id))
    out.attempts
      = std::max(out.attempts, count_ram_sizes(spec->exec().resources()));
  return out;
}

} // namespace coppice
