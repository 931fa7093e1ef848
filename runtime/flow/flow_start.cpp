// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/flow_start.hpp"

#include "runtime/fill/placeholders.hpp"
#include "runtime/fill/text_filler.hpp"
#include "runtime/flow/flow_plan.hpp"
#include "runtime/flow/flow_texts.hpp"
#include "runtime/flow/nested_flows.hpp"
#include "runtime/flow/run_dates.hpp"
#include "runtime/spec/payload_check.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Time limit for the runs of a flow that was stored without `Flow.timeout`.
constexpr int64_t former_timeout_s = int64_t{7} * 24 * 3'600;

/// Sorts the jobs of a flow topologically.
result<proto::Flow> in_order(const proto::Flow& x) {
  auto plan = COPPICE_TRY(plan_flow(x));
  auto out = x;
  out.clear_jobs();
  for (auto& job : plan.jobs)
    *out.add_jobs() = x.jobs(job.place);
  return out;
}

/// Copies the flows that the jobs of a run need into it.
result<> add_nested(const flow_finder& find, proto::FlowRun& out) {
  auto nested = COPPICE_TRY(nested_flows(out.flow(), find));
  size_t bytes = 0;
  for (auto* x : nested)
    bytes += x->ByteSizeLong();
  if (bytes > max_filled_bytes)
    return error{
      ec::invalid_argument,
      out.flow().name() + ": its nested flows have " + std::to_string(bytes)
        + " bytes; at most 32 MiB are allowed, whatever task.max_payload is"};
  for (auto* x : nested) {
    auto flow = in_order(*x);
    if (!flow)
      return error{flow.error().code, x->name() + ": " + flow.error().message};
    flow.value().clear_trigger();
    *out.add_flows() = std::move(flow.value());
  }
  return ok();
}

/// Gives each parameter its value.
result<> set_parameters(const flow_parameters& given, proto::FlowRun& out) {
  auto& name = out.flow().name();
  auto& known = out.flow().parameters();
  COPPICE_TRY(check_parameter_names(out.flow(), given));
  auto find = [&](std::string_view x) -> result<std::string> {
    if (auto form = parse_date_form(x))
      return date_value(out, *form);
    return error{ec::invalid_argument,
                 "only {{date}} and {{time}} can be used here"};
  };
  text_filler with{find, max_filled_bytes};
  for (auto& [parameter, value] : known) {
    auto own = given.find(parameter);
    auto filled = own == given.end() ? with.fill(value) : own->second;
    if (!filled)
      return error{ec::invalid_argument, name + ": parameters." + parameter
                                           + ": " + filled.error().message};
    if (filled.value().empty() && own == given.end())
      return error{ec::invalid_argument, name + " needs the parameter "
                                           + in_quotes(parameter) + ": add -p "
                                           + parameter + "=..."};
    (*out.mutable_parameters())[parameter] = std::move(filled.value());
  }
  return ok();
}

/// Jobs are removed with their run, so the longest time counts.
void set_keep(proto::TaskSpec& run) {
  auto raise = [&](const google::protobuf::Duration& x) {
    if (to_milliseconds(x) > to_milliseconds(run.keep()))
      *run.mutable_keep() = x;
  };
  auto add = [&](const proto::Flow& flow) {
    raise(flow.keep());
    for (auto& job : flow.jobs())
      raise(job.task().keep());
  };
  add(run.flow().flow());
  std::ranges::for_each(run.flow().flows(), add);
}

bool flow_needs_zone(const proto::Flow& x) {
  // Each script has the date in its environment.
  auto found = std::ranges::any_of(x.jobs(), [](auto& job) {
    return !job.task().exec().script().empty()
           || job.not_before().find(':') != std::string::npos;
  });
  visit_flow_texts(x, [&](auto&, auto& text, bool) {
    for (auto& part : cut_at_placeholders(text))
      found = found || (part.is_name && parse_date_form(part.text));
  });
  return found;
}

} // namespace

std::string product_of_flow(const std::string& name) {
  return name.substr(0, name.find('/'));
}

result<> check_parameter_names(const proto::Flow& x,
                               const flow_parameters& given) {
  for (auto& [parameter, value] : given) {
    if (x.parameters().contains(parameter))
      continue;
    std::vector<std::string> names;
    for (auto& [other, ignored] : x.parameters())
      names.push_back(other);
    auto meant = nearest(parameter, names);
    return error{
      ec::invalid_argument,
      x.name() + " has no parameter " + in_quotes(parameter)
        + (meant.empty() ? "" : "; did you mean " + in_quotes(meant) + "?")};
  }
  return ok();
}

result<time_zone> zone_of(const proto::FlowRun& x) {
  if (x.zone().empty())
    return time_zone{};
  if (auto found = time_zone::find(x.zone()))
    return found;
  return error{
    ec::invalid_argument,
    "the time zone " + in_quotes(x.zone())
      + " is missing on the node that plans this run; install it there"};
}

result<proto::TaskSpec>
start_flow(const proto::Flow& x, const flow_parameters& given,
           const run_time& scheduled, const flow_finder& find) {
  auto flow = COPPICE_TRY(in_order(x));
  proto::TaskSpec out;
  out.set_product(product_of_flow(x.name()));
  out.set_name(x.name().substr(out.product().size() + 1));
  out.set_kind(std::string{flow_kind});
  out.set_priority(x.priority());
  out.mutable_retry()->set_attempts(std::max(x.attempts(), 1u));
  auto& total = *out.mutable_timeouts()->mutable_total();
  total = x.timeout();
  if (!x.has_timeout())
    total.set_seconds(former_timeout_s);
  auto& run = *out.mutable_flow();
  *run.mutable_flow() = std::move(flow);
  run.mutable_flow()->clear_trigger();
  run.mutable_scheduled()->set_seconds(scheduled.seconds);
  run.set_zone(scheduled.zone);
  COPPICE_TRY(set_parameters(given, run));
  COPPICE_TRY(add_nested(find, run));
  set_keep(out);
  return out;
}

result<> check_flows_below(const proto::Flow& x, const flow_finder& find) {
  auto nested = nested_flows(x, find);
  return nested ? ok() : result<>{nested.error()};
}

result<> check_run(const proto::TaskSpec& x) {
  auto& run = x.flow();
  auto plan = plan_flow(run.flow());
  if (!plan)
    return bad_field("flow", "is not valid: " + plan.error().message);
  for (size_t i = 0; i < plan.value().jobs.size(); ++i)
    if (plan.value().jobs[i].place != static_cast<int>(i))
      return bad_field("flow.flow.jobs",
                       "must come after the jobs that they wait for");
  if (product_of_flow(run.flow().name()) != x.product())
    return bad_field("flow.flow.name", "must have the product of the task");
  for (auto& [name, value] : run.flow().parameters())
    if (!run.parameters().contains(name))
      return bad_field("flow.parameters", "lacks " + in_quotes(name));
  return check_flows_below(run.flow(), finder_of(run));
}

bool needs_zone(const proto::FlowRun& x) {
  return flow_needs_zone(x.flow())
         || std::ranges::any_of(x.flows(), flow_needs_zone);
}

} // namespace coppice
