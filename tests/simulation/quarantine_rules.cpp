// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/simulation/quarantine_rules.hpp"

#include "runtime/task/task_state.hpp"
#include "tests/simulation/program.hpp"
#include "tests/simulation/trace.hpp"

#include <algorithm>

namespace coppice::sim {

namespace {

/// One of the two workers gets more than `quarantine.failures` of them.
constexpr uint32_t failing_commands = 12;

proto::Request draw_failing_work(uint32_t user) {
  proto::TaskSpec spec;
  spec.set_kind("exec");
  spec.set_product("typo");
  auto count = failing_commands;
  if (auto form = current_seed() / 4 % 3; form == 0) {
    spec.mutable_split()->set_count(failing_commands);
    spec.mutable_split()->set_keep_going(true);
    count = 1;
  } else if (form == 1) {
    spec.mutable_exec()->set_nodes(2);
    count /= 2;
  }
  // All take equally long, because one that lasts much longer seems to work.
  program_plan{user, 5 + below(percent(25) ? 70 : 10),
               program_plan::always_fails}
    .write_to(*spec.mutable_exec());
  proto::Request out;
  for (uint32_t i = 0; i < count; ++i) {
    spec.set_idempotency_key(std::to_string(i));
    out.mutable_submit()->add_specs(spec.SerializeAsString());
  }
  return out;
}

bool has_quarantined_node(cluster& target) {
  proto::Request request;
  request.mutable_nodes();
  auto reply = target.insist(request);
  return std::ranges::any_of(reply.nodes().nodes(), &proto::Node::quarantined);
}

} // namespace

void check_typo_quarantines_nobody(cluster& target, user_record& user) {
  // The failures of other users may have hit one node by chance.
  if (has_quarantined_node(target))
    return;
  user.limits.add(never);
  auto submitted = target.insist(draw_failing_work(user.number));
  proto::Request request;
  for (auto& x : submitted.submit().items())
    request.mutable_get()->add_ids(x.id());
  for (auto is_over = false; !is_over;) {
    sleep_for(300ms);
    auto reply = target.insist(request);
    is_over = std::ranges::all_of(reply.get().items(), [&](auto& x) {
      require(x.has_task(), 17, user.number, x.error().message());
      return has_ended(x.task().state());
    });
    require(!has_quarantined_node(target), 17, user.number,
            "work that fails everywhere has quarantined a node");
  }
  if (user.executions.size() >= failing_commands)
    cover("case: work that fails everywhere");
}

} // namespace coppice::sim
