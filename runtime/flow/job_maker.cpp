// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/job_maker.hpp"

#include "runtime/event/event_data.hpp"
#include "runtime/flow/condition.hpp"
#include "runtime/flow/flow_plan.hpp"
#include "runtime/flow/flow_start.hpp"
#include "runtime/flow/job_options.hpp"
#include "runtime/flow/nested_flows.hpp"
#include "runtime/flow/reuse_key.hpp"
#include "runtime/flow/run_dates.hpp"
#include "runtime/json/json_syntax.hpp"
#include "runtime/spec/item_list.hpp"
#include "runtime/spec/spec_change.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <cstdio>
#include <utility>

namespace coppice {

namespace {

/// Default time limit for jobs that always run, waiting included.
constexpr int64_t always_timeout_s = 3'600;

/// Room for the conditions and the split of a job, which are not in its spec.
constexpr size_t spare_bytes = size_t{1} << 20;

constexpr int64_t job_day_s = 86'400;

error bad_input(std::string what) {
  return {ec::invalid_argument, std::move(what)};
}

/// Parses "06:00" into seconds since midnight.
std::optional<int64_t> parse_time_of_day(const std::string& text) {
  auto hours = 0u;
  auto minutes = 0u;
  auto end = 0;
  // NOLINTNEXTLINE(cert-err34-c): %n and the limits tell what was read.
  auto read = std::sscanf(text.c_str(), "%2u:%2u%n", &hours, &minutes, &end);
  if (read != 2 || static_cast<size_t>(end) != text.size() || hours > 23
      || minutes > 59 || text.find_first_of("+- ") != std::string::npos)
    return std::nullopt;
  return int64_t{hours} * 3'600 + int64_t{minutes} * 60;
}

result<proto::Split> make_split(const std::string& text, text_filler& with) {
  auto is_list = trim_json(text).starts_with('[') && is_json_value(text);
  auto filled = COPPICE_TRY(is_list ? with.fill_json(text) : with.fill(text));
  return parse_split(filled);
}

proto::FlowJob with_changes(proto::FlowJob x,
                            const std::vector<proto::SpecChange>& changes) {
  for (auto& change : changes) {
    apply_change(change, *x.mutable_task());
    if (changes_option(change, "start"))
      x.clear_not_before();
  }
  return x;
}

} // namespace

/// Values that the texts of a job may refer to.
class job_maker::values {
public:
  values(const job_maker& of, const job_end_reader& read,
         missing_field rule = missing_field::fails)
    : of_(of),
      read_(read),
      rule_(rule) {
    // nop
  }

  /// @returns `not_found` if *name* has no value.
  result<std::string> operator()(std::string_view name) {
    auto& errors = of_.run_.parameter_errors();
    if (auto why = errors.find(std::string{name});
        why != errors.end() && rule_ == missing_field::fails)
      return bad_input("the parameter " + in_quotes(name)
                       + " has no value: " + why->second);
    auto& parameters = of_.run_.parameters();
    if (auto own = parameters.find(std::string{name}); own != parameters.end())
      return own->second;
    if (auto form = parse_date_form(name))
      return date_value_in_job(of_.run_, *form);
    if (name == "run")
      return of_.id_;
    auto dot = std::min(name.find('.'), name.size());
    auto what = name.substr(dot);
    auto job = of_.places_.find(name.substr(0, dot));
    if (job == of_.places_.end() || (what != ".state" && what != ".result"))
      return event_placeholder(of_.run_.event(), name, rule_);
    auto end = read_(job->second, what == ".result");
    if (what == ".state")
      return std::string{end.is_rejected ? "rejected" : state_name(end.state)};
    auto braces = in_quotes("{{" + std::string{name} + "}}");
    if (end.state != proto::SUCCEEDED && !end.is_rejected)
      return error{ec::not_found, braces + " has no value: that job "
                                    + std::string{state_verb(end.state)} + " "
                                    + state_name(end.state)};
    if (!end.result_lost.empty())
      return bad_input(braces + " is lost: " + end.result_lost);
    return std::move(end.result);
  }

private:
  const job_maker& of_;

  const job_end_reader& read_;

  missing_field rule_;
};

// -- job_maker ----------------------------------------------------------------

job_maker::job_maker(proto::TaskSpec run, std::string id, size_t max_payload)
  : run_(std::move(*run.mutable_flow())),
    product_(run.product()),
    run_as_(run.run_as()),
    priority_(run.priority()),
    id_(std::move(id)),
    key_(run.idempotency_key()),
    max_bytes_(max_payload + spare_bytes),
    run_bytes_(run_.ByteSizeLong()),
    find_(finder_of(run_)) {
  for (auto i = 0; i < run_.flow().jobs_size(); ++i) {
    auto& x = run_.flow().jobs(i);
    places_.emplace(x.name(), static_cast<uint32_t>(i));
    followed_.insert(x.each().begin(), x.each().end());
  }
}

result<std::vector<run_graph::rule>> job_maker::rules() const {
  COPPICE_TRY(check_flows_below(run_.flow(), find_));
  std::vector<run_graph::rule> out;
  auto plan = COPPICE_TRY(order_jobs(run_.flow()));
  for (auto& x : plan.jobs) {
    auto& job = run_.flow().jobs(x.place);
    proto::Split single;
    single.set_count(1);
    single.set_max_failed(job.task().split().max_failed());
    auto may_fail
      = job.may_fail() || (!is_split(job) && count_may_fail(single) > 0);
    out.push_back({std::move(x.after), job.run_if(), may_fail, x.leading});
    out.back().has_attempts_in_key = has_attempts_in_key(run_, job);
    for (auto& name : job.each())
      if (auto found = places_.find(name); found != places_.end())
        out.back().each.push_back(found->second);
  }
  return out;
}

result<std::optional<proto::TaskSpec>>
job_maker::make(uint32_t place, const job_end_reader& read, size_t& work,
                const std::vector<proto::SpecChange>& changes) const {
  values compared{*this, read, missing_field::is_empty};
  text_filler for_conditions{std::ref(compared), max_bytes_};
  auto needed = is_needed(job(place), for_conditions);
  work += for_conditions.spent() + run_.event().size();
  if (!needed)
    return needed.error();
  if (!needed.value())
    return std::optional<proto::TaskSpec>{};
  values known{*this, read};
  text_filler with{std::ref(known), max_bytes_ - for_conditions.spent(),
                   places_.contains("item")};
  auto is_run = !job(place).flow().empty();
  auto out = changes.empty() || is_run
               ? make_job(job(place), read, with)
               : make_job(with_changes(job(place), changes), read, with);
  if (out && out.value() && is_run)
    for (auto& x : changes)
      apply_change(x, *out.value());
  if (out && out.value() && has_files(out.value()->exec()))
    name_sources(read, *out.value()->mutable_exec()->mutable_files());
  work += with.spent();
  if (out && out.value())
    work += out.value()->ByteSizeLong();
  else if (!out && is_run)
    work += run_bytes_; // It may have copied all nested flows in vain.
  return out;
}

result<> job_maker::fill_change(proto::SpecChange& x,
                                const job_end_reader& read,
                                bool has_pieces) const {
  using pass = text_filler::pass;
  values known{*this, read};
  return text_filler{std::ref(known), max_bytes_, places_.contains("item")}
    .fill_payload(*x.mutable_values(), has_pieces ? pass::job : pass::only);
}

result<std::optional<proto::TaskSpec>>
job_maker::make_job(const proto::FlowJob& x, const job_end_reader& read,
                    text_filler& with) const {
  auto out = COPPICE_TRY(x.flow().empty() ? make_task(x, read, with)
                                          : make_run(x, with));
  out.set_name(x.name());
  if (x.run_if() == proto::ALWAYS && !out.timeouts().has_total())
    out.mutable_timeouts()->mutable_total()->set_seconds(always_timeout_s);
  COPPICE_TRY(set_start(x, out));
  return std::optional{std::move(out)};
}

void job_maker::name_sources(const job_end_reader& read,
                             proto::TaskFiles& x) const {
  for (auto& input : *x.mutable_inputs())
    if (auto job = places_.find(input.job()); job != places_.end())
      input.set_job_id(read(job->second, false).id);
}

result<bool> job_maker::is_needed(const proto::FlowJob& x,
                                  text_filler& with) const {
  for (auto& text : x.when())
    if (auto found = evaluate_condition(text, with); !found || !found.value())
      return found;
  return true;
}

result<proto::TaskSpec> job_maker::make_run(const proto::FlowJob& x,
                                            text_filler& with) const {
  auto* flow = find_(x.flow());
  if (!flow)
    return bad_input("there is no flow " + in_quotes(x.flow()));
  flow_parameters given;
  for (auto& [name, text] : x.with()) {
    auto filled = COPPICE_TRY(with.fill(text));
    given[name] = std::move(filled);
  }
  auto made = start_flow(*flow, given,
                         {run_.scheduled().seconds(), run_.zone()}, find_);
  if (made) {
    made.value().mutable_flow()->set_event(run_.event());
    made.value().mutable_flow()->set_fresh(run_.fresh());
  }
  if (made && made.value().priority() == 0)
    made.value().set_priority(priority_);
  if (made && x.run_if() == proto::ALWAYS
      && to_milliseconds(flow->timeout()).count() == 0)
    made.value().mutable_timeouts()->clear_total();
  if (made && !run_as_.owner().empty())
    *made.value().mutable_run_as() = run_as_;
  if (made)
    apply_run_options(x.options(), made.value());
  return made;
}

result<proto::TaskSpec> job_maker::make_task(const proto::FlowJob& x,
                                             const job_end_reader& read,
                                             text_filler& with) const {
  auto out = x.task();
  out.set_product(product_);
  out.clear_run_as();
  if (!run_as_.owner().empty())
    *out.mutable_run_as() = run_as_;
  if (out.priority() == 0)
    out.set_priority(priority_);
  out.clear_split();
  add_script_variables(run_.flow(), out);
  if (is_split(x))
    *out.mutable_split() = COPPICE_TRY(split_of(x, read, with));
  if (out.split().count() > 0 && out.split().stored_items().empty()
      && out.exec().script().contains(item_variable))
    return bad_input("split: is a number of pieces, so the script gets no "
                     "COPPICE_ITEM; give a JSON list");
  using pass = text_filler::pass;
  COPPICE_TRY(with.fill_payload(out, out.has_split() ? pass::job : pass::only));
  return out;
}

result<proto::Split> job_maker::split_of(const proto::FlowJob& x,
                                         const job_end_reader& read,
                                         text_filler& with) const {
  auto& own = x.task().split();
  // With `split_files`, the items come when the inputs are gathered.
  proto::Split out;
  if (!x.each().empty()) {
    auto first = places_.find(x.each(0));
    auto end = first == places_.end() ? job_end{} : read(first->second, false);
    if (!end.read_split)
      return bad_input("each: the job " + in_quotes(x.each(0))
                       + " has no pieces");
    out = end.read_split();
  } else if (!x.split().empty()) {
    out = COPPICE_TRY(make_split(x.split(), with));
  } else if (!own.stored_items().empty()) {
    out.set_stored_items(own.stored_items());
    out.set_count(own.count());
  }
  if (x.each().empty())
    out.set_piece_name(own.piece_name());
  out.set_max_failed(own.max_failed());
  *out.mutable_each() = x.each();
  out.set_is_followed(followed_.contains(x.name()));
  return out;
}

result<> job_maker::set_start(const proto::FlowJob& x,
                              proto::TaskSpec& out) const {
  auto& text = x.not_before();
  if (text.empty())
    return ok();
  if (auto time = parse_time_of_day(text)) {
    auto clock = COPPICE_TRY(zone_of(run_));
    auto scheduled = run_.scheduled().seconds();
    auto local = clock.to_local(scheduled);
    auto today = local - local % job_day_s;
    auto at = clock.from_local(today + *time);
    out.mutable_not_before()->set_seconds(
      at < scheduled ? clock.from_local(today + job_day_s + *time) : at);
    return ok();
  }
  auto pause = COPPICE_TRY(parse_duration(text));
  *out.mutable_delay() = to_proto(pause);
  return ok();
}

result<std::string> job_maker::result_of_run(const job_end_reader& read) const {
  values known{*this, read};
  auto out
    = text_filler{std::ref(known), spare_bytes}.fill(run_.flow().result());
  if (!out && out.error().code == ec::not_found)
    return std::string{};
  return out;
}

// -- texts --------------------------------------------------------------------

result<> check_not_before(const std::string& text) {
  if (text.empty() || parse_time_of_day(text))
    return ok();
  if (auto pause = parse_duration(text);
      pause && pause.value() <= max_stated_duration)
    return ok();
  return bad_input(in_quotes(text)
                   + " is neither a pause, such as 10m, nor a time of day, such"
                     " as 06:00");
}

} // namespace coppice
