// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/submit_item.hpp"

#include "runtime/spec/class_labels.hpp"
#include "runtime/spec/dependencies.hpp"
#include "runtime/spec/piece_turns.hpp"
#include "runtime/spec/pool_rule.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/spec/task_resources.hpp"
#include "runtime/text/duration.hpp"

#include <google/protobuf/util/time_util.h>

#include <utility>

namespace coppice {

void describe_spec(const proto::TaskSpec& x, proto::SubmitCommand::Item& out) {
  out.set_kind(x.kind());
  out.set_priority(x.priority());
  for (auto& rule : pack_class_labels(label_rules_of(x)))
    out.add_labels(std::move(rule));
  auto size = size_of(x);
  if (size.slots > 1)
    out.set_weight(size.slots);
  out.set_ram_mib(size.ram_mib);
  out.set_gpus(size.whole_gpus());
  out.set_milli_gpus(size.gpu_part());
  out.set_nodes(x.exec().nodes());
  out.set_idempotency_key(x.idempotency_key());
  if (starts_later(x)) {
    using google::protobuf::util::TimeUtil;
    auto round_up = x.not_before().nanos() % 1'000'000 > 0 ? 1 : 0;
    out.set_not_before_ms(TimeUtil::TimestampToMilliseconds(x.not_before())
                          + round_up);
    out.set_delay_ms(to_milliseconds(x.delay()).count());
  }
  out.set_notify(x.notify());
  out.set_paused(x.paused());
  for (auto& dependency : dependencies_of(x))
    *out.add_dependencies() = std::move(dependency);
  if (x.has_keep())
    out.set_keep_ms(to_milliseconds(x.keep()).count());
  if (x.has_flow()) {
    out.set_jobs(static_cast<uint32_t>(x.flow().flow().jobs_size()));
    out.set_started_by(x.flow().started_by());
  }
  if (x.has_split()) {
    out.set_pieces(count_pieces(x.split()));
    out.set_may_fail(count_may_fail(x.split()));
    out.set_keep_going(x.split().keep_going());
    out.set_has_turns(has_piece_turns(x));
  }
  for (auto& pool : pools_of(x))
    *out.add_pools() = std::move(pool);
  if (uses_files(x))
    for (auto& tree : trees_of(x))
      out.add_trees(std::move(tree));
  if (may_grow(x))
    out.set_memory_bytes(x.exec().limits().memory_bytes());
}

} // namespace coppice
