// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/task_warnings.hpp"

#include "storage/rows/spec_reader.hpp"
#include "storage/rows/task_tables.hpp"

namespace coppice {

std::string warning_of_task(const table_view& view, const task_id& id,
                            const proto::TaskRow& row) {
  if (row.has_job() || row.state() != proto::SUCCEEDED)
    return row.warning();
  return get_attempt(view, id, row.attempt())
    .value_or(proto::Attempt{})
    .warning();
}

std::string warning_of_inputs(const table_view& view, const task_id& job) {
  const std::string prefix = "its inputs depend on job ";
  auto spec = spec_reader{}.read(view, job).value_or(proto::TaskSpec{});
  for (auto& input : spec.exec().files().inputs()) {
    auto id = parse_task_id(input.job_id());
    auto row = id ? get_task(view, id.value()) : std::nullopt;
    auto text = row ? warning_of_task(view, id.value(), *row) : "";
    if (!text.empty())
      return text.starts_with(prefix) ? text
                                      : (prefix + input.job())
                                          .append(", which has a warning: ")
                                          .append(text);
  }
  return {};
}

} // namespace coppice
