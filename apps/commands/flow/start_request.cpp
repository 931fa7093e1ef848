// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/flow/start_request.hpp"

#include "apps/cli/local_definitions.hpp"
#include "apps/commands/flow/input_sources.hpp"
#include "apps/render/text.hpp"
#include "planning/requested_run.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/trigger/run_replacements.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>

namespace coppice {

namespace {

/// Prints the error of *x* as a mistake of the user.
template <class T>
cli_result<T> as_usage(context& ctx, result<T> x) {
  if (!x) {
    ctx.complain(x.error().message);
    return exit_code::usage;
  }
  if constexpr (std::is_void_v<T>)
    return ok();
  else
    return std::move(x.value());
}

/// Gives the job that a value of `--table` means that file, and returns the
/// job.
result<proto::FlowJob*> set_table_file(proto::Flow& x, std::string text) {
  std::vector<proto::FlowJob*> jobs;
  for (auto& job : *x.mutable_jobs())
    if (has_table(job))
      jobs.push_back(&job);
  if (jobs.empty())
    return usage_error("--table: no job of " + x.name() + " has a table");
  auto names = join(jobs, ", ", [](auto* job) { return job->name(); });
  std::error_code ignored;
  if (auto sign = text.find('=');
      sign != text.npos && !std::filesystem::exists(text, ignored)) {
    auto name = text.substr(0, sign);
    std::erase_if(jobs, [&](auto* job) { return job->name() != name; });
    if (jobs.empty())
      return usage_error("--table: " + quote(name)
                         + " is not among the jobs with a table: " + names);
    text.erase(0, sign + 1);
  }
  if (jobs.size() > 1)
    return usage_error("--table: write JOB=FILE, because these jobs have a "
                       "table: "
                       + names);
  if (text.empty())
    return usage_error("--table: the name of the file is missing");
  auto& job = *jobs.front();
  // Rows beside a `table` are a mistake in the file, which its check reports.
  if (job.table().empty()) {
    job.clear_split();
    job.mutable_task()->mutable_split()->clear_count();
    job.mutable_task()->mutable_split()->clear_items();
    job.mutable_task()->mutable_split()->clear_stored_items();
  }
  job.set_table(std::filesystem::absolute(text, ignored).string());
  return &job;
}

result<> check_input_name(const proto::Flow& x, const std::string& name) {
  std::vector<std::string> paths;
  for (auto& job : x.jobs())
    for (auto& input : job.task().exec().files().inputs())
      if (is_input_named(input, name) && !name.contains("{{item"))
        return ok();
      else if (input.job().empty())
        paths.push_back(input.path());
  auto meant = nearest(name, paths);
  return usage_error("--input: " + x.name() + " has no input " + quote(name)
                     + (meant.empty() || meant == name
                          ? ""
                          : "; did you mean " + quote(meant) + "?"));
}

/// Puts the files of `--table` into *x*, and returns all that is replaced.
result<proto::Replaced> begin_replacing(proto::Flow& x,
                                        const start_options& with) {
  proto::Replaced out;
  for (auto& text : with.tables) {
    auto* job = COPPICE_TRY(set_table_file(x, text));
    if (std::ranges::count(out.tables(), job->name()) > 0)
      return usage_error("--table: the job " + quote(job->name())
                         + " can have only one");
    out.add_tables(job->name());
  }
  for (auto& job : *x.mutable_jobs())
    if (with.table_comments && !job.table().empty())
      job.set_table_comments(*with.table_comments);
  for (auto& [name, source] : with.inputs) {
    COPPICE_TRY(check_input_name(x, name));
    out.add_inputs(name);
  }
  return out;
}

cli_result<> store_input_sources(context& ctx, proto::Flow& x,
                                 const start_options& with) {
  for (auto& [name, source] : with.inputs)
    COPPICE_TRY(
      input_source(name, source).replace_in(ctx, x, folder_of_file(with.file)));
  return ok();
}

/// Returns the flow of a file, after all that `apply` would do with it.
cli_result<proto::Flow> read_flow_file(context& ctx, const start_options& x) {
  auto file = COPPICE_TRY(as_usage(ctx, parse_definitions(x.file)));
  if (file.change.put().empty()) {
    ctx.complain(quote(x.file) + " defines no flow");
    return exit_code::usage;
  }
  auto& flow = *file.change.mutable_put(0);
  local_definitions local;
  COPPICE_TRY(as_usage(ctx, begin_replacing(flow, x)));
  COPPICE_TRY(as_usage(ctx, local.read(file)));
  // The triggers of the file have no effect, so their inputs need not exist.
  file.change.clear_put_triggers();
  COPPICE_TRY(store_input_sources(ctx, flow, x));
  auto warnings = file.warnings;
  COPPICE_TRY(as_usage(ctx, local.scan(file, warnings)));
  for (auto& text : warnings)
    ctx.complain("warning: " + text);
  COPPICE_TRY(local.store(ctx, flow, folder_of_file(x.file)));
  return std::move(flow);
}

exit_code report_missing_flow(context& ctx, const std::string& name) {
  ctx.complain("there is no flow " + quote(name)
               + "; 'coppice flow list' lists them");
  return exit_code::refused;
}

} // namespace

cli_result<proto::StartFlowRequest> make_start_request(context& ctx,
                                                       const start_options& x) {
  auto out = x.request;
  if (!x.file.empty()) {
    *out.mutable_flow() = COPPICE_TRY(read_flow_file(ctx, x));
    return out;
  }
  if (x.tables.empty() && x.inputs.empty())
    return out;
  auto known = COPPICE_TRY(ctx.ask(ask_for_flows_of(out)));
  auto* row = find_flow_row(known.flows(), out.name());
  if (!row)
    return report_missing_flow(ctx, out.name());
  out.clear_name();
  auto& flow = *out.mutable_flow() = row->flow();
  // The manager takes only the replacements, and setup files may not be here.
  for (auto& job : *flow.mutable_jobs())
    if (job.task().has_exec())
      job.mutable_task()->mutable_exec()->clear_runs_in();
  auto replaced = COPPICE_TRY(as_usage(ctx, begin_replacing(flow, x)));
  *out.mutable_replaced() = std::move(replaced);
  local_definitions local;
  COPPICE_TRY(as_usage(ctx, local.read_tables(flow, ".")));
  COPPICE_TRY(store_input_sources(ctx, flow, x));
  COPPICE_TRY(local.store(ctx, flow, "."));
  return out;
}

cli_result<unsubmitted_run> make_unsubmitted_run(context& ctx,
                                                 const start_options& x) {
  auto request = COPPICE_TRY(make_start_request(ctx, x));
  auto known = COPPICE_TRY(ctx.ask(ask_for_flows_of(request)));
  auto* row = find_flow_row(known.flows(), flow_name_of(request));
  if (!row && !is_from_file(request))
    return report_missing_flow(ctx, flow_name_of(request));
  auto spec = make_requested_run(request, known.flows(), wall_clock_ms());
  if (!spec) {
    ctx.complain(spec.error().message);
    return exit_code::refused;
  }
  return unsubmitted_run{
    std::move(spec.value()),
    !is_from_file(request) && row->is_by_member() ? row->owner() : ""};
}

} // namespace coppice
