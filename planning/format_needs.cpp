// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/format_needs.hpp"

#include "runtime/fill/payload_texts.hpp"
#include "runtime/fill/placeholders.hpp"
#include "runtime/flow/flow_texts.hpp"
#include "runtime/spec/gang_spec.hpp"
#include "runtime/spec/product_defaults.hpp"
#include "runtime/spec/spec_visitor.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/tables/formats.hpp"
#include "storage/tables/tables.hpp"

#include <algorithm>

namespace coppice {

namespace {

using std::ranges::any_of;

bool any_schedule(const proto::DefinitionCommand& x, const auto& test) {
  return any_of(x.put(), test, &proto::Flow::trigger)
         || any_of(x.put_triggers(), test, &proto::Trigger::schedule);
}

bool flow_has_raw_or_default(const proto::Flow& x) {
  auto out = false;
  visit_flow_texts(
    x, [&](auto&, auto& text, bool) { out = out || has_raw_or_default(text); });
  return out;
}

bool uses_raw_or_default(const proto::DefinitionCommand& x) {
  auto in_text = [](const std::string& y) { return has_raw_or_default(y); };
  return any_of(x.put(), flow_has_raw_or_default)
         || any_schedule(x, [&](auto& y) { return any_of(y.when(), in_text); })
         || any_of(x.put_triggers(), [&](auto& y) {
              return has_raw_or_default(y.task())
                     || any_of(y.with(),
                               [&](auto& z) { return in_text(z.second); });
            });
}

/// A feature of the newest format, and predicates that detect its use.
/// *in_task* is called for each task, including the jobs of flows and the tasks
/// of triggers.
struct format_row {
  const char* what;
  bool (*in_task)(const proto::TaskSpec&) = nullptr;
  bool (*in_change)(const proto::DefinitionCommand&) = nullptr;
  bool (*in_service)(const proto::ServiceSpec&) = nullptr;
  bool (*in_flow)(const proto::Flow&) = nullptr;
};

// clang-format off
constexpr format_row format_rows[] = {
  {.what = "data = cache",
   .in_service = [](auto& x) { return x.data_is_cache(); }},
  {.what = "exec.separate_streams",
   .in_task = [](auto& x) { return x.exec().separate_streams(); }},
  {.what = "--discard",
   .in_change = [](auto& x) { return x.discard_size() > 0; }},
  {.what = "{{NAME:raw}} and {{event.NAME:-DEFAULT}}",
   .in_task = [](auto& x) { return x.has_split() && has_raw_or_default(x); },
   .in_change = uses_raw_or_default},
  {.what = "these options of a run",
   .in_task = [](auto& x) {
     return x.flow().is_from_file() || x.flow().has_replaced(); }},
  {.what = "retry.once_by_default",
   .in_task = [](auto& x) { return x.retry().once_by_default(); }},
  {.what = "reuse",
   .in_task = [](auto& x) { return x.reuse(); }},
  {.what = "mpi",
   .in_task = [](auto& x) { return x.exec().has_mpi() || runs_mpi(x.exec()); }},
  {.what = "an interactive job",
   .in_task = [](auto& x) { return x.exec().terminal(); }},
  {.what = "a part of a GPU",
   .in_task = [](auto& x) { return x.exec().resources().milli_gpus() > 0; }},
  {.what = "approve_within and approvers",
   .in_flow = [](auto& x) { return any_of(x.jobs(), [](auto& y) { return y.has_approve_within() || !y.approvers().empty(); }); }},
  {.what = "piece_name",
   .in_task = [](auto& x) { return !x.split().piece_name().empty(); }},
  {.what = "an input with {{item.COLUMN}}",
   .in_task = [](auto& x) { return any_of(x.exec().files().inputs(), &proto::FileInput::is_row); }},
  {.what = "each",
   .in_flow = [](auto& x) { return any_of(x.jobs(), [](auto& y) { return !y.each().empty(); }); }},
  {.what = "a table of this size in a flow",
   .in_flow = [](auto& x) { return any_of(x.jobs(), [](auto& y) { return !y.task().split().stored_items().empty(); }); }},
};
// clang-format on

format_need first_matching_format_need(const auto& applies) {
  auto row = std::ranges::find_if(format_rows, applies);
  return row == std::end(format_rows)
           ? format_need{}
           : format_need{safe_defaults_format, row->what};
}

} // namespace

format_need format_needed_by(const proto::TaskSpec& x) {
  return first_matching_format_need([&](const format_row& row) {
    if (row.in_flow)
      return row.in_flow(x.flow().flow())
             || any_of(x.flow().flows(), row.in_flow);
    return row.in_task
           && (x.has_flow() ? any_spec(x, row.in_task) : row.in_task(x));
  });
}

format_need format_needed_by(const proto::DefinitionCommand& x) {
  return first_matching_format_need([&](const format_row& row) {
    return (row.in_task && any_spec(x, row.in_task))
           || (row.in_flow && any_of(x.put(), row.in_flow))
           || (row.in_change && row.in_change(x));
  });
}

format_need format_needed_by(const proto::ServiceSpec& x) {
  return first_matching_format_need(
    [&](const format_row& row) { return row.in_service && row.in_service(x); });
}

format_need format_needed_by(const proto::Request& x) {
  if (x.has_change_flows())
    return format_needed_by(x.change_flows().change());
  if (x.start_flow().has_flow())
    return {safe_defaults_format, "'flow start' with FILE, --table or --input"};
  if (x.hold().decision() != proto::TaskAction::UNKNOWN)
    return {safe_defaults_format, "'approve' and 'reject'"};
  if (has_task_limits(x.limits().change().set()))
    return {safe_defaults_format, "a product's defaults and time limits"};
  if (x.usage().has_until_ms() || !x.usage().by().empty())
    return {safe_defaults_format, "this report"};
  if (!x.list().parameters().empty())
    return {safe_defaults_format, "a search by parameters"};
  if (x.has_change())
    return format_needed_by(x.change().change().values());
  if (x.service().afresh())
    return {safe_defaults_format, "--afresh"};
  if (x.service().has_apply())
    return format_needed_by(x.service().apply());
  proto::TaskSpec spec;
  for (auto& bytes : x.submit().specs())
    if (spec.ParseFromString(bytes))
      if (auto need = format_needed_by(spec); need.format > 0)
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
