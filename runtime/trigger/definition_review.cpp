// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/trigger/definition_review.hpp"

#include "runtime/fill/item_fields.hpp"
#include "runtime/fill/payload_texts.hpp"
#include "runtime/fill/placeholders.hpp"
#include "runtime/flow/condition.hpp"
#include "runtime/flow/flow_values.hpp"
#include "runtime/flow/job_options.hpp"
#include "runtime/flow/task_warnings.hpp"
#include "runtime/spec/item_list.hpp"
#include "runtime/spec/kind_table.hpp"
#include "runtime/spec/option_fields.hpp"
#include "runtime/spec/piece_turns.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/trigger/firing.hpp"
#include "runtime/trigger/firing_place.hpp"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

namespace coppice {

namespace {

using warning_list = std::vector<std::string>;

error definition_key_error(const std::string& key, const std::string& what) {
  return {ec::invalid_argument, key + ": " + what};
}

// -- refusals -----------------------------------------------------------------

/// Runs the checks of a submit, with a harmless value for each placeholder.
result<> check_sample_task(proto::TaskSpec x, bool has_pieces) {
  for_each_text(x, [](std::string_view field, std::string& text) {
    auto sample = field.starts_with("checksum.") ? "/0" : "0";
    text = fill_in(with_plain_names(field, text), [&](auto) {
             return std::string_view{sample};
           }).value();
    // Any remaining braces come from the escape `{{{{`.
    std::ranges::replace(text, '{', '(');
  });
  if (has_pieces)
    x.mutable_split()->set_count(1);
  else
    x.clear_split();
  static const auto built_in = built_in_kinds();
  if (built_in.find(x.kind())) {
    auto okay = check_spec(x, 0, max_filled_bytes, built_in);
    return okay ? okay : with_option_keys(okay.error());
  }
  // A worker may declare the kind later, with any defaults.
  proto::KindInfo any;
  any.set_name(x.kind());
  any.mutable_retry()->mutable_backoff();
  *any.mutable_retry()->mutable_max_backoff() = to_proto(max_stated_duration);
  kind_table kinds;
  kinds.add(any);
  auto okay = check_spec(x, 0, max_filled_bytes, kinds);
  return okay ? okay : with_option_keys(okay.error());
}

/// Checks the task of a job. A spec stores `split_files` among the inputs, so
/// an input error is attributed to `split_files` if it disappears without it.
result<> check_job_task(const proto::FlowJob& x) {
  constexpr std::string_view input_key = "input";
  auto okay = check_sample_task(x.task(), is_split(x));
  if (okay || !okay.error().message.starts_with(input_key))
    return okay;
  auto task = x.task();
  auto& inputs = *task.mutable_exec()->mutable_files()->mutable_inputs();
  inputs.erase(std::remove_if(inputs.begin(), inputs.end(),
                              [](auto& y) { return y.is_split(); }),
               inputs.end());
  if (auto rest = check_sample_task(std::move(task), is_split(x));
      rest || rest.error().message != okay.error().message)
    okay.error().message.replace(0, input_key.size(), "split_files");
  return okay;
}

result<> check_arguments(const proto::FlowJob& x, const proto::Flow& inner) {
  if (auto okay = check_parameter_names(inner, x.with()); !okay)
    return definition_key_error("with", okay.error().message);
  for (auto& [name, fallback] : inner.parameters())
    if (fallback.empty() && !x.with().contains(name))
      return definition_key_error("with", inner.name() + " needs the parameter "
                                            + in_quotes(name));
  return ok();
}

result<>
check_conditions(const google::protobuf::RepeatedPtrField<std::string>& xs,
                 const proto::Flow& of = {}) {
  for (auto& text : xs)
    if (auto okay = check_condition(
          text, [&](auto& name) { return of.parameters().contains(name); });
        !okay)
      return definition_key_error("when", okay.error().message);
  return ok();
}

result<> check_fixed_names(const proto::Split& x) {
  std::set<std::string> names;
  // Names that are made of numbers are all usable if the first two are.
  auto count = x.items().empty() ? static_cast<int>(std::min(x.count(), 2u))
                                 : x.items_size();
  for (auto i = 0; i < count && !x.piece_name().empty(); ++i) {
    auto name = piece_name_of(x, static_cast<uint32_t>(i),
                              x.items().empty() ? "" : x.items(i));
    if (!name)
      return definition_key_error("piece_name", name.error().message);
    if (!names.insert(name.value()).second)
      return definition_key_error("piece_name", "two pieces have the name "
                                                  + in_quotes(name.value()));
  }
  return ok();
}

result<> check_fixed_split(const proto::FlowJob& x) {
  if (file_in_split(x).starts_with('/'))
    return error{ec::invalid_argument, split_from_file_error};
  if (x.split().find("{{") != std::string::npos)
    return ok();
  auto split = COPPICE_TRY(parse_split(x.split()));
  COPPICE_TRY(check_items(split));
  split.set_piece_name(x.task().split().piece_name());
  COPPICE_TRY(check_fixed_names(split));
  return check_item_fields(item_fields_in(x), split);
}

result<> check_new_job(const proto::Flow& flow, const proto::FlowJob& x,
                       const flow_finder& find) {
  for (auto& okay : {check_conditions(x.when(), flow), check_fixed_split(x)})
    if (!okay)
      return okay;
  if (x.has_task())
    return check_job_task(x);
  if (auto* inner = find(x.flow()))
    COPPICE_TRY(check_arguments(x, *inner));
  auto options = x.options();
  options.set_kind("noop");
  return check_sample_task(std::move(options), false);
}

constexpr auto node_conflicts_with_where
  = "cannot be used with 'where', which chooses the nodes itself; use 'label'";

constexpr auto gang_conflicts_with_where
  = "cannot be used with 'where', with which each node runs its own task";

bool is_started_by_nodes(const proto::Schedule& x) {
  proto::Trigger trigger;
  *trigger.mutable_schedule() = x;
  return is_for_nodes(trigger);
}

// -- warnings -----------------------------------------------------------------

bool is_run_placeholder(std::string_view name) {
  return name == "date" || name == "time" || name == "run" || name == "event"
         || name.starts_with("event.");
}

warning_list task_warnings(const proto::TaskSpec& x,
                           const name_test& is_known) {
  auto out = x.has_request() ? placeholder_warnings(x.request(), is_known)
                             : placeholder_warnings(x.exec(), is_known);
  auto& retry = x.retry();
  if (!retry.has_max_backoff()
      && to_milliseconds(retry.backoff()) > retry_rule{}.max_backoff)
    out.emplace_back("backoff: is refused if it is longer than the maximum of "
                     "its kind; set 'max_backoff'");
  return out;
}

void warn_of_conditions(
  const std::string& key,
  const google::protobuf::RepeatedPtrField<std::string>& xs,
  warning_list& out) {
  for (auto& text : xs)
    if (auto warning = condition_warning(text); !warning.empty())
      out.push_back(key + ": " + warning);
}

/// Warns of parameters that scripts cannot read, or whose default is unusable.
void warn_of_parameters(const proto::Flow& x, warning_list& out) {
  auto has_script
    = std::any_of(x.jobs().begin(), x.jobs().end(), [](auto& job) {
        return !job.task().exec().script().empty();
      });
  for (auto& [name, fallback] : x.parameters()) {
    if (has_script && variable_for(x, name).empty())
      out.push_back("parameters." + name
                    + ": scripts do not get a variable for it; rename it, or "
                      "pass it in 'env'");
    for (auto& part : cut_at_placeholders(fallback))
      if (part.is_name && !part.text.starts_with("date")
          && !part.text.starts_with("time"))
        out.push_back("parameters." + name
                      + ": a default can use only the date and the time, so "
                        "each run must give this parameter");
  }
}

/// Returns the warning for filters of inputs in a command without files; empty
/// if it has no such filter.
std::string unused_exclude_warning(const proto::TaskFiles& x) {
  if (!x.exclude_from().empty())
    return "exclude_from: has no effect without 'input'";
  return x.gitignore() ? "gitignore: has no effect without 'input'" : "";
}

/// Warns only if no job has files: the patterns may come from the defaults.
void warn_of_excludes(const proto::Flow& x, warning_list& out) {
  if (std::ranges::any_of(x.jobs(),
                          [](auto& y) { return has_files(y.task().exec()); }))
    return;
  for (auto& job : x.jobs())
    if (auto text = unused_exclude_warning(job.task().exec().files());
        !text.empty())
      return out.push_back("jobs." + job.name() + "." + text);
}

constexpr auto unused_period_warning
  = "resume_every: has no effect without 'resume'";

bool has_unused_period(const proto::ExecPayload& x) {
  return x.files().has_resume_every() && !resumes(x);
}

/// Warns only if no job resumes: the period may come from the defaults.
void warn_of_periods(const proto::Flow& x, warning_list& out) {
  if (std::ranges::any_of(x.jobs(),
                          [](auto& y) { return resumes(y.task().exec()); }))
    return;
  for (auto& job : x.jobs())
    if (has_unused_period(job.task().exec()))
      return out.push_back("jobs." + job.name() + "." + unused_period_warning);
}

warning_list job_warnings(const proto::Flow& flow, const proto::FlowJob& x) {
  auto out = task_warnings(x.task(), [&](std::string_view name) {
    return is_run_placeholder(name)
           || flow.parameters().contains(std::string{name})
           || name.ends_with(".result") || name.ends_with(".state")
           || (is_piece_value(name) && is_split(x));
  });
  warn_of_conditions("when", x.when(), out);
  if (!file_in_split(x).empty())
    out.emplace_back(split_from_file_error);
  for (auto& [name, text] : x.task().exec().env())
    if (!x.task().exec().script().empty() && flow.parameters().contains(name)
        && text.find("{{") == text.npos)
      out.push_back("env: " + in_quotes(name)
                    + " hides the parameter of that name from the script");
  if (has_unused_period(x.task().exec()))
    out.emplace_back(unused_period_warning);
  if (x.has_task() && !x.with().empty())
    out.emplace_back("with: has no effect: only a job that runs a flow has it");
  auto& task = x.has_task() ? x.task() : x.options();
  auto limit = to_milliseconds(flow.timeout());
  if (x.run_if() != proto::ALWAYS && limit.count() > 0
      && to_milliseconds(task.timeouts().total()) > limit)
    out.push_back("timeout: the whole run times out earlier, after "
                  + format_duration(limit)
                  + "; raise 'timeout' at the top of the file");
  return out;
}

void warn_of_shell_operator(const std::string& path, const proto::TaskSpec& x,
                            warning_list& out) {
  if (auto text = find_operator_word(x.exec()); !text.empty())
    out.push_back(path + "command: " + text);
}

} // namespace

result<> check_new_definition(const proto::Flow& x, const flow_finder& find) {
  auto has_own_nodes = is_started_by_nodes(x.trigger());
  for (auto& job : x.jobs()) {
    auto okay = check_new_job(x, job, find);
    if (okay && has_own_nodes
        && !(job.task().node() + job.options().node()).empty())
      okay = definition_key_error("node", node_conflicts_with_where);
    if (okay && has_own_nodes
        && job.task().exec().nodes() + job.options().exec().nodes() > 0)
      okay = definition_key_error("nodes", gang_conflicts_with_where);
    if (!okay)
      return error{okay.error().code,
                   "jobs." + job.name() + "." + okay.error().message};
  }
  if (auto okay = check_conditions(x.trigger().when()); !okay)
    return error{okay.error().code, "trigger." + okay.error().message};
  return ok();
}

result<> check_new_definition(const proto::Trigger& x) {
  COPPICE_TRY(check_trigger_values(x));
  if (auto okay = check_conditions(x.schedule().when()); !okay || !x.has_task())
    return okay;
  if (is_for_nodes(x) && !x.task().node().empty())
    return definition_key_error("node", node_conflicts_with_where);
  if (is_for_nodes(x) && x.task().exec().nodes() > 0)
    return definition_key_error("nodes", gang_conflicts_with_where);
  COPPICE_TRY(check_outside_flow(x.task()));
  return check_sample_task(x.task(), false);
}

std::vector<std::string> warnings_of(const proto::Flow& x) {
  warning_list out;
  warn_of_parameters(x, out);
  warn_of_excludes(x, out);
  warn_of_periods(x, out);
  if (auto okay = check_new_values(x); !okay)
    out.push_back(okay.error().message);
  warn_of_conditions("trigger.when", x.trigger().when(), out);
  for (auto& job : x.jobs())
    for (auto& text : job_warnings(x, job))
      out.push_back("jobs." + job.name() + "." + text);
  return out;
}

std::vector<std::string> warnings_of(const proto::Trigger& x) {
  auto out = task_warnings(x.task(), is_run_placeholder);
  warn_of_conditions("when", x.schedule().when(), out);
  if (auto okay = check_trigger_dates(x); !okay)
    out.push_back(okay.error().message);
  if (auto text = unused_exclude_warning(x.task().exec().files());
      !text.empty() && !has_files(x.task().exec()))
    out.push_back(text);
  if (x.has_task() && !x.with().empty())
    out.emplace_back(
      "with: has no effect: only a trigger that starts a flow has it");
  return out;
}

std::vector<std::string> warnings_of_stored(const proto::Flow& x,
                                            const flow_finder& find) {
  auto out = warnings_of(x);
  for (auto& job : x.jobs())
    warn_of_shell_operator("jobs." + job.name() + ".", job.task(), out);
  if (auto okay = check_new_definition(x, find); !okay)
    out.push_back(okay.error().message);
  return out;
}

std::vector<std::string> warnings_of_stored(const proto::Trigger& x) {
  auto out = warnings_of(x);
  warn_of_shell_operator("", x.task(), out);
  if (auto okay = check_new_definition(x); !okay)
    out.push_back(okay.error().message);
  return out;
}

std::string_view file_in_split(const proto::FlowJob& x) {
  auto text = trim(x.split(), space_or_tab);
  return text.starts_with('@') && text.find('\n') == text.npos ? text.substr(1)
                                                               : "";
}

} // namespace coppice
