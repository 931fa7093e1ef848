// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/option_tables.hpp"

#include "runtime/fill/payload_texts.hpp"
#include "runtime/spec/dependencies.hpp"
#include "runtime/spec/gang_spec.hpp"
#include "runtime/spec/label_rules.hpp"
#include "runtime/spec/payload_check.hpp"
#include "runtime/spec/pool_rule.hpp"
#include "runtime/spec/private_env.hpp"
#include "runtime/spec/private_queue.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/spec/stop_signal.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/spec/task_resources.hpp"
#include "runtime/task/attach_rules.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/spelling.hpp"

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
  auto okay = check_duration("timeouts.attempt", x.attempt());
  return okay ? check_duration("timeouts.warn_before", x.warn_before()) : okay;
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

constexpr option_field fields[] = {
  // What it runs.
  {"kind",            "kind",                         other_result},
  {"command",         "exec.argv",                    other_result, next_attempt, commands},
  {"script",          "exec.script",                  other_result, next_attempt, commands, content},
  {"request",         "request.method",               other_result, next_attempt, requests},
  {"request",         "request.path",                 other_result, next_attempt, requests},
  {"body",            "request.body",                 other_result, next_attempt, requests, content},
  {"text",            "text",                         other_result, next_attempt, texts,    content},
  {"split",           "split.count",                  other_result},
  {"split",           "split.items",                  other_result},
  {"max_failed",      "split.max_failed",             same_result,  at_once,      distributed_jobs},
  {"",                "split.keep_going",             same_result},
  {"",                "queue",                        other_result, refused,      tasks,    plain, {}, check_private_queue},
  {"",                "trees",                        other_result},
  // Where and when it runs.
  {"priority",        "priority",                     same_result,  at_once,      all,      plain, {}, check_priority},
  {"label",           "labels",                       same_result,  next_attempt, tasks},
  {"node",            "node",                         same_result,  next_attempt, tasks,    plain, {}, check_node},
  {"exclude_node",    "exclude_nodes",                same_result,  next_attempt, tasks,    plain, {}, check_excluded_nodes},
  {"weight",          "weight",                       same_result,  next_attempt, tasks,    plain, {}, check_weight},
  {"pool",            "pools",                        same_result,  next_attempt, tasks,    plain, {}, check_pools},
  {"",                "not_before",                   same_result},
  {"",                "delay",                        same_result},
  {"",                "notify",                       same_result},
  {"",                "after",                        same_result,  refused,      tasks,    plain, {}, check_dependencies},
  {"",                "after_any",                    same_result},
  {"",                "after_failure",                same_result},
  {"",                "paused",                       same_result},
  {"keep",            "keep",                         same_result,  at_once,      all,      plain, {}, check_keep},
  // Retries and timeouts.
  {"",                "retry",                        same_result},
  {"attempts",        "retry.attempts",               same_result,  at_once,      all},
  {"backoff",         "retry.backoff",                same_result,  at_once,      tasks,    basis},
  {"max_backoff",     "retry.max_backoff",            same_result,  at_once,      tasks},
  {"final_errors",    "retry.final_errors",           same_result,  at_once,      tasks},
  {"retry_on",        "retry.retry_on",               same_result,  at_once,      tasks,    plain, {}, check_retry_on},
  {"",                "timeouts",                     same_result},
  {"timeout",         "timeouts.total",               same_result,  at_once,      all},
  {"stall_timeout",   "timeouts.stall",               same_result,  at_once,      tasks},
  {"no_answer",       "timeouts.no_answer",           same_result,  at_once,      tasks},
  {"attempt_timeout", "timeouts.attempt",             same_result,  at_once,      commands, plain, {}, check_attempt_timeout},
  {"warn_signal",     "timeouts.warn_signal",         same_result,  at_once,      tasks,    plain, {"attempt_timeout"}},
  {"warn_before",     "timeouts.warn_before",         same_result,  at_once,      tasks,    plain, {"warn_signal"}},
  // Resources.
  {"",                "exec.resources",               same_result},
  {"cpus",            "exec.resources.cpus",          same_result,  next_attempt, commands},
  {"ram",             "exec.resources.ram_bytes",     same_result,  next_attempt, commands},
  {"ram_max",         "exec.resources.ram_max_bytes", same_result,  next_attempt, commands, plain, {"ram"}},
  {"gpus",            "exec.resources.gpus",          same_result,  next_attempt, commands},
  {"nodes",           "exec.nodes",                   same_result,  next_attempt, commands, plain, {}, check_gang},
  {"",                "exec.ends_with_first_rank",    other_result},
  {"",                "exec.limits",                  same_result},
  {"memory",          "exec.limits.memory_bytes",     same_result,  next_attempt, commands},
  {"memory_max",      "exec.limits.memory_max_bytes", same_result,  next_attempt, commands, basis, {"memory"}},
  {"memory_growth",   "exec.limits.memory_growth",    same_result,  next_attempt, commands, plain, {"memory"}},
  // Files.
  {"input",           "exec.files.inputs",            other_result, next_attempt, commands, entries},
  {"readonly_input",  "exec.files.inputs",            other_result},
  {"output",          "exec.files.outputs",           same_result,  next_attempt, commands},
  {"exclude",         "exec.files.excludes",          other_result, next_attempt, commands, plain, {"input", "output", "resume"}},
  {"exclude_from",    "exec.files.exclude_from",      other_result, refused,      commands, plain, {"input"}},
  {"gitignore",       "exec.files.gitignore",         same_result,  next_attempt, commands, plain, {"input"}},
  {"resume",          "exec.files.resume",            other_result, next_attempt, commands},
  {"resume_every",    "exec.files.resume_every",      same_result,  next_attempt, commands, plain, {"resume"}},
  // Stopping.
  {"stop_signal",     "exec.stop_signal",             same_result,  next_attempt, commands, plain, {}, check_stop},
  {"stop_timeout",    "timeouts.stop",                same_result,  next_attempt, commands},
  {"continue_on",     "exec.continue_on",             same_result,  next_attempt, commands, plain, {}, check_continue_on},
  {"preemptible",     "exec.preemptible",             same_result,  next_attempt, commands},
  // The environment of a command.
  {"env",             "exec.env",                     other_result, next_attempt, commands, entries},
  {"",                "exec.private_env",             other_result, refused,      commands, plain, {}, check_private_env},
  {"secret",          "exec.secrets",                 other_result, next_attempt, commands},
  {"folder",          "exec.folder",                  other_result, next_attempt, commands},
  {"stdin",           "exec.stdin",                   other_result, next_attempt, commands, content},
  {"setup",           "exec.runs_in.setup",           other_result, next_attempt, commands, files},
  {"setup_input",     "exec.runs_in.inputs",          other_result, next_attempt, commands, files, {"setup"}},
  {"image",           "exec.runs_in.image",           other_result, next_attempt, commands},
  {"image",           "exec.runs_in.archive",         other_result, next_attempt, commands},
  {"image_login",     "exec.runs_in.login",           other_result, next_attempt, commands, plain, {"image"}},
};

constexpr option_field only_in_changes[] = {
  {"name",            "name",                         same_result,  at_once,      all},
  {"start",           "not_before",                   same_result,  at_once,      all},
  {"start",           "delay",                        same_result,  at_once,      all},
};

} // namespace option_rows

constexpr worker_capability capability_rows[] = {
  {quotes_items_label, // For 0.13.
   [](auto& x) { return !x.split().stored_items().empty() && (has_values_in_script(x.exec()) || has_raw_or_default(x)); },
   "no connected worker can quote the items of a list of this size for a shell; upgrade the workers"},
  {fills_fields_label,
   [](auto& x) { return !x.split().stored_items().empty() && !item_fields_in(x).empty(); },
   "no connected worker supports a table of this size; upgrade the workers"},
  {runs_ranks_label,
   [](auto& x) { return x.exec().nodes() > 0; },
   "no connected worker supports --nodes; upgrade the workers"},
  {attempt_timeout_label,
   [](auto& x) { return x.timeouts().has_attempt(); },
   "no connected worker supports --attempt-timeout; upgrade one"},
  {private_env_label,
   [](auto& x) { return !x.exec().private_env().empty(); },
   "no connected worker supports --private-env; upgrade one"},
  {continues_label,
   [](auto& x) { return !x.exec().continue_on().empty(); },
   "no connected worker supports --continue-on; upgrade one"},
  {shares_inputs_label,
   [](auto& x) { return has_readonly_inputs(x.exec().files()); },
   "no connected worker supports --readonly-input; upgrade one"},
  {preempts_label,
   [](auto& x) { return x.exec().preemptible(); },
   "no connected worker supports --preemptible; upgrade one"},
  {resumes_label,
   has_resume_options,
   "no connected worker supports --resume, --stop-signal and --stop-timeout; "
   "upgrade the workers"},
  {moves_files_label,
   [](auto& x) { return x.has_exec() && uses_files(x); },
   "no connected worker can fetch and store files; upgrade the workers"},
  {books_resources_label,
   asks_for_resources,
   "no connected worker supports cpus, ram and gpus; upgrade the workers"},
  {runs_scripts_label,
   [](auto& x) { return !x.exec().script().empty(); },
   "no connected worker runs scripts; upgrade the workers"},
};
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

std::span<const worker_capability> worker_capabilities() {
  return capability_rows;
}

} // namespace coppice
