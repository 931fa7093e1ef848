// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/needs.hpp"

#include "runtime/spec/class_labels.hpp"
#include "runtime/spec/environment.hpp"
#include "runtime/spec/label_rules.hpp"
#include "runtime/spec/private_queue.hpp"
#include "runtime/spec/secret_names.hpp"
#include "runtime/task/resources.hpp"

#include <algorithm>

namespace coppice {

void need_table::add(const proto::ClassRow& x, uint64_t tasks) {
  if (has_queue_label(x.labels()))
    return; // More workers would not help.
  proto::Need out;
  // Other labels with '@' are left out: any new worker has those features.
  for (auto& rule : unpack_class_labels({x.labels().begin(), x.labels().end()}))
    if (!rule.starts_with('@') || rule.starts_with(node_label_prefix)
        || rule.starts_with(secret_label_prefix)
        || rule.starts_with(tool_label_prefix))
      *out.mutable_labels() += (out.labels().empty() ? "" : ",") + rule;
  out.set_kind(x.kind());
  out.set_tasks(tasks);
  out.set_slots(tasks * std::max(x.weight(), 1u));
  out.set_ram_bytes(tasks * (x.ram_mib() << 20));
  const uint64_t per_gpu = whole_gpu / std::max(x.milli_gpus(), 1u);
  out.set_gpus(x.milli_gpus() > 0 ? (tasks + per_gpu - 1) / per_gpu
                                  : tasks * x.gpus());
  add(out);
}

void need_table::add(const proto::Need& x) {
  auto [i, is_new] = all_.try_emplace({x.kind(), x.labels()}, x);
  if (is_new)
    return;
  auto& sum = i->second;
  sum.set_tasks(sum.tasks() + x.tasks());
  sum.set_slots(sum.slots() + x.slots());
  sum.set_ram_bytes(sum.ram_bytes() + x.ram_bytes());
  sum.set_gpus(sum.gpus() + x.gpus());
}

void need_table::write(proto::CountsReply& out) const {
  out.clear_needs();
  for (auto& [key, x] : all_)
    *out.add_needs() = x;
}

} // namespace coppice
