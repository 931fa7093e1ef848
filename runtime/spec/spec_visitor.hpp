// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "proto/task.pb.h"

// `visit_specs` calls `visit(spec, is_job)` for each task spec in a flow, task
// or definition. `is_job` is true for the template of a flow's job.

namespace coppice {

void visit_specs(const proto::Flow& x, const auto& visit) {
  for (auto& job : x.jobs())
    visit(job.task(), true);
}

void visit_specs(const proto::TaskSpec& x, const auto& visit) {
  visit(x, false);
  visit_specs(x.flow().flow(), visit);
  for (auto& flow : x.flow().flows())
    visit_specs(flow, visit);
}

void visit_specs(const proto::DefinitionCommand& x, const auto& visit) {
  for (auto& flow : x.put())
    visit_specs(flow, visit);
  for (auto& trigger : x.put_triggers())
    visit_specs(trigger.task(), visit);
}

void visit_specs(const proto::DefinitionRow& x, const auto& visit) {
  visit_specs(x.flow(), visit);
  visit_specs(x.trigger().task(), visit);
}

/// Returns whether *test* holds for any task in *whole*.
bool any_spec(const auto& whole, const auto& test) {
  auto found = false;
  visit_specs(whole, [&](auto& x, bool) { found = found || test(x); });
  return found;
}

} // namespace coppice
