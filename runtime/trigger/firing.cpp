// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/trigger/firing.hpp"

#include "runtime/event/event_data.hpp"
#include "runtime/fill/placeholders.hpp"
#include "runtime/fill/text_filler.hpp"
#include "runtime/flow/flow_plan.hpp"
#include "runtime/flow/flow_values.hpp"
#include "runtime/flow/run_dates.hpp"
#include "runtime/spec/payload_check.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/stable_hash.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/trigger/firing_place.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace coppice {

namespace {

/// No local time is further from UTC.
constexpr int64_t widest_offset_s = 86'400;

/// Name of the only job in a flow that was made of a task.
constexpr auto only_job = "task";

constexpr size_t day_bytes = 10;

/// Separates the time in a key from the event.
constexpr char event_mark = '!';

/// Takes the place of the event in the key of a repetition.
constexpr std::string_view again_mark = "!again-";

std::string prefix_of(const std::string& trigger) {
  return "@" + trigger + "/";
}

bool is_digit(char c) {
  return c >= '0' && c <= '9';
}

/// Returns the part of a key after the name of the trigger.
std::string_view time_in(std::string_view key) {
  // The name of a time zone may have a slash, too.
  auto slash = key.rfind('/', key.find('['));
  return key.starts_with('@') && slash != std::string_view::npos
           ? key.substr(slash + 1)
           : std::string_view{};
}

/// Removes the job of a trigger's task from the key with which *text* begins.
/// Returns whether the key belongs to that job.
bool drop_only_job(std::string& text) {
  auto job = std::string{"jobs."} + only_job;
  if (!text.starts_with(job))
    return false;
  text.erase(0, job.size());
  text = text.starts_with('.') ? text.substr(1) : "command" + text;
  return true;
}

std::string result_of_only_job() {
  return std::string{"{{"} + only_job + ".result}}";
}

/// Returns the value of a placeholder in `with`, or `not_found`.
result<std::string> firing_value(const proto::FlowRun& run,
                                 std::string_view name,
                                 missing_field rule = missing_field::is_empty) {
  auto form = parse_date_form(name);
  return form ? date_value(run, *form)
              : event_placeholder(run.event(), name, rule);
}

/// Fills values into the parameters. A stored trigger may have a name without a
/// value, which stays as it is. A missing field of the event is empty, for
/// conditions, and goes into the `parameter_errors` of *run*, for all else.
result<> fill_parameters(proto::FlowRun& run, flow_parameters& xs) {
  text_filler with{[&](auto name) { return firing_value(run, name); },
                   max_filled_bytes};
  for (auto& [name, text] : xs) {
    std::string out;
    for (auto& part : cut_at_placeholders(text)) {
      auto filled = with.fill(part.source);
      if (!filled && filled.error().code != ec::not_found)
        return filled.error();
      out += filled ? filled.value() : part.source;
      if (filled && filled.value().empty())
        if (auto value = firing_value(run, part.text, missing_field::fails);
            !value)
          run.mutable_parameter_errors()->insert({name, value.error().message});
    }
    text = std::move(out);
  }
  return ok();
}

result<> check_with_text(const std::string& key, const std::string& text) {
  for (auto& part : cut_at_placeholders(text))
    if (part.is_name && !firing_value({}, part.text))
      return error{ec::invalid_argument,
                   key + ": " + in_quotes(part.source)
                     + " has no value here; use {{date}}, {{time}} or "
                       "{{event.NAME}}, or write {{{{ for literal braces"};
  return ok();
}

/// Keeps the timeout that a run has without `Trigger.has_no_run_limit` from
/// cutting its only task short.
void make_room_for(const proto::TaskSpec& task, proto::TaskSpec& run) {
  // The time of a task counts from its first lease, that of its run earlier.
  constexpr std::chrono::hours room_to_wait{24};
  if (!task.timeouts().has_total())
    return;
  auto own = to_milliseconds(task.timeouts().total());
  auto& total = *run.mutable_timeouts()->mutable_total();
  if (own.count() == 0)
    total = to_proto(max_stated_duration);
  else if (own + room_to_wait > to_milliseconds(total))
    total = to_proto(std::min(own + room_to_wait, max_stated_duration));
}

/// Makes the commands of a run end with their node's process, as its services
/// do.
void tie_to_node(proto::FlowRun& x) {
  auto tie = [](proto::Flow& flow) {
    for (auto& job : *flow.mutable_jobs())
      if (job.task().has_exec())
        job.mutable_task()->mutable_exec()->set_ends_with_node(true);
  };
  tie(*x.mutable_flow());
  for (auto& flow : *x.mutable_flows())
    tie(flow);
}

} // namespace

std::string firing_key(const std::string& trigger, int64_t seconds,
                       const time_zone& zone) {
  auto text = zone.local_text(seconds);
  if (text.ends_with(":00"))
    text.resize(text.size() - 3);
  if (zone.is_repeated(seconds))
    text += zone.format(seconds).substr(19);
  if (zone.name() != time_zone{}.name())
    text += "[" + zone.name() + "]";
  return prefix_of(trigger) + text;
}

std::string repeated_firing_key(const std::string& first, uint32_t n) {
  return first + std::string{again_mark} + std::to_string(n);
}

std::string firing_keys_of_day(const std::string& trigger, int64_t seconds,
                               const time_zone& zone) {
  return prefix_of(trigger) + zone.local_text(seconds).substr(0, day_bytes);
}

bool is_key_of_trigger(std::string_view key, const std::string& trigger) {
  return key.starts_with(prefix_of(trigger));
}

std::string event_key(const std::string& trigger, int64_t seconds,
                      const std::string& event) {
  return prefix_of(trigger) + time_zone{}.local_text(seconds) + event_mark
         + event;
}

std::string firing_keys_from(const std::string& trigger, int64_t seconds) {
  return prefix_of(trigger)
         + time_zone{}.local_text(
           std::max<int64_t>(seconds - widest_offset_s, 0));
}

std::string fired_by_hand(const std::string& trigger) {
  return prefix_of(trigger) + "~";
}

std::string_view day_of_firing(std::string_view key) {
  auto day = time_in(key).substr(0, day_bytes);
  auto is_day = day.size() == day_bytes && is_digit(day[0]) && day[4] == '-'
                && day[7] == '-' && is_digit(day[9]);
  return is_day ? day : std::string_view{};
}

std::optional<int64_t> time_of_firing(const std::string& key) {
  auto text = time_in(key);
  text = text.substr(0, text.find(event_mark));
  time_zone zone;
  if (auto bracket = text.find('['); bracket != std::string_view::npos) {
    auto named = text.substr(bracket + 1);
    if (named.ends_with(']'))
      named.remove_suffix(1);
    auto found = time_zone::find(named);
    if (!found)
      return std::nullopt;
    zone = found.value();
    text = text.substr(0, bracket);
  }
  auto out = zone.parse(text);
  return out ? std::optional{out.value()} : std::nullopt;
}

std::optional<date_time> local_time_of_firing(std::string_view key) {
  auto text = time_in(key);
  text = text.substr(0, text.find(again_mark));
  if (text.find(event_mark) != std::string_view::npos)
    return std::nullopt;
  return read_date_time(std::string{text.substr(0, text.find('['))});
}

proto::Trigger trigger_in(const proto::DefinitionRow& x) {
  if (x.has_trigger())
    return x.trigger();
  proto::Trigger out;
  out.set_name(x.flow().name());
  *out.mutable_schedule() = x.flow().trigger();
  out.set_flow(x.flow().name());
  return out;
}

const proto::Flow* flow_of(const proto::Trigger& x, const flow_finder& find,
                           proto::Flow& made) {
  if (!x.has_task())
    return find(x.flow());
  made.set_name(x.name());
  auto& job = *made.add_jobs();
  job.set_name(only_job);
  *job.mutable_task() = x.task();
  made.set_result(result_of_only_job());
  if (x.has_no_run_limit())
    made.mutable_timeout();
  return &made;
}

bool is_flow_of_task(const proto::Flow& x) {
  return x.jobs_size() == 1 && x.jobs(0).name() == only_job
         && x.result() == result_of_only_job();
}

result<proto::TaskSpec> make_firing(const proto::Trigger& x, int64_t seconds,
                                    const flow_finder& find,
                                    const std::string& event) {
  proto::Flow made;
  auto* flow = flow_of(x, find, made);
  if (!flow)
    return error{ec::not_found, "there is no flow " + in_quotes(x.flow())};
  proto::FlowRun now;
  now.mutable_scheduled()->set_seconds(seconds);
  now.set_zone(x.schedule().zone());
  now.set_event(event);
  auto with = x.with();
  COPPICE_TRY(fill_parameters(now, with));
  auto out = start_flow(*flow, with, {seconds, now.zone()}, find);
  if (!out)
    return out;
  out.value().mutable_flow()->set_event(event);
  *out.value().mutable_flow()->mutable_parameter_errors()
    = now.parameter_errors();
  if (!x.has_no_run_limit())
    make_room_for(x.task(), out.value());
  if (!service_of(x).empty())
    tie_to_node(*out.value().mutable_flow());
  return out;
}

int64_t delay_of(const proto::Trigger& x) {
  auto most = to_milliseconds(x.schedule().jitter()).count() / 1'000;
  return most == 0 ? 0
                   : static_cast<int64_t>(stable_hash(x.name())
                                          % static_cast<uint64_t>(most + 1));
}

result<> check_trigger(const proto::Trigger& x, const flow_finder& find) {
  auto refuse
    = [](const std::string& what) { return error{ec::invalid_argument, what}; };
  auto slash = x.name().find('/');
  if (slash == std::string::npos || !is_name(x.name().substr(0, slash), 128)
      || !is_name(x.name().substr(slash + 1), 64))
    return refuse("name: " + in_quotes(x.name())
                  + " is not PRODUCT/NAME; use letters, digits, . _ and -, at "
                    "most 128 for PRODUCT and 64 for NAME");
  COPPICE_TRY(check_place(x));
  if (x.has_task() && !x.flow().empty())
    return refuse("flow: a trigger starts a flow or a task, not both");
  if (x.task().has_request())
    if (auto okay = check_request(x.task().request()); !okay)
      return refuse("request: " + okay.error().message);
  if (!x.has_task() && x.flow().empty())
    return refuse(
      "command: is missing; set 'command', or 'flow' to start a flow");
  if (!x.flow().empty() && !find(x.flow()))
    return refuse("flow: there is no flow " + in_quotes(x.flow()));
  auto run = make_firing(x, 0, find);
  if (!run) {
    // The user wrote neither this job nor a command line.
    auto text = run.error().message;
    text.resize(std::min(text.size(), text.find(": add -p ")));
    if (x.has_task() && drop_only_job(text))
      return refuse(text);
    // Nobody passes parameters to a flow with a trigger of its own.
    if (x.flow() == x.name())
      return refuse("with: " + text + "; give it a default");
    return refuse("with: " + text);
  }
  if (is_for_nodes(x) && uses_files(run.value()))
    return refuse(
      "where: nodes start this trigger by themselves, even without "
      "a manager, so it cannot have inputs or outputs, a setup or an image");
  return ok();
}

result<> check_trigger_values(const proto::Trigger& x) {
  for (auto& [name, text] : x.with())
    COPPICE_TRY(check_with_text("with." + name, text));
  return ok();
}

result<> check_trigger_dates(const proto::Trigger& x) {
  for (auto& [name, text] : x.with())
    COPPICE_TRY(check_new_text("with." + name, text));
  proto::Flow made;
  if (x.has_task())
    flow_of(x, nullptr, made);
  auto okay = check_new_values(made);
  if (!okay)
    drop_only_job(okay.error().message);
  return okay;
}

} // namespace coppice
