// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/format_needs.hpp"

#include "runtime/spec/spec_visitor.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/tables/formats.hpp"
#include "storage/tables/tables.hpp"

#include <algorithm>
#include <vector>

namespace coppice {

namespace {

using std::ranges::any_of;

format_need first_matching_format_need(format_rows rows, const auto& applies) {
  auto row = std::ranges::find_if(rows, applies);
  return row == rows.end() ? format_need{}
                           : format_need{tables_format, row->what};
}

} // namespace

format_rows newest_features() {
  static const std::vector<format_row> rows;
  return rows;
}

format_need format_needed_by(const proto::TaskSpec& x, format_rows rows) {
  return first_matching_format_need(rows, [&](const format_row& row) {
    if (row.in_flow)
      return row.in_flow(x.flow().flow())
             || any_of(x.flow().flows(), row.in_flow);
    return row.in_task
           && (x.has_flow() ? any_spec(x, row.in_task) : row.in_task(x));
  });
}

format_need format_needed_by(const proto::DefinitionCommand& x,
                             format_rows rows) {
  return first_matching_format_need(rows, [&](const format_row& row) {
    return (row.in_task && any_spec(x, row.in_task))
           || (row.in_flow && any_of(x.put(), row.in_flow))
           || (row.in_change && row.in_change(x));
  });
}

format_need format_needed_by(const proto::ServiceSpec& x, format_rows rows) {
  return first_matching_format_need(rows, [&](const format_row& row) {
    return row.in_service && row.in_service(x);
  });
}

format_need format_needed_by(const proto::Request& x, format_rows rows) {
  if (x.has_change_flows())
    return format_needed_by(x.change_flows().change(), rows);
  if (x.has_change())
    return format_needed_by(x.change().change().values(), rows);
  if (x.service().has_apply())
    return format_needed_by(x.service().apply(), rows);
  proto::TaskSpec spec;
  for (auto& bytes : x.submit().specs())
    if (spec.ParseFromString(bytes))
      if (auto need = format_needed_by(spec, rows); need.format > 0)
        return need;
  return {};
}

result<> expect_format(const tables& from, uint32_t format) {
  auto has = COPPICE_TRY(from.read(
    [](const table_view& view, uint64_t) { return get_format(view); }));
  if (has >= format)
    return ok();
  return error{ec::conflict,
               "the cluster does not support this yet: all managers must run "
               "this version for cluster.upgrade_after (1 hour) first"};
}

} // namespace coppice
