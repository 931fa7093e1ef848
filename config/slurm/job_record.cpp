// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/slurm/job_record.hpp"

#include "config/node/index_ranges.hpp"
#include "config/slurm/job_spec.hpp"
#include "config/slurm/job_variables.hpp"
#include "runtime/fill/placeholders.hpp"
#include "runtime/spec/dependencies.hpp"
#include "runtime/task/clocks.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <filesystem>

namespace coppice::slurm {

namespace {

/// Returns Slurm's job states with their abbreviations. Includes states that
/// never occur in Coppice, because scripts filter by them.
const variables& short_states() {
  static const variables out{
    {"PENDING", "PD"},      {"RUNNING", "R"},      {"COMPLETING", "CG"},
    {"COMPLETED", "CD"},    {"FAILED", "F"},       {"CANCELLED", "CA"},
    {"TIMEOUT", "TO"},      {"NODE_FAIL", "NF"},   {"OUT_OF_MEMORY", "OOM"},
    {"BOOT_FAIL", "BF"},    {"CONFIGURING", "CF"}, {"DEADLINE", "DL"},
    {"PREEMPTED", "PR"},    {"REQUEUED", "RQ"},    {"REQUEUE_FED", "RF"},
    {"REQUEUE_HOLD", "RH"}, {"RESIZING", "RS"},    {"RESV_DEL_HOLD", "RD"},
    {"REVOKED", "RV"},      {"SIGNALING", "SI"},   {"SPECIAL_EXIT", "SE"},
    {"STAGE_OUT", "SO"},    {"STOPPED", "ST"},     {"SUSPENDED", "S"}};
  return out;
}

/// Returns whether the command of the attempt was started.
bool has_run(const proto::Attempt& x) {
  return x.reason() != proto::REFUSED_BY_NODE
         && x.reason() != proto::NEVER_STARTED;
}

std::string state_of(const proto::Task& x) {
  auto& code = x.error().code();
  switch (x.state()) {
    case proto::WAITING:
      return "PENDING";
    case proto::LEASED:
    case proto::RUNNING:
      return x.cancel_requested() ? "COMPLETING" : "RUNNING";
    case proto::SUCCEEDED:
      return "COMPLETED";
    case proto::CANCELLED:
      return "CANCELLED";
    default:
      if (x.state() == proto::TIMED_OUT || code == attempt_timeout_code)
        return "TIMEOUT";
      if (code.starts_with("node_") || code == "lease_expired"
          || code == "restored")
        return "NODE_FAIL";
      return code == "out_of_memory" ? "OUT_OF_MEMORY" : "FAILED";
  }
}

std::string slurm_reason_of(const proto::Task& x, const std::string& state) {
  static const variables after_end{{"FAILED", "NonZeroExitCode"},
                                   {"TIMEOUT", "TimeLimit"},
                                   {"NODE_FAIL", "NodeDown"},
                                   {"OUT_OF_MEMORY", "OutOfMemory"}};
  if (state != "PENDING")
    return value_in(after_end, state, "None");
  if (x.paused())
    return "JobHeldUser";
  if (x.reason() == proto::DEPENDENCIES)
    return std::ranges::any_of(x.dependencies(), is_blocked)
             ? "DependencyNeverSatisfied"
             : "Dependency";
  if (x.due_ms() != 0)
    return "BeginTime";
  switch (x.wait().cause()) {
    case proto::QueueWait::NO_NODE:
      return "ReqNodeNotAvail";
    case proto::QueueWait::CAP:
      return "AssociationResourceLimit";
    case proto::QueueWait::POOL:
      return x.has_piece() || x.has_pieces() ? "JobArrayTaskLimit"
                                             : "Dependency";
    default:
      return "Resources";
  }
}

/// Returns STATUS:SIGNAL.
std::string exit_code_of(const proto::Task& x, const std::string& state) {
  constexpr std::string_view killed = "signal_";
  auto& code = x.error().code();
  if (state == "OUT_OF_MEMORY")
    return "0:125";
  if (state != "FAILED")
    return "0:0";
  return code.starts_with(killed)
           ? "0:" + code.substr(killed.size())
           : std::to_string(std::max(x.exit_status(), 1)) + ":0";
}

/// Converts STATUS:SIGNAL to the number that `wait` would return.
std::string wait_status_of(const std::string& exit_code) {
  auto parts = split_list(exit_code, ":");
  return std::to_string(parse_number(parts.front()).value_or(0) * 256
                        + parse_number(parts.back()).value_or(0));
}

std::string describe_dependencies(const proto::Task& x) {
  words out;
  for (auto& y : x.dependencies())
    if (auto id = parse_task_id(y.id()))
      out.push_back((y.needs() == proto::ALL_ENDED    ? "afterany:"
                     : y.needs() == proto::ANY_FAILED ? "afternotok:"
                                                      : "afterok:")
                    + job_number(id.value())
                    + (is_blocked(y) ? "(failed)" : "(unfulfilled)"));
  return out.empty() ? "(null)" : join_list(out);
}

/// Replaces `{{brace}}` with `{` if *text* belongs to a distributed job.
std::string plain_text(const proto::TaskSpec& spec, const std::string& text) {
  auto value = [](std::string_view name) {
    return std::optional<std::string_view>{name == "brace" ? "{" : ""};
  };
  auto filled = spec.has_split() ? fill_in(text, value) : text;
  return filled ? filled.value() : text;
}

/// Returns the nodes of the latest attempt, in the order of their ranks.
words nodes_of(const proto::Task& x, const proto::Attempt& last) {
  words out;
  for (auto& rank : x.gang().ranks())
    out.push_back(rank.node());
  return out.empty() ? words{last.node()} : out;
}

void add_times(const proto::Task& x, int64_t now, job_record& out) {
  auto& last = x.attempts().empty() ? proto::Attempt::default_instance()
                                    : *x.attempts().rbegin();
  auto has_started
    = x.state() != proto::WAITING && last.number() > 0 && has_run(last);
  out.submitted = x.submitted_ms() / 1'000;
  out.ended = has_ended(x.state()) ? x.changed_ms() / 1'000 : 0;
  out.started
    = has_started ? std::max(last.started_ms(), last.leased_ms()) / 1'000 : 0;
  out.time_limit = x.spec().timeouts().attempt().seconds();
  auto elapsed
    = has_started
        ? std::max<int64_t>((out.ended != 0 ? out.ended : now) - out.started, 0)
        : 0;
  auto date = [](int64_t time, const char* none) {
    return time == 0 ? none : format_date(time);
  };
  auto limit = [&](int64_t seconds, bool has_hours) {
    return out.time_limit == 0 ? "UNLIMITED"
                               : format_slurm_duration(seconds, has_hours);
  };
  auto expected_end = out.ended == 0 && has_started && out.time_limit > 0
                        ? out.started + out.time_limit
                        : out.ended;
  auto cpu_seconds = elapsed * std::max(x.spec().weight(), 1u)
                     * std::max(x.spec().exec().nodes(), 1u);
  auto nodes = join_list(nodes_of(x, last));
  // The end of a wait for dependencies or for a release is not recorded.
  auto is_delayed = x.spec().paused() || x.spec().after_size() > 0
                    || x.spec().after_any_size() > 0
                    || x.spec().after_failure_size() > 0;
  auto eligible = std::max(out.submitted, x.spec().not_before().seconds());
  out.fields.merge(variables{
    {"submit", date(out.submitted, "")},
    {"eligible", date(is_delayed ? 0 : eligible, "")},
    {"start", date(out.started, "Unknown")},
    {"end", date(out.ended, "Unknown")},
    {"starttime", date(out.started, "N/A")},
    {"endtime", date(expected_end, "N/A")},
    {"timeused", format_slurm_duration(elapsed, false)},
    {"elapsed", format_slurm_duration(elapsed, true)},
    {"elapsedraw", std::to_string(elapsed)},
    {"shortlimit", limit(out.time_limit, false)},
    {"timelimit", limit(out.time_limit, true)},
    {"timeleft", limit(out.time_limit - elapsed, false)},
    {"timelimitraw",
     out.time_limit == 0 ? "UNLIMITED" : std::to_string(out.time_limit / 60)},
    {"cputime", format_slurm_duration(cpu_seconds, true)},
    {"cputimeraw", std::to_string(cpu_seconds)},
    {"totalcpu",
     format_slurm_duration(static_cast<int64_t>(last.cpu_ms() / 1'000), true)},
    {"peakmemory", std::to_string(last.peak_memory_bytes() >> 10) + 'K'},
    {"batchnode", has_started ? last.node() : ""},
    {"node", has_started ? nodes : ""},
    {"nodelist", has_started ? nodes : "None assigned"}});
}

void add_resources(const proto::TaskSpec& x, const variables& env,
                   job_record& out) {
  auto& asked = x.exec().resources();
  auto nodes = std::max(x.exec().nodes(), 1u);
  auto cpus = std::to_string(std::max({x.weight(), asked.cpus(), 1u}) * nodes);
  auto memory = format_memory(asked.ram_bytes() >> 20);
  auto per_cpu = parse_number(value_in(env, "SLURM_MEM_PER_CPU"));
  auto gpus = std::to_string(asked.gpus());
  auto tres
    = "cpu=" + cpus
      + (asked.gpus() > 0 ? ",gres/gpu=" + std::to_string(asked.gpus() * nodes)
                          : "")
      + (asked.ram_bytes() > 0
           ? ",mem=" + format_memory((asked.ram_bytes() >> 20) * nodes)
           : "")
      + ",node=" + std::to_string(nodes);
  out.fields.merge(variables{
    {"cpus", cpus},
    {"alloccpus", out.started != 0 ? cpus : "0"},
    {"nodes", std::to_string(nodes)},
    {"tasks", value_in(env, "SLURM_NTASKS", std::to_string(nodes))},
    {"cpuspertask", value_in(env, "SLURM_CPUS_PER_TASK", "1")},
    {"memory", memory},
    {"minmemory", per_cpu ? format_memory(*per_cpu) : memory},
    {"gres", asked.gpus() > 0 ? "gres:gpu:" + gpus : "N/A"},
    {"tres", tres},
    {"alloctres", out.started != 0 ? tres : ""},
    {"priority", std::to_string(x.priority())},
    {"requeue", x.retry().retry_on() == proto::RETRY_NEVER ? "0" : "1"}});
}

void add_files(const proto::TaskSpec& x, variables env, job_record& out) {
  const std::filesystem::path folder = plain_text(x, x.exec().folder());
  env["SLURM_JOB_ID"] = out.fields["rawid"];
  env["SLURM_ARRAY_JOB_ID"] = out.fields["arrayjobid"];
  if (auto& index = out.fields["arraytaskid"]; parse_number(index))
    env["SLURM_ARRAY_TASK_ID"] = index;
  auto values = file_pattern_values(env);
  values.erase('N'); // Only the node knows the name of its machine.
  auto path = [&](const std::string& pattern) {
    return (folder / fill_file_pattern(pattern, values)).string();
  };
  auto output = value_in(env, output_variable);
  out.fields.merge(
    variables{{"workdir", folder},
              {"stdout", path(output)},
              {"stderr", path(value_in(env, error_variable, output))},
              {"stdin", path(value_in(env, input_variable, "/dev/null"))},
              {"command", value_in(env, script_variable,
                                   x.exec().argv_size() > 1
                                     ? plain_text(x, x.exec().argv(1))
                                     : "")}});
}

/// @param index The index of an array element, a list of indexes in brackets,
///              or empty for a plain job.
job_record describe(const proto::Task& x, const task_id& array,
                    const std::string& index, int64_t now) {
  auto id = parse_task_id(x.id());
  job_record out;
  out.first_task = out.task = id ? id.value() : task_id{};
  out.priority = x.spec().priority();
  out.state = state_of(x);
  out.attempt = x.attempt();
  variables env;
  for (auto& [name, value] : x.spec().exec().env())
    env[name] = plain_text(x.spec(), value);
  auto is_cancelled = out.state == "CANCELLED" || out.state == "COMPLETING";
  auto is_by_owner = std::ranges::any_of(x.actions(), [&](auto& y) {
    return y.kind() == proto::TaskAction::CANCELLED && y.by() == x.owner();
  });
  auto runs = count_past_runs(x);
  auto number = job_number(out.task);
  out.fields
    = {{"id", index.empty() ? number : job_number(array) + '_' + index},
       {"rawid", number},
       {"arrayjobid", index.empty() ? number : job_number(array)},
       {"arraytaskid", index.empty() ? "N/A" : split_list(index, "[]").at(0)},
       {"name", x.name()},
       {"user", value_in(env, "SLURM_JOB_USER")},
       {"owner", x.owner().substr(0, x.owner().find('?'))},
       {"uid", value_in(env, uid_variable)},
       {"partition", value_in(env, "SLURM_JOB_PARTITION")},
       {"account", value_in(env, "SLURM_JOB_ACCOUNT")},
       {"qos", value_in(env, "SLURM_JOB_QOS")},
       {"comment", value_in(env, comment_variable)},
       {"wckey", value_in(env, "SLURM_WCKEY")},
       {"cluster", "coppice"},
       {"state", out.state},
       {"shortstate", value_in(short_states(), out.state)},
       {"accountingstate", !is_cancelled ? out.state
                           : is_by_owner
                             ? "CANCELLED by " + value_in(env, uid_variable)
                             : "CANCELLED"},
       {"reason", slurm_reason_of(x, out.state)},
       {"exitcode", exit_code_of(x, out.state)},
       {"waitstatus", wait_status_of(exit_code_of(x, out.state))},
       {"dependency", describe_dependencies(x)},
       {"restarts",
        std::to_string(has_ended(x.state()) && runs > 0 ? runs - 1 : runs)}};
  add_times(x, now, out);
  add_resources(x.spec(), env, out);
  add_files(x.spec(), std::move(env), out);
  return out;
}

/// Returns a task that stands for any piece of *job* that has not started.
proto::Task unstarted_piece(proto::Task job) {
  job.mutable_spec()->mutable_split()->clear_items();
  job.clear_attempts();
  job.set_attempt(0);
  job.set_state(has_ended(job.state()) || job.cancel_requested()
                  ? proto::CANCELLED
                  : proto::WAITING);
  return job;
}

} // namespace

bool is_slurm_job(const proto::Task& x) {
  return x.has_spec() ? x.spec().exec().env().count(uid_variable) > 0
                      : x.command().starts_with(std::string{job_mark} + ' ');
}

std::string parse_job_state(std::string_view name) {
  auto wanted = to_lower(name);
  for (auto& [state, short_name] : short_states())
    if (wanted == to_lower(state) || wanted == to_lower(short_name))
      return state;
  return {};
}

uint32_t count_past_runs(const proto::Task& x) {
  return static_cast<uint32_t>(std::ranges::count_if(x.attempts(), [](auto& y) {
    return has_ended(y.outcome()) && has_run(y);
  }));
}

std::vector<uint32_t> array_indexes(const proto::Task& x) {
  auto& env = x.spec().exec().env();
  auto text = env.count(array_variable) > 0 ? env.at(array_variable) : "";
  auto out = parse_index_ranges(text.substr(0, text.find('%')), max_array_size);
  return out ? out.value() : std::vector<uint32_t>{};
}

bool has_own_record(const proto::Task& job, const proto::Task& piece) {
  return piece.attempt() > 0 || piece.paused() != job.paused()
         || (has_ended(piece.state()) && !job.cancel_requested());
}

job_record describe_job(const proto::Task& x, int64_t now) {
  return describe(x, {}, "", now);
}

std::vector<job_record>
describe_array(const proto::Task& job,
               const std::map<uint32_t, proto::Task>& pieces,
               const array_selection& view, int64_t now) {
  auto indexes = array_indexes(job);
  auto id = parse_task_id(job.id());
  if (!id || indexes.empty())
    return {};
  auto array = id.value();
  std::string limit;
  for (auto& pool : job.spec().pools())
    if (pool.starts_with(array_pool_prefix))
      limit = '%' + pool.substr(pool.rfind(':') + 1);
  auto is_throttled
    = limit.size() > 1
      && job.pieces().running() >= parse_number(limit.substr(1));
  auto unstarted = unstarted_piece(job);
  std::vector<job_record> out;
  auto add = [&](const proto::Task& x, const std::string& index) {
    auto& reason
      = out.emplace_back(describe(x, array, index, now)).fields["reason"];
    if (is_throttled && reason == "Resources")
      reason = "JobArrayTaskLimit";
  };
  auto id_of = [&](uint32_t piece) {
    return task_id{array.product, array.binding, array.sequence + 1 + piece};
  };
  std::vector<uint32_t> rest;
  uint32_t first_of_rest = 0;
  for (uint32_t i = 0; i < indexes.size(); ++i) {
    if (!view.indexes.empty()
        && !std::ranges::binary_search(view.indexes, indexes[i]))
      continue;
    auto piece = pieces.find(i);
    if (piece != pieces.end() && has_own_record(job, piece->second)) {
      add(piece->second, std::to_string(indexes[i]));
    } else if (view.expands || !view.indexes.empty()) {
      unstarted.set_id(to_string(id_of(i)));
      add(unstarted, std::to_string(indexes[i]));
    } else {
      if (rest.empty())
        first_of_rest = i;
      rest.push_back(indexes[i]);
    }
  }
  if (!rest.empty()) {
    add(unstarted, '[' + format_index_ranges(rest) + limit + ']');
    out.back().first_task = id_of(first_of_rest);
  }
  return out;
}

job_record batch_step_of(job_record x) {
  auto& fields = x.fields;
  for (auto* name : {"id", "rawid"})
    fields[name] += ".batch";
  for (auto* name :
       {"user", "uid", "partition", "timelimit", "timelimitraw", "memory",
        "workdir", "comment", "reason", "wckey", "qos", "priority"})
    fields.erase(name);
  fields["name"] = "batch";
  fields["maxrss"] = x.ended != 0 ? fields["peakmemory"] : "";
  fields["steptasks"] = "1";
  auto was_stopped
    = x.state == "TIMEOUT" || x.state == "CANCELLED" || x.state == "NODE_FAIL";
  if (was_stopped)
    fields["exitcode"] = "0:15";
  if (was_stopped || x.state == "COMPLETING"
      || (x.state == "FAILED" && fields["exitcode"].starts_with("0:")))
    fields["accountingstate"] = "CANCELLED";
  return x;
}

} // namespace coppice::slurm
