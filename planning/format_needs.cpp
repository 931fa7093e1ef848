// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/format_needs.hpp"

#include "runtime/event/failed_events.hpp"
#include "runtime/fill/payload_texts.hpp"
#include "runtime/fill/placeholders.hpp"
#include "runtime/flow/flow_texts.hpp"
#include "runtime/flow/flow_values.hpp"
#include "runtime/service/service_settings.hpp"
#include "runtime/spec/dependencies.hpp"
#include "runtime/spec/environment.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/spec/spec_visitor.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/spec/task_resources.hpp"
#include "runtime/trigger/firing.hpp"
#include "runtime/trigger/schedule.hpp"
#include "storage/tables/formats.hpp"

#include <algorithm>

namespace coppice {

namespace {

using std::ranges::any_of;

bool any_schedule(const proto::DefinitionCommand& x, const auto& test) {
  return any_of(x.put(), test, &proto::Flow::trigger)
         || any_of(x.put_triggers(), test, &proto::Trigger::schedule);
}

bool has_job_options(const proto::Flow& x) {
  return any_of(x.jobs(), &proto::FlowJob::has_options);
}

bool uses_item_fields(const proto::Flow& x) {
  return any_of(x.jobs(), [](auto& job) {
    return !job.split().empty() && !item_fields_in(job).empty();
  });
}

bool uses_extended_date_syntax(const proto::DefinitionCommand& x) {
  auto computes = [](auto& y) { return has_date_arithmetic(y); };
  return any_schedule(x, has_extended_dates) || any_of(x.put(), computes)
         || any_of(x.put_triggers(), computes);
}

bool has_events_or_nodes(const proto::Schedule& x) {
  return x.on_size() > 0 || !x.where().empty()
         || x.needs() != proto::NODES_UNSPECIFIED;
}

bool concerns_triggers(const proto::DefinitionCommand& x) {
  return x.put_triggers_size() + x.remove_triggers_size()
             + x.put_calendars_size() + x.remove_calendars_size()
             + x.pause_size() + x.resume_size()
           > 0
         || x.handled_ms() != 0 || any_of(x.put(), &proto::Flow::has_trigger);
}

bool has_path_placeholder(const proto::TaskSpec& x) {
  return x.has_request()
         && any_of(cut_at_placeholders(x.request().path(), true),
                   &text_part::keeps_slashes);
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

/// A feature that needs a certain format, and predicates that detect its use.
/// *in_task* is called for each task, including the jobs of flows and the tasks
/// of triggers.
struct format_row {
  format_need need;
  bool (*in_task)(const proto::TaskSpec&) = nullptr;
  bool (*in_change)(const proto::DefinitionCommand&) = nullptr;
  bool (*in_service)(const proto::ServiceSpec&) = nullptr;
};

// clang-format off
constexpr format_row format_rows[] = {
  {.need = {safe_defaults_format, "--discard"},
   .in_change = [](auto& x) { return x.discard_size() > 0; }},
  {.need = {safe_defaults_format, "{{NAME:raw}} and {{event.NAME:-DEFAULT}}"},
   .in_task = [](auto& x) { return x.has_split() && has_raw_or_default(x); },
   .in_change = uses_raw_or_default},
  {.need = {safe_defaults_format, "retry.once_by_default"},
   .in_task = [](auto& x) { return x.retry().once_by_default(); }},
  {.need = {lasting_changes_format, "{{item.NAME}}"},
   .in_task = [](auto& x) { return count_pieces(x.split()) > 0 && !item_fields_in(x).empty(); },
   .in_change = [](auto& x) { return any_of(x.put(), uses_item_fields); }},
  {.need = {lasting_changes_format, "--nodes"},
   .in_task = [](auto& x) { return x.exec().nodes() > 0; }},
  {.need = {lasting_changes_format, "hang_timeout for a native service"},
   .in_service = has_native_hang_timeout},
  {.need = {lasting_changes_format, "calendars of products"},
   .in_change = [](auto& x) {
     return any_of(x.put_calendars(), [](auto& y) { return !y.product().empty(); });
   }},
  {.need = {dependencies_format, "--after, --paused or --keep-going"},
   .in_task = [](auto& x) {
     return count_dependencies(x) > 0 || x.paused() || x.split().keep_going();
   }},
  {.need = {dependencies_format, "--attempt-timeout, --retry-on or --exclude-node"},
   .in_task = [](auto& x) {
     return x.timeouts().has_attempt() || !x.exclude_nodes().empty()
            || x.retry().retry_on() != proto::RETRY_ON_FAILURE;
   }},
  {.need = {dependencies_format, "private queues"},
   .in_task = [](auto& x) { return !x.queue().empty(); }},
  {.need = {members_format, "--private-env"},
   .in_task = [](auto& x) { return !x.exec().private_env().empty(); }},
  {.need = {members_format, "this kind of setup or image name"},
   .in_task = [](auto& x) { return needs_format_25(x.exec().runs_in()); },
   .in_service = [](auto& x) { return needs_format_25(x.runs_in()); }},
  {.need = {index_format, "--notify, and triggers on the ends of tasks"},
   .in_task = [](auto& x) { return x.notify(); },
   .in_change = [](auto& x) { return any_schedule(x, waits_for_task_events); }},
  {.need = {changes_format, "--keep"},
   .in_task = [](auto& x) { return x.has_keep(); },
   .in_change = [](auto& x) { return any_of(x.put(), &proto::Flow::has_keep); }},
  {.need = {offers_format, "--continue-on"},
   .in_task = [](auto& x) { return !x.exec().continue_on().empty(); }},
  {.need = {chunks_format, "--readonly-input"},
   .in_task = [](auto& x) { return has_readonly_inputs(x.exec().files()); },
   .in_service = [](auto& x) { return has_readonly_inputs(x.files()); }},
  {.need = {fleets_format, "these settings of a service"},
   .in_service = has_daemon_keys},
  {.need = {fleets_format, "--setup or --image"},
   .in_task = [](auto& x) { return x.exec().has_runs_in(); }},
  {.need = {fleets_format, "{{NAME:path}}"},
   .in_task = has_path_placeholder},
  {.need = {sharing_format, "--preemptible"},
   .in_task = [](auto& x) { return x.exec().preemptible(); }},
  {.need = {resume_format, "--resume, --stop-signal or --stop-timeout"},
   .in_task = has_resume_options},
  {.need = {files_format, "inputs and outputs"},
   .in_task = uses_files},
  {.need = {resources_format, "cpus, ram or gpus"},
   .in_task = asks_for_resources},
  {.need = {trust_format, "secrets"},
   .in_task = [](auto& x) { return x.exec().secrets_size() > 0; },
   .in_service = [](auto& x) { return x.secrets_size() > 0; }},
  {.need = {causes_format, "triggers on failures"},
   .in_change = [](auto& x) { return any_schedule(x, is_alert); }},
  {.need = {deploys_format, "these settings of a service"},
   .in_service = has_deploy_keys},
  {.need = {scripts_format, "scripts"},
   .in_task = [](auto& x) { return !x.exec().script().empty(); }},
  {.need = {scripts_format, "tasks for one node"},
   .in_task = [](auto& x) { return !x.node().empty(); }},
  {.need = {scripts_format, "options for a nested flow"},
   .in_task = [](auto& x) {
     return has_job_options(x.flow().flow())
            || any_of(x.flow().flows(), has_job_options);
   },
   .in_change = [](auto& x) { return any_of(x.put(), has_job_options); }},
  {.need = {scripts_format, "these forms of dates"},
   .in_change = uses_extended_date_syntax},
  {.need = {events_format, "triggers on events or on nodes"},
   .in_change = [](auto& x) { return any_schedule(x, has_events_or_nodes); }},
  {.need = {triggers_format, "triggers"},
   .in_change = concerns_triggers},
  {.need = {flows_format, "flows"},
   .in_task = [](auto& x) { return x.has_flow(); },
   .in_change = [](auto&) { return true; }},
  {.need = {pieces_format, "pieces, pools or growing memory"},
   .in_task = [](auto& x) {
     return x.has_split() || x.pools_size() > 0 || may_grow(x);
   }},
  {.need = {pauses_format, "a later start"},
   .in_task = starts_later},
};
// clang-format on

static_assert(std::ranges::is_sorted(format_rows, std::ranges::greater{},
                                     [](auto& x) { return x.need.format; }),
              "the first row that applies must have the newest format");

format_need first_matching_format_need(const auto& applies) {
  auto row = std::ranges::find_if(format_rows, applies);
  return row == std::end(format_rows) ? format_need{} : row->need;
}

} // namespace

format_need format_needed_by(const proto::TaskSpec& x) {
  return first_matching_format_need([&](const format_row& row) {
    return row.in_task
           && (x.has_flow() ? any_spec(x, row.in_task) : row.in_task(x));
  });
}

format_need format_needed_by(const proto::DefinitionCommand& x) {
  return first_matching_format_need([&](const format_row& row) {
    return (row.in_task && any_spec(x, row.in_task))
           || (row.in_change && row.in_change(x));
  });
}

format_need format_needed_by(const proto::LimitsChange& x) {
  if (x.set().has_history_ms() || x.reset().has_history_ms())
    return {lasting_changes_format, "--history"};
  if (x.set().has_max_waiting() || x.reset().has_max_waiting())
    return {lasting_changes_format, "--max-waiting"};
  if (x.set().has_max_file_bytes() || x.reset().has_max_file_bytes())
    return {chunks_format, "--max-files"};
  return {sharing_format, "shares"};
}

format_need format_needed_by(const proto::ServiceSpec& x) {
  return first_matching_format_need(
    [&](const format_row& row) { return row.in_service && row.in_service(x); });
}

} // namespace coppice
