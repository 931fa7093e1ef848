// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/definitions/job_tables.hpp"

#include "config/definitions/user_input.hpp"
#include "runtime/spec/item_table.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/text/spelling.hpp"

#include <utility>

namespace coppice {

namespace {

/// No cluster accepts a larger definition.
constexpr size_t max_job_table_bytes = size_t{16} << 20;

result<> load_table(proto::FlowJob& x, const std::filesystem::path& base) {
  auto name = std::exchange(*x.mutable_table(), {});
  if (is_split(x) || !x.flow().empty())
    return error{
      ec::invalid_argument,
      "cannot be used together with 'split', 'split_files' or 'flow'"};
  auto bytes = read_user_input(base / name, max_job_table_bytes);
  if (!bytes)
    return bytes.error();
  auto table = read_table_for(x.task(), bytes.value());
  if (!table)
    return error{ec::invalid_argument,
                 in_quotes(name) + ' ' + table.error().message};
  x.set_split(as_split_text(table.value()));
  return ok();
}

} // namespace

result<> load_tables(definition_file& x, const std::filesystem::path& base) {
  for (auto& flow : *x.change.mutable_put())
    for (auto& job : *flow.mutable_jobs())
      if (auto okay = job.table().empty() ? ok() : load_table(job, base); !okay)
        return x.locate({ec::invalid_argument, "jobs." + job.name() + ".table: "
                                                 + okay.error().message});
  return ok();
}

} // namespace coppice
