// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/option_tables.hpp"

#include "runtime/attach/attach_rules.hpp"
#include "runtime/spec/dependencies.hpp"
#include "runtime/spec/field_setter.hpp"
#include "runtime/spec/gang_spec.hpp"
#include "runtime/spec/payload_check.hpp"
#include "runtime/spec/piece_turns.hpp"
#include "runtime/spec/pool_rule.hpp"
#include "runtime/spec/private_env.hpp"
#include "runtime/spec/private_queue.hpp"
#include "runtime/spec/stop_signal.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/spelling.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <vector>

namespace coppice {

namespace {

constexpr int max_priority = 9;
constexpr uint32_t max_weight = 1'000;
constexpr size_t max_node_name = 64;

result<> check_priority(const proto::TaskSpec& spec) {
  if (spec.priority() >= -max_priority && spec.priority() <= max_priority)
    return ok();
  return bad_field("priority", "is " + std::to_string(spec.priority())
                                 + "; it must be from -9 to 9");
}

result<> check_weight(const proto::TaskSpec& spec) {
  if (spec.weight() <= max_weight)
    return ok();
  return bad_field("weight", "is " + std::to_string(spec.weight())
                               + "; it must be from 1 to 1000, or 0 for 1");
}

result<> check_node(const proto::TaskSpec& spec) {
  if (spec.node().empty() || is_name(spec.node(), max_node_name))
    return ok();
  return bad_field("node", "is " + in_quotes(spec.node())
                             + ", which is not the name of a node");
}

result<> check_excluded_nodes(const proto::TaskSpec& spec) {
  for (auto& node : spec.exclude_nodes())
    if (!is_name(node, max_node_name) || node == spec.node())
      return bad_field("exclude_nodes",
                       "has " + in_quotes(node)
                         + (node == spec.node()
                              ? ", the only node that may run it"
                              : ", which is not the name of a node"));
  return ok();
}

result<> check_retry_on(const proto::TaskSpec& spec) {
  auto rule = spec.retry().retry_on();
  if (!proto::RetryOn_IsValid(rule))
    return bad_field("retry.retry_on", "is not known to this version");
  if (rule != proto::RETRY_ON_FAILURE && spec.has_flow())
    return bad_field("retry.retry_on",
                     "is not for runs; give it to their jobs");
  if (rule == proto::RETRY_NEVER
      && (spec.exec().preemptible() || !spec.exec().continue_on().empty()))
    return bad_field(
      "retry.retry_on",
      "is never, but preemptible and continue_on start a task again");
  if (rule != proto::RETRY_ON_FAILURE
      && spec.exec().resources().ram_max_bytes() > 0)
    return bad_field("retry.retry_on",
                     "allows no retry after running out of memory, so ram_max "
                     "would have no effect");
  return ok();
}

result<> check_attempt_timeout(const proto::TaskSpec& spec) {
  auto& x = spec.timeouts();
  if (x.has_attempt() && !spec.has_exec())
    return bad_field("timeouts.attempt", "is only for commands");
  if (x.warn_signal().empty() ? x.has_warn_before() : !x.has_attempt())
    return x.warn_signal().empty()
             ? bad_field("timeouts.warn_before", "needs timeouts.warn_signal")
             : bad_field("timeouts.warn_signal", "needs timeouts.attempt");
  if (auto known = x.warn_signal().empty() ? 0 : parse_signal(x.warn_signal());
      !known)
    return bad_field("timeouts.warn_signal",
                     "is wrong: " + known.error().message);
  COPPICE_TRY(check_duration("timeouts.attempt", x.attempt()));
  return check_duration("timeouts.warn_before", x.warn_before());
}

result<> check_terminal(const proto::TaskSpec& spec) {
  if (!spec.exec().terminal())
    return ok();
  if (spec.retry().retry_on() != proto::RETRY_NEVER)
    return bad_field("retry.retry_on", "must be never for an interactive job");
  if (spec.has_split() || !spec.exec().stdin().empty())
    return bad_field(spec.has_split() ? "split" : "exec.stdin",
                     "is not for an interactive job");
  return ok();
}

result<> check_keep(const proto::TaskSpec& spec) {
  return spec.has_keep() ? check_duration("keep", spec.keep()) : ok();
}

result<> check_continue_on(const proto::TaskSpec& spec) {
  auto& codes = spec.exec().continue_on();
  if (codes.size() > 255)
    return bad_field("exec.continue_on", "has more than 255 exit codes");
  for (auto code : codes) {
    auto text = std::to_string(code);
    if (code < 1 || code > 255)
      return bad_field("exec.continue_on",
                       "has " + text + "; an exit code must be from 1 to 255");
    if (std::ranges::count(spec.retry().final_errors(), "exit_" + text) > 0)
      return bad_field("exec.continue_on",
                       "has " + text + ", which is also a final error");
  }
  return ok();
}

/// The values of the column `changes_result`.
constexpr bool same_result = false;
constexpr bool other_result = true;

// clang-format off
namespace option_rows {

using enum change_timing;
using enum option_scope;
using enum value_form;
using enum value_kind;
using namespace std::chrono_literals;

constexpr option_value count_from(uint64_t min) {
  return {count, "N", option_shape::single, min, 1'000};
}

constexpr option_value time_between(std::chrono::milliseconds min, std::chrono::milliseconds max) {
  return {duration, "TIME", option_shape::single, static_cast<uint64_t>(min.count()), static_cast<uint64_t>(max.count())};
}

constexpr option_value list_of(value_kind kind, const char* placeholder) {
  return {kind, placeholder, option_shape::list};
}

constexpr option_value any_time = time_between(0ms, max_stated_duration);
constexpr option_value yes_or_no{flag, "", option_shape::flag};

constexpr option_field fields[] = {
  // What it runs.
  {"kind",            COPPICE_FIELD(kind),                           other_result},
  {"command",         COPPICE_FIELD(exec, argv),                     other_result, next_attempt, commands},
  {"script",          COPPICE_FIELD(exec, script),                   other_result, next_attempt, commands, content},
  {"request",         COPPICE_FIELD(request, method),                other_result, next_attempt, requests},
  {"request",         COPPICE_FIELD(request, path),                  other_result, next_attempt, requests},
  {"body",            COPPICE_FIELD(request, body),                  other_result, next_attempt, requests, content},
  {"text",            COPPICE_FIELD(text),                           other_result, next_attempt, texts,    content},
  {"split",           COPPICE_FIELD(split, count),                   other_result},
  {"split",           COPPICE_FIELD(split, items),                   other_result},
  {"max_failed",      COPPICE_FIELD(split, max_failed),              same_result,  at_once,      distributed_jobs},
  {"",                COPPICE_FIELD(split, keep_going),              same_result},
  {"piece_name",      COPPICE_FIELD(split, piece_name),              other_result, refused,      tasks,    plain, {}, check_name_template},
  {"reuse",           COPPICE_FIELD(reuse),                          other_result, refused,      tasks,    plain, {}, check_reuse},
  {"",                COPPICE_FIELD(queue),                          other_result, refused,      tasks,    plain, {}, check_private_queue},
  {"",                COPPICE_FIELD(trees),                          other_result},
  // Where and when it runs.
  {"priority",        COPPICE_FIELD(priority),                       same_result,  at_once,      all,      plain, {}, check_priority,
     {priority, "N"}, "-9 to 9; higher runs first within the product (default 0)"},
  {"label",           COPPICE_FIELD(labels),                         same_result,  next_attempt, tasks,    plain, {}, {},
     list_of(text, "RULE"), "required label of the node, e.g. gpu=yes or zone!=a"},
  {"node",            COPPICE_FIELD(node),                           same_result,  next_attempt, tasks,    plain, {}, check_node,
     {node_name, "NAME"}, "run only on this node; the task waits while the node is unavailable"},
  {"exclude_node",    COPPICE_FIELD(exclude_nodes),                  same_result,  next_attempt, tasks,    plain, {}, check_excluded_nodes,
     list_of(node_names, "NAME"), "do not run on this node"},
  {"weight",          COPPICE_FIELD(weight),                         same_result,  next_attempt, tasks,    plain, {}, check_weight,
     count_from(1), "number of slots that the task occupies on its node, 1 to 1000 (default 1)"},
  {"pool",            COPPICE_FIELD(pools),                          same_result,  next_attempt, tasks,    plain, {}, check_pools,
     list_of(text, "NAME:N"), "start only while fewer than N tasks of the product run in this pool, e.g. db:5"},
  {"",                COPPICE_FIELD(not_before),                     same_result},
  {"",                COPPICE_FIELD(delay),                          same_result},
  {"",                COPPICE_FIELD(notify),                         same_result},
  {"",                COPPICE_FIELD(after),                          same_result,  refused,      tasks,    plain, {}, check_dependencies},
  {"",                COPPICE_FIELD(after_any),                      same_result},
  {"",                COPPICE_FIELD(after_failure),                  same_result},
  {"",                COPPICE_FIELD(paused),                         same_result},
  {"",                COPPICE_FIELD(has_default_timeout),            same_result},
  {"",                COPPICE_FIELD(has_default_ram),                same_result},
  {"keep",            COPPICE_FIELD(keep),                           same_result,  at_once,      all,      plain, {}, check_keep,
     any_time,
     "keep the task and its outputs this long after the task ends, if that is longer than history.keep, e.g. 90d"},
  // Retries and timeouts.
  {"",                COPPICE_FIELD(retry),                          same_result},
  {"attempts",        COPPICE_FIELD(retry, attempts),                same_result,  at_once,      all,      plain, {}, {},
     count_from(1), "maximum number of attempts, 1 to 1000 (default 3, but a command that fails runs once)"},
  {"backoff",         COPPICE_FIELD(retry, backoff),                 same_result,  at_once,      tasks,    basis, {}, {},
     any_time, "delay before the second attempt (default 1s); doubles for each further attempt, with jitter"},
  {"max_backoff",     COPPICE_FIELD(retry, max_backoff),             same_result,  at_once,      tasks,    plain, {}, {},
     any_time, "maximum delay between attempts (default 1m, or the backoff if that is longer)"},
  {"final_errors",    COPPICE_FIELD(retry, final_errors),            same_result,  at_once,      tasks,    plain, {}, {},
     list_of(error_codes, "CODE"), "do not retry after this error, e.g. exit_2, signal_9 or stalled; 2 means exit_2"},
  {"retry_on",        COPPICE_FIELD(retry, retry_on),                same_result,  at_once,      tasks,    plain, {}, check_retry_on,
     {retry_rule, "WHEN"},
     "when to retry: failure: also if the command fails; loss: only if the node is lost; never: do not start twice, "
     "even after a drain"},
  {"",                COPPICE_FIELD(timeouts),                       same_result},
  {"timeout",         COPPICE_FIELD(timeouts, total),                same_result,  at_once,      all,      plain, {}, {},
     any_time, "total time limit for all attempts, counted from the first start; 0s means no limit"},
  {"stall_timeout",   COPPICE_FIELD(timeouts, stall),                same_result,  at_once,      tasks,    plain, {}, {},
     any_time, "stop an attempt after this long without progress; 0s means no limit"},
  {"no_answer",       COPPICE_FIELD(timeouts, no_answer),            same_result,  at_once,      tasks,    plain, {}, {},
     any_time,
     "count an attempt as lost once its node has been unreachable this long (at least lease.duration), however much "
     "work that loses"},
  {"attempt_timeout", COPPICE_FIELD(timeouts, attempt),              same_result,  at_once,      commands, plain, {}, check_attempt_timeout,
     any_time, "time limit for one attempt; if the attempt saved a new checkpoint, the next attempt resumes from it"},
  {"warn_signal",     COPPICE_FIELD(timeouts, warn_signal),          same_result,  at_once,      tasks,    plain, {"attempt_timeout"}, {},
     {signal, "NAME"}, "signal sent to the command's main process before --attempt-timeout expires, e.g. USR1"},
  {"warn_before",     COPPICE_FIELD(timeouts, warn_before),          same_result,  at_once,      tasks,    plain, {"warn_signal"}, {},
     any_time, "how long before the time limit --warn-signal is sent (default 1m)"},
  // Resources.
  {"",                COPPICE_FIELD(exec, resources),                same_result},
  {"cpus",            COPPICE_FIELD(exec, resources, cpus),          same_result,  next_attempt, commands, plain, {}, {},
     count_from(1), "number of processors for the command; the task occupies N slots, and gets OMP_NUM_THREADS=N"},
  {"ram",             COPPICE_FIELD(exec, resources, ram_bytes),     same_result,  next_attempt, commands, plain, {}, {},
     {ram, "SIZE"},
     "memory for all processes of the command, e.g. 512M or 8G; the task waits until that much is free, and fails if "
     "it uses more"},
  {"ram_max",         COPPICE_FIELD(exec, resources, ram_max_bytes), same_result,  next_attempt, commands, plain, {"ram"}, {},
     {ram, "SIZE"}, "if an attempt exceeds --ram, give the next attempt twice as much memory, up to this size"},
  {"gpus",            COPPICE_FIELD(exec, resources, gpus),          same_result,  next_attempt, commands, plain, {}, {},
     {gpus, "N"},
     "number of GPUs for the task, or a part of one such as 0.25; they are listed in CUDA_VISIBLE_DEVICES"},
  {"gpus",            COPPICE_FIELD(exec, resources, milli_gpus),    same_result,  next_attempt, commands},
  {"nodes",           COPPICE_FIELD(exec, nodes),                    same_result,  next_attempt, commands, plain, {}, check_gang,
     count_from(1),
     "run the command on N nodes at once, which start, fail and resume together; resources apply to each node"},
  {"mpi",             COPPICE_FIELD(exec, mpi),                      other_result, next_attempt, commands, plain, {"nodes"}, {},
     yes_or_no,
     "run the command only on rank 0, where mpirun starts --cpus processes on each node (default if the command is "
     "mpirun or mpiexec)"},
  {"",                COPPICE_FIELD(exec, ends_with_first_rank),     other_result},
  {"",                COPPICE_FIELD(exec, limits),                   same_result},
  {"memory",          COPPICE_FIELD(exec, limits, memory_bytes),     same_result,  next_attempt, commands, plain, {}, {},
     {size, "SIZE"},
     "address space limit for each process, e.g. 4G; most programs map far more than they use, so you probably want "
     "--ram"},
  {"memory_max",      COPPICE_FIELD(exec, limits, memory_max_bytes), same_result,  next_attempt, commands, basis, {"memory"}, {},
     {size, "SIZE"}, "upper limit for --memory-growth; without that option, --memory doubles each time"},
  {"memory_growth",   COPPICE_FIELD(exec, limits, memory_growth),    same_result,  next_attempt, commands, plain, {"memory"}, {},
     {factor, "X"}, "if an attempt runs out of memory, multiply --memory by X for the next attempt"},
  // Files.
  {"input",           COPPICE_FIELD(exec, files, inputs),            other_result, next_attempt, commands, entries, {}, {},
     list_of(file, "PATH"), "copy this file or folder, or the outputs TASK:PATH, into the command's working folder"},
  {"readonly_input",  COPPICE_FIELD(exec, files, inputs),            other_result, refused,      commands, plain, {}, {},
     list_of(readonly_file, "PATH"),
     "like --input, but read-only, for a large data set: all tasks on a worker share one copy"},
  {"output",          COPPICE_FIELD(exec, files, outputs),           same_result,  next_attempt, commands, plain, {}, {},
     list_of(path, "PATH"), "store this file or folder as an output; the command must write it"},
  {"exclude",         COPPICE_FIELD(exec, files, excludes),          other_result, at_once,      commands, plain, {}, {},
     list_of(text, "PATTERN"), "exclude matching files from inputs, outputs and checkpoints, e.g. '*.log'"},
  {"exclude_from",    COPPICE_FIELD(exec, files, exclude_from),      other_result, refused,      commands, plain, {"input"}, {},
     list_of(path, "FILE"), "exclude from inputs the patterns listed in this file, in .gitignore syntax"},
  {"gitignore",       COPPICE_FIELD(exec, files, gitignore),         same_result,  next_attempt, commands, plain, {"input", "setup_input"}, {},
     yes_or_no, "exclude from inputs whatever git ignores"},
  {"resume",          COPPICE_FIELD(exec, files, resume),            other_result, next_attempt, commands, plain, {}, {},
     list_of(path, "PATH"),
     "the command resumes from this file or folder, so save its working folder for the next attempt"},
  {"resume_every",    COPPICE_FIELD(exec, files, resume_every),      same_result,  next_attempt, commands, plain, {"resume"}, {},
     any_time,
     "time between saves of the --resume files (default 10m, or more for large files); 0s: save only when the "
     "command is stopped"},
  // Stopping.
  {"stop_signal",     COPPICE_FIELD(exec, stop_signal),              same_result,  next_attempt, commands, plain, {}, check_stop,
     {stop_signal, "NAME"}, "signal sent to stop the command, e.g. INT or USR1 (default TERM)"},
  {"stop_timeout",    COPPICE_FIELD(timeouts, stop),                 same_result,  next_attempt, commands, plain, {}, {},
     time_between(1ms, 24h), "time between the stop signal and SIGKILL (default: task.term_grace)"},
  {"continue_on",     COPPICE_FIELD(exec, continue_on),              same_result,  next_attempt, commands, plain, {}, check_continue_on,
     list_of(exit_codes, "CODE"),
     "exit code with which the command asks to be restarted; the restart does not count against --attempts if the "
     "command saved a new checkpoint"},
  {"preemptible",     COPPICE_FIELD(exec, preemptible),              same_result,  next_attempt, commands, plain, {}, {},
     yes_or_no,
     "allow the task to be stopped and requeued for a task with a higher priority, or for a product below its fair "
     "share"},
  // The environment of a command.
  {"env",             COPPICE_FIELD(exec, env),                      other_result, next_attempt, commands, entries, {}, {},
     {variable, "KEY=VALUE", option_shape::table}, "set an environment variable"},
  {"",                COPPICE_FIELD(exec, private_env),              other_result, refused,      commands, plain, {}, check_private_env},
  {"secret",          COPPICE_FIELD(exec, secrets),                  other_result, next_attempt, commands, plain, {}, {},
     list_of(text, "NAME"),
     "set the environment variable NAME to the contents of the file NAME in the node's worker.secrets folder"},
  {"folder",          COPPICE_FIELD(exec, folder),                   other_result, next_attempt, commands, plain, {}, {},
     {path, "DIR"}, "working folder on the node (default: a new one for each attempt)"},
  {"stdin",           COPPICE_FIELD(exec, stdin),                    other_result, next_attempt, commands, content, {}, {},
     {bytes, "FILE"},
     "standard input of the command: on the command line, a file name (- is your own standard input); in a "
     "definition file, the text itself"},
  {"",                COPPICE_FIELD(exec, separate_streams),         same_result},
  {"",                COPPICE_FIELD(exec, terminal),                 other_result, refused,      commands, plain, {}, check_terminal},
  {"setup",           COPPICE_FIELD(exec, runs_in, setup),           other_result, next_attempt, commands, files, {}, {},
     {file, "FILE"},
     "run the command in an environment that each worker builds once from this conda environment file, requirements "
     "file, uv.lock or script"},
  {"setup_input",     COPPICE_FIELD(exec, runs_in, inputs),          other_result, next_attempt, commands, files, {"setup"}, {},
     list_of(file, "PATH"), "file or folder that the --setup build needs, such as a folder of wheels"},
  {"image",           COPPICE_FIELD(exec, runs_in, image),           other_result, next_attempt, commands, plain, {}, {},
     {image, "NAME"},
     "run the command in this container image: a name in a registry, such as python:3.12, or a .sif or .tar file"},
  {"image",           COPPICE_FIELD(exec, runs_in, archive),         other_result, next_attempt, commands},
  {"image_login",     COPPICE_FIELD(exec, runs_in, login),           other_result, next_attempt, commands, plain, {"image"}, {},
     {text, "SECRET"}, "secret that contains USER:PASSWORD for the registry of --image"},
};

constexpr option_field only_in_changes[] = {
  {"name",            COPPICE_FIELD(name),                           same_result,  at_once,      all},
  {"start",           COPPICE_FIELD(not_before),                     same_result,  at_once,      all},
  {"start",           COPPICE_FIELD(delay),                          same_result,  at_once,      all},
};

} // namespace option_rows
// clang-format on

} // namespace

std::span<const option_field> option_fields() {
  return option_rows::fields;
}

std::span<const option_field> changeable_fields() {
  static const auto rows = [] {
    std::vector<option_field> out;
    std::ranges::copy(option_rows::only_in_changes, std::back_inserter(out));
    std::ranges::copy_if(option_fields(), std::back_inserter(out), [](auto& x) {
      return x.timing != change_timing::refused;
    });
    return out;
  }();
  return rows;
}

} // namespace coppice
