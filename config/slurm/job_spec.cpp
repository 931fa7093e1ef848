// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/slurm/job_spec.hpp"

#include "config/node/index_ranges.hpp"
#include "config/slurm/allocation.hpp"
#include "config/slurm/gpu_binding.hpp"
#include "config/slurm/job_variables.hpp"
#include "runtime/attach/attach_rules.hpp"
#include "runtime/fill/payload_texts.hpp"
#include "runtime/fill/placeholders.hpp"
#include "runtime/sha256.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <filesystem>

namespace coppice::slurm {

namespace {

/// The task's script, which starts the wrapper; the user's job script is its
/// standard input. It avoids a shell, which would drop the variables that hold
/// exported Bash functions such as `module`.
constexpr auto start_wrapper
  = "#!/usr/bin/env -S ${COPPICE_PROGRAM} slurm wrap\n";

/// Number of times that Slurm requeues a job after its node fails.
constexpr uint32_t max_requeues = 5;

class job_translator {
public:
  job_translator(const parsed_options& options, const job_script& script,
                 const submitter& who, allocation resources)
    : options_(options),
      script_(script),
      who_(who),
      allocation_(std::move(resources)) {
    out_.warnings = allocation_.warnings;
    out_.notes = allocation_.notes;
    words usual;
    words others;
    for (auto& x : options.without_effect)
      (x == "account" || x == "qos" || x == "mail-user" ? usual : others)
        .push_back(x);
    if (!usual.empty())
      out_.notes.push_back(describe_without_effect(usual));
    if (!others.empty())
      out_.warnings.push_back(describe_without_effect(others));
  }

  result<translated_job> translate() {
    using self = job_translator;
    set_command();
    set_resources();
    set_resource_variables();
    set_gpu_binding();
    set_limits();
    for (auto step :
         {&self::set_files, &self::set_time_limit, &self::set_signal,
          &self::set_start, &self::set_dependencies, &self::set_policies,
          &self::store_notes, &self::check_texts, &self::set_array})
      COPPICE_TRY((this->*step)());
    export_variables();
    return std::move(out_);
  }

private:
  proto::TaskSpec& spec() {
    return out_.spec;
  }

  proto::ExecPayload& exec() {
    return *out_.spec.mutable_exec();
  }

  void set(const std::string& name, const std::string& value) {
    (*exec().mutable_env())[name] = value;
  }

  void set(const std::string& name, uint64_t value) {
    set(name, std::to_string(value));
  }

  void set_if_given(const std::string& name, const char* option) {
    if (options_.has(option))
      set(name, options_.text(option));
  }

  void set_command() {
    const std::filesystem::path here = who_.folder;
    auto name = options_.text(
      "job-name", std::filesystem::path{script_.name}.filename().native());
    spec().set_kind("exec");
    spec().set_name(clean_utf8(name, 128));
    spec().set_idempotency_key(who_.unique_key);
    exec().set_script(start_wrapper);
    exec().set_stdin(script_.text);
    exec().add_argv(std::string{job_mark});
    exec().add_argv(to_valid_utf8(script_.name));
    exec().mutable_argv()->Add(script_.arguments.begin(),
                               script_.arguments.end());
    exec().set_folder(options_.has("chdir") ? here / options_.text("chdir")
                                            : here);
    set("SLURM_JOB_NAME", to_valid_utf8(name));
    set("SLURM_JOB_USER", who_.user);
    set("SLURM_SUBMIT_DIR", who_.folder);
    set("SLURM_SUBMIT_HOST", who_.host);
    set(uid_variable, who_.uid);
    set(umask_variable, who_.umask);
    set_if_given("SLURM_JOB_ACCOUNT", "account");
    set_if_given("SLURM_JOB_QOS", "qos");
    set_if_given("SLURM_WCKEY", "wckey");
    set_if_given(comment_variable, "comment");
    if (script_.is_file)
      set(script_variable, to_valid_utf8((here / script_.name).native()));
    if (auto pwd = value_in(who_.environment, "PWD", who_.folder);
        pwd != who_.folder && is_valid_utf8(pwd))
      set(pwd_variable, pwd);
  }

  void set_resources() {
    auto& x = allocation_;
    // Not `cpus`, which would set OMP_NUM_THREADS.
    spec().set_weight(x.slots);
    spec().set_node(x.node);
    spec().mutable_labels()->Add(x.labels.begin(), x.labels.end());
    spec().mutable_exclude_nodes()->Add(x.excluded_nodes.begin(),
                                        x.excluded_nodes.end());
    exec().mutable_resources()->set_ram_bytes(x.ram_mib << 20);
    exec().mutable_resources()->set_gpus(x.gpus.count);
    exec().set_nodes(x.nodes > 1 ? x.nodes : 0);
    exec().set_ends_with_first_rank(x.nodes > 1);
  }

  void set_resource_variables() {
    auto& x = allocation_;
    auto has_tasks = options_.has("ntasks") || options_.has("ntasks-per-node")
                     || x.tasks > x.nodes;
    set("SLURM_JOB_PARTITION", x.partition);
    set("SLURM_CPUS_ON_NODE", x.slots);
    set("SLURM_JOB_CPUS_PER_NODE", describe_blocks(x.slots * x.nodes, x.nodes));
    auto max_tasks = static_cast<uint32_t>(
      x.slots / parse_number(options_.text("cpus-per-task")).value_or(1));
    set("SLURM_TASKS_PER_NODE",
        describe_blocks(has_tasks ? x.tasks : max_tasks * x.nodes, x.nodes));
    if (has_tasks) {
      set("SLURM_NTASKS", x.tasks);
      set("SLURM_NPROCS", x.tasks);
    }
    if (x.gpus.count > 0)
      set("SLURM_GPUS_ON_NODE", x.gpus.count);
    for (auto [name, option] :
         {std::pair{"SLURM_CPUS_PER_TASK", "cpus-per-task"},
          {"SLURM_CPUS_PER_GPU", "cpus-per-gpu"},
          {"SLURM_NTASKS_PER_NODE", "ntasks-per-node"},
          {"SLURM_GPUS", "gpus"},
          {"SLURM_GPUS_PER_NODE", "gpus-per-node"},
          {"SLURM_GPUS_PER_TASK", "gpus-per-task"}})
      set_if_given(name, option);
    if (options_.has("overcommit"))
      set("SLURM_OVERCOMMIT", "1");
    if (options_.has("mem"))
      set("SLURM_MEM_PER_NODE", x.ram_mib);
    for (auto [name, option] : {std::pair{"SLURM_MEM_PER_CPU", "mem-per-cpu"},
                                {"SLURM_MEM_PER_GPU", "mem-per-gpu"}})
      if (auto mib = parse_memory(options_.text(option)))
        set(name, *mib);
  }

  void set_gpu_binding() {
    if (options_.has("ntasks-per-gpu"))
      set("SLURM_GPU_BIND", "single:" + options_.text("ntasks-per-gpu"));
    set_if_given("SLURM_GPU_BIND", "gpu-bind");
    if (auto text = warning_for_gpu_binding(options_.text("gpu-bind"));
        !text.empty())
      out_.warnings.push_back(std::move(text));
  }

  void set_limits() {
    auto wanted = split_list(to_upper(options_.text("propagate")));
    auto wants_all = wanted.empty() || std::erase(wanted, "ALL") > 0;
    words limits;
    for (auto& [name, value] : who_.limits)
      if (std::erase(wanted, name) > 0 || wants_all)
        limits.push_back(name + '=' + value);
    set(limits_variable, join_list(limits));
    if (std::erase(wanted, "NONE"); !wanted.empty())
      out_.warnings.push_back("--propagate: there is no limit "
                              + in_quotes(wanted[0]));
  }

  result<> set_files() {
    auto mode = to_lower(options_.text("open-mode", "t"));
    if (!mode.starts_with('a') && !mode.starts_with('t'))
      return invalid_option("open-mode");
    set(open_mode_variable, mode.starts_with('a') ? "append" : "truncate");
    set(output_variable,
        options_.text("output", options_.has("array") ? "slurm-%A_%a.out"
                                                      : "slurm-%j.out"));
    set_if_given(error_variable, "error");
    set_if_given(input_variable, "input");
    return ok();
  }

  result<> set_time_limit() {
    auto seconds = parse_time_limit(options_.text("time", "0"));
    if (!seconds)
      return invalid_option("time");
    // Set even without a limit, so that only workers that have the wrapper get
    // the task.
    spec().mutable_timeouts()->mutable_attempt()->set_seconds(*seconds);
    spec().mutable_timeouts()->mutable_stop()->set_seconds(kill_wait.count());
    return ok();
  }

  /// Parses `[B:]SIGNAL[@SECONDS]`.
  result<> set_signal() {
    if (!options_.has("signal"))
      return ok();
    auto text = options_.text("signal");
    auto colon = text.find(':');
    auto at = text.find('@');
    auto targets = to_lower(text.substr(0, colon == text.npos ? 0 : colon));
    auto number
      = parse_signal(text.substr(0, at).substr(std::min(colon + 1, at)));
    auto seconds
      = parse_number(at == text.npos ? "60" : text.substr(at + 1), 65'535);
    if (!number || number.value() > max_step_signal || !seconds
        || targets.find_first_not_of("br") != text.npos)
      return invalid_option("signal");
    if (spec().timeouts().attempt().seconds() == 0)
      out_.warnings.emplace_back("--signal has no effect without --time");
    auto is_for_script = targets.find('b') != text.npos;
    auto& timeouts = *spec().mutable_timeouts();
    timeouts.set_warn_signal(std::to_string(
      number.value() + (is_for_script ? 0 : step_signal_offset)));
    timeouts.mutable_warn_before()->set_seconds(static_cast<int64_t>(*seconds));
    return ok();
  }

  result<> set_start() {
    spec().set_paused(options_.has("hold"));
    auto date = parse_date(options_.text("begin", "now"), who_.now, true);
    if (!date)
      return invalid_option("begin");
    if (*date > who_.now)
      spec().mutable_not_before()->set_seconds(*date);
    return ok();
  }

  result<> set_dependencies() {
    auto text = options_.text("dependency");
    if (text.find('?') != text.npos)
      return error{ec::conflict,
                   "Coppice does not support --dependency with '?'"};
    for (auto& entry : split_list(text))
      COPPICE_TRY(add_dependency(split_list(entry, ":")));
    set_if_given("SLURM_JOB_DEPENDENCY", "dependency");
    return ok();
  }

  result<> add_dependency(words parts) {
    if (parts.size() == 1 && parse_job_name(parts[0]))
      parts.insert(parts.begin(), "afterany");
    auto type = parts.empty() ? "" : to_lower(parts[0]);
    if (type == "singleton" && parts.size() == 1)
      return add_singleton();
    auto* ids = type == "afterok"      ? spec().mutable_after()
                : type == "afterany"   ? spec().mutable_after_any()
                : type == "afternotok" ? spec().mutable_after_failure()
                                       : nullptr;
    if (!ids || parts.size() < 2)
      return error{ec::conflict,
                   "Job dependency problem: Coppice supports afterok:ID, "
                   "afterany:ID, afternotok:ID and singleton"};
    for (size_t i = 1; i < parts.size(); ++i) {
      auto found = COPPICE_TRY(who_.find_tasks(parts[i]));
      ids->Add(found.begin(), found.end());
    }
    return ok();
  }

  result<> add_singleton() {
    auto earlier = COPPICE_TRY(who_.find_same_name_jobs(spec().name()));
    spec().mutable_after_any()->Add(earlier.begin(), earlier.end());
    // A pool of size 1 keeps jobs that are submitted at the same moment from
    // running together.
    sha256 hash;
    hash.update(who_.user + ' ' + spec().name());
    spec().add_pools("singleton-" + hash.finish().substr(0, 16) + ":1");
    return ok();
  }

  result<> set_policies() {
    auto may_requeue = true;
    for (auto& [name, value] : options_.given)
      may_requeue = name == "requeue" || (may_requeue && name != "no-requeue");
    spec().mutable_retry()->set_retry_on(may_requeue ? proto::RETRY_ON_LOSS
                                                     : proto::RETRY_NEVER);
    spec().mutable_retry()->set_attempts(1 + max_requeues);
    for (auto& type : options_.list("mail-type"))
      spec().set_notify(to_lower(type) != "none");
    if (spec().notify() && !options_.has("mail-user"))
      out_.notes.emplace_back("--mail-type sends no mail; the end of the "
                              "job is an event that a trigger can wait for");
    auto nice = options_.text("nice", "0");
    auto is_negative = nice.starts_with('-');
    auto amount
      = parse_number(nice.empty() ? "100" : nice.substr(is_negative ? 1 : 0));
    if (!amount)
      return invalid_option("nice");
    spec().set_priority(*amount == 0 ? 0 : is_negative ? 1 : -1);
    return ok();
  }

  result<> store_notes() {
    if (!out_.notes.empty())
      set(notes_variable, join_list(out_.notes, "\n"));
    return ok();
  }

  result<> check_texts() {
    result<> out = ok();
    for_each_text(spec(), [&](const char*, std::string& text) {
      if (!is_valid_utf8(text))
        out = error{ec::conflict, in_quotes(text) + " is not valid UTF-8"};
    });
    return out;
  }

  result<> set_array() {
    if (!options_.has("array"))
      return ok();
    if (allocation_.nodes > 1)
      return error{ec::conflict, "Coppice runs each element of an array on a "
                                 "single node, but these need "
                                   + std::to_string(allocation_.nodes)
                                   + "; submit them as separate jobs"};
    auto text = options_.text("array");
    if (text.starts_with('[') && std::ranges::count(text, ']') == 1)
      text.erase(text.find(']'), 1).erase(0, 1);
    text = join_list(split_list(text));
    auto percent = text.find('%');
    auto indexes = parse_index_ranges(text.substr(0, percent), max_array_size);
    auto limit = parse_number(
      percent == text.npos ? "0" : text.substr(percent + 1), 1'000'000);
    if (!indexes || !limit)
      return error{ec::conflict,
                   "Invalid job array specification"
                     + (indexes ? "" : ": " + indexes.error().message)};
    for_each_text(spec(),
                  [](const char*, std::string& x) { x = quote_braces(x); });
    auto& all = indexes.value();
    for (auto index : all)
      spec().mutable_split()->add_items(std::to_string(index));
    spec().mutable_split()->set_keep_going(true);
    if (*limit > 0)
      spec().add_pools(std::string{array_pool_prefix}
                       + who_.unique_key.substr(0, 32) + ':'
                       + std::to_string(*limit));
    auto step = text.find(':');
    set(array_variable, text);
    set("SLURM_ARRAY_TASK_ID", "{{item}}");
    set("SLURM_ARRAY_TASK_COUNT", all.size());
    set("SLURM_ARRAY_TASK_MIN", all.front());
    set("SLURM_ARRAY_TASK_MAX", all.back());
    set("SLURM_ARRAY_TASK_STEP",
        step == text.npos
          ? "1"
          : text.substr(step + 1, text.find_first_of(",%", step) - step - 1));
    return ok();
  }

  void export_variables() {
    for (auto& [name, value] :
         exported_variables(options_.text("export", "ALL"), who_.environment))
      if (name.empty() || !is_valid_utf8(name) || !is_valid_utf8(value))
        out_.warnings.push_back("the variable " + in_quotes(name)
                                + " is not exported, because it is not UTF-8");
      else if (exec().env().count(name) == 0)
        (*exec().mutable_private_env())[name] = value;
  }

  const parsed_options& options_;
  const job_script& script_;
  const submitter& who_;
  allocation allocation_;
  translated_job out_;
};

} // namespace

result<translated_job>
translate_job(const parsed_options& options, const job_script& script,
              const submitter& who, const proto::NodesReply& cluster) {
  auto resources = COPPICE_TRY(plan_allocation(options, cluster));
  return job_translator{options, script, who, std::move(resources)}.translate();
}

} // namespace coppice::slurm
