// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/health/failure_evidence.hpp"
#include "runtime/lease/judgement.hpp"
#include "runtime/task/attempt_key.hpp"
#include "runtime/task/task_id.hpp"
#include "storage/tables/table_view.hpp"

#include <cstdint>
#include <string>
#include <vector>

// What the tables show about the health of nodes; see `failure_evidence`.

namespace coppice {

/// What the end of a rank says about its node.
struct rank_result {
  std::string node;
  task_id task;
  node_evidence says = node_evidence::nothing;
};

/// Returns the results of all ranks once the attempt of their gang has ended. A
/// rank's success is good only if the whole gang has succeeded, and only
/// the end that has decided can be bad: the others may be its consequence.
std::vector<rank_result>
results_of_gang(const table_view& view, const attempt_key& gang,
                const proto::FinishCommand::Item& deciding);

/// Returns the attempts on *node* that can be compared with the task *failed*.
/// @param now_ms The state time at *now*.
std::vector<failure_evidence::running_attempt>
comparable_attempts(const table_view& view, const task_id& failed,
                    const std::string& node, int64_t now_ms,
                    failure_evidence::time_point now);

} // namespace coppice
