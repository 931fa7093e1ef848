// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/trigger/run_renewal.hpp"

#include "runtime/flow/flow_plan.hpp"
#include "runtime/flow/flow_start.hpp"
#include "runtime/flow/nested_flows.hpp"
#include "runtime/spec/option_fields.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/stable_hash.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/message_text.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/trigger/firing.hpp"
#include "runtime/trigger/run_replacements.hpp"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

namespace coppice {

namespace {

error cannot_renew(std::string why) {
  return {ec::conflict, std::move(why)};
}

/// Returns the flow with this name, or the one made of a trigger's task.
/// @param made Storage for the latter.
const proto::Flow* find_latest(const definition_list& xs,
                               const std::string& name, proto::Flow& made) {
  for (auto& x : xs)
    if (x.has_flow() && x.flow().name() == name)
      return &x.flow();
    else if (x.trigger().has_task() && x.trigger().name() == name)
      return flow_of(x.trigger(), nullptr, made);
  return nullptr;
}

uint64_t digest_of_flow(proto::Flow x) {
  x.clear_trigger();
  auto& jobs = *x.mutable_jobs();
  std::sort(jobs.pointer_begin(), jobs.pointer_end(),
            [](auto* a, auto* b) { return a->name() < b->name(); });
  return stable_hash(canonical_bytes(x));
}

uint64_t digest_with_nested(const proto::Flow& x, const flow_finder& find) {
  auto out = digest_of_flow(x);
  if (auto nested = nested_flows(x, find))
    for (auto* flow : nested.value())
      out += digest_of_flow(*flow);
  return out;
}

std::string name_job(const proto::Flow& flow, const std::string& job) {
  return "job " + in_quotes(job) + " of " + flow.name();
}

/// Returns *latest* with its jobs in the order of *old*.
result<proto::Flow> align_jobs(const proto::Flow& old,
                               const proto::Flow& latest) {
  std::map<std::string, const proto::FlowJob*> left;
  for (auto& job : latest.jobs())
    left.emplace(job.name(), &job);
  auto out = latest;
  out.clear_jobs();
  for (auto& job : old.jobs()) {
    auto found = left.extract(job.name());
    if (!found)
      return cannot_renew(name_job(old, job.name()) + " was removed");
    if (found.mapped()->flow() != job.flow())
      return cannot_renew("'flow' has changed in " + name_job(old, job.name()));
    *out.add_jobs() = *found.mapped();
  }
  if (!left.empty())
    return cannot_renew(name_job(old, left.begin()->first) + " was added");
  auto plan = COPPICE_TRY(order_jobs(out));
  for (auto i = 0; i < out.jobs_size(); ++i)
    if (plan.jobs[static_cast<size_t>(i)].place != i)
      return cannot_renew(name_job(old, out.jobs(i).name())
                          + " now waits for a job that came after it");
  return out;
}

/// Updates one run to the latest definitions.
class run_renewal {
public:
  run_renewal(const proto::FlowRun& run, const definition_list& latest)
    : run_(run),
      latest_(latest) {
    // nop
  }

  /// Returns a new run for the same time, event, parameters and replacements.
  result<proto::TaskSpec> make() {
    if (run_.is_from_file())
      return cannot_renew("it was started from a file");
    COPPICE_TRY(add(run_.flow()));
    for (auto& flow : run_.flows())
      COPPICE_TRY(add(flow));
    auto out = start();
    if (!out)
      return out;
    auto& values = out.value().flow().parameters();
    // Sorted, so that the same refusal always names the same parameter.
    std::map<std::string, std::string> before{run_.parameters().begin(),
                                              run_.parameters().end()};
    for (auto& [name, value] : before)
      if (values.contains(name) && values.at(name) != value
          && !run_.parameter_errors().contains(name))
        return cannot_renew("the parameter " + in_quotes(name)
                            + " would get another value");
    COPPICE_TRY(replace_in_run(run_.replaced(), run_.flow(),
                               *out.value().mutable_flow()));
    return out;
  }

private:
  result<> add(const proto::Flow& old) {
    proto::Flow made;
    auto* flow = find_latest(latest_, old.name(), made);
    if (!flow)
      return cannot_renew(old.name() + " is not defined any more");
    auto aligned = COPPICE_TRY(align_jobs(old, *flow));
    flows_[old.name()] = std::move(aligned);
    return ok();
  }

  result<proto::TaskSpec> start() const {
    flow_finder find = [this](const std::string& name) {
      auto found = flows_.find(name);
      return found == flows_.end() ? nullptr : &found->second;
    };
    auto& flow = flows_.at(run_.flow().name());
    for (auto& row : latest_) {
      if (row.trigger().name() != run_.trigger()
          || row.trigger().flow() != flow.name())
        continue;
      auto trigger = row.trigger();
      trigger.mutable_schedule()->set_zone(run_.zone());
      return make_firing(trigger, time().seconds, find, run_.event());
    }
    auto out = start_flow(flow, given_for(flow), time(), find);
    if (out)
      *out.value().mutable_flow()->mutable_parameter_errors()
        = run_.parameter_errors();
    return out;
  }

  /// Returns the run's parameters that *flow* still has, except for those that
  /// may have come from a default which has changed.
  flow_parameters given_for(const proto::Flow& flow) const {
    flow_parameters out;
    for (auto& [name, value] : run_.parameters())
      if (auto now = flow.parameters().find(name);
          now != flow.parameters().end())
        if (now->second.empty() || !has_former_default(name, now->second))
          out[name] = value;
    return out;
  }

  bool has_former_default(const std::string& name,
                          const std::string& latest_default) const {
    auto& defaults = run_.flow().parameters();
    if (!defaults.contains(name) || defaults.at(name) == latest_default)
      return false;
    auto others = run_.parameters();
    others.erase(name);
    auto made = start_flow(run_.flow(), others, time(), finder_of(run_));
    return made
           && made.value().flow().parameters().at(name)
                == run_.parameters().at(name);
  }

  run_time time() const {
    return {run_.scheduled().seconds(), run_.zone()};
  }

  const proto::FlowRun& run_;

  const definition_list& latest_;

  /// The latest flows, with their jobs in the order of the run.
  std::map<std::string, proto::Flow> flows_;
};

} // namespace

definition_list definitions_in(const proto::Reply& x) {
  definition_list out;
  for (auto& item : x.flows().flows())
    *out.Add() = item.definition();
  return out;
}

uint64_t digest_of(const proto::FlowRun& x) {
  return x.has_replaced() ? x.stored_digest()
                          : digest_with_nested(x.flow(), finder_of(x));
}

std::string warn_of_change(const proto::RunOrigin& x,
                           const definition_list& latest) {
  auto find = [&latest](const std::string& name) -> const proto::Flow* {
    auto row = std::find_if(latest.begin(), latest.end(),
                            [&](auto& y) { return y.flow().name() == name; });
    return row == latest.end() ? nullptr : &row->flow();
  };
  proto::Flow made;
  auto* flow = find_latest(latest, x.flow(), made);
  auto keeps = ", but run " + x.run() + " keeps the old definition";
  if (!flow)
    return x.flow() + " was removed" + keeps;
  if (digest_with_nested(*flow, find) == x.digest())
    return {};
  return x.flow() + " has changed" + keeps + "; once it has ended, 'coppice "
         + "retry --latest " + x.run() + "' uses the new one";
}

result<proto::TaskSpec> renew_run(const proto::TaskSpec& run,
                                  const definition_list& latest) {
  auto made = run_renewal{run.flow(), latest}.make();
  if (!made) {
    auto why = made.error().message;
    why.resize(std::min(why.size(), why.find(": add -p ")));
    return cannot_renew(why + "; start a new run, or retry without --latest");
  }
  auto& from = *made.value().mutable_flow();
  auto out = run;
  out.set_priority(made.value().priority());
  *out.mutable_retry() = made.value().retry();
  *out.mutable_timeouts() = made.value().timeouts();
  if (to_milliseconds(made.value().keep()) > to_milliseconds(out.keep()))
    *out.mutable_keep() = made.value().keep();
  out.mutable_flow()->mutable_flow()->Swap(from.mutable_flow());
  out.mutable_flow()->mutable_flows()->Swap(from.mutable_flows());
  out.mutable_flow()->mutable_parameters()->swap(*from.mutable_parameters());
  *out.mutable_flow()->mutable_parameter_errors() = from.parameter_errors();
  out.mutable_flow()->set_stored_digest(from.stored_digest());
  return out;
}

bool has_same_shape(const proto::TaskSpec& before, const proto::TaskSpec& now) {
  auto& x = before.split();
  auto& y = now.split();
  return before.kind() == now.kind() && before.has_split() == now.has_split()
         && x.count() == y.count() && x.stored_items() == y.stored_items()
         && std::ranges::equal(x.items(), y.items())
         && resumes(before.exec()) == resumes(now.exec());
}

bool may_keep_progress(proto::TaskSpec before, proto::TaskSpec now) {
  keep_only_result_fields(before);
  keep_only_result_fields(now);
  return google::protobuf::util::MessageDifferencer::Equals(before, now);
}

} // namespace coppice
