// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/gang_rows.hpp"

#include <algorithm>

namespace coppice {

std::vector<task_id> ranks_of(const task_id& id, const proto::TaskRow& row,
                              uint32_t nodes) {
  std::vector out{id};
  auto others = parts_of(id, row);
  for (uint32_t i = 1; i < std::min(nodes, others.count + 1); ++i)
    out.push_back(others.at(i - 1));
  return out;
}

std::optional<error> why_not_for_rank(const task_id& id,
                                      const proto::TaskRow& row) {
  if (row.rank() == 0)
    return std::nullopt;
  auto gang = to_string(job_of(id, row));
  return error{ec::invalid_argument,
               "task " + to_string(id) + " is rank "
                 + std::to_string(row.rank()) + " of " + gang
                 + ", and ranks start and stop together; name " + gang};
}

} // namespace coppice
