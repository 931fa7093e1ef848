// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/change_tasks.hpp"
#include "apps/cli/command_list.hpp"
#include "apps/commands/task/change.hpp"
#include "apps/commands/task/exec_spec.hpp"
#include "runtime/fill/placeholders.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace po = boost::program_options;

namespace coppice {

namespace {

using retried_item = proto::RetryReply::Item;

auto& ids_to_retry(proto::Request& x) {
  return *x.mutable_retry()->mutable_ids();
}

auto& items_retried(const proto::Reply& x) {
  return x.retry().items();
}

void declare_retry(po::options_description& x) {
  declare_change(x);
  x.add_options()("from", text_value("JOB[,...]"),
                  "for a run of a flow: rerun these jobs, or pieces as "
                  "JOB/PIECE, and all jobs that depend on them")(
    "only", text_value("JOB[,...]"),
    "for a run of a flow: rerun only these jobs")(
    "latest", "for a run of a flow: use the flow's current definition")(
    "reuse", text_value("JOB[,...]"),
    "with --latest: keep the finished work of these jobs although they have "
    "changed; '*' means all")(
    "keep-progress", "with --latest: jobs that have changed keep their "
                     "checkpoints and finished pieces")(
    "fresh", "drop the task's checkpoints, so that it starts from scratch; "
             "also reruns a piece that has succeeded");
  declare_changeable(x);
}

void add_job_names(std::string_view text,
                   google::protobuf::RepeatedPtrField<std::string>& out) {
  for (auto part : split(text, ','))
    if (auto name = trim(part, " \t"); !name.empty())
      *out.Add() = name;
}

/// Retries one run after the other; a refusal does not stop the rest.
exit_code retry_with_latest(context& ctx, const task_change<retried_item>& what,
                            const std::vector<std::string>& ids,
                            const arguments& args) {
  auto code = exit_code::success;
  auto json = args.has("json");
  for (auto& id : ids) {
    proto::Request request;
    auto& x = *request.mutable_retry_latest();
    x.set_id(id);
    x.set_keep_progress(args.has("keep-progress"));
    add_job_names(args.text("reuse"), *x.mutable_reuse());
    *x.mutable_jobs() = what.request.retry().jobs();
    x.set_how(what.request.retry().how());
    auto reply = ctx.ask(std::move(request));
    if (!reply && reply.error() != exit_code::refused)
      return reply.error();
    if (!reply || !print_changes(ctx, what, reply.value(), json))
      code = exit_code::refused;
  }
  return code;
}

result<action> prepare_fresh_retry(const arguments& args,
                                   task_change<retried_item> what) {
  if (args.has("from") || args.has("only") || args.has("latest"))
    return usage_error("--fresh is for single tasks; name a job as RUN/JOB");
  what.request.mutable_retry()->set_fresh(true);
  return prepare_change<retried_item>(args, what);
}

result<action> prepare_with_options(const arguments& args,
                                    proto::SpecChange change) {
  if (args.has("from") || args.has("only") || args.has("latest"))
    return usage_error(
      "--from, --only and --latest cannot be combined with task options; use "
      "'coppice change' first, or correct the flow");
  proto::ChangeRequest request;
  *request.mutable_change() = std::move(change);
  request.set_retry(true);
  request.set_fresh(args.has("fresh"));
  return prepare_option_change(args, std::move(request));
}

/// If no id precedes `--`, treats the words after it as ids, not as a command.
arguments with_ids_after_dashes(arguments x) {
  if (x.words.empty()) {
    x.words = std::exchange(x.tail, {});
    x.separated = false;
  }
  return x;
}

result<action> prepare_retry(const arguments& given) {
  auto args = with_ids_after_dashes(given);
  for (auto* option : {"keep-progress", "reuse"})
    if (args.has(option) && !args.has("latest"))
      return usage_error("--" + std::string{option}
                         + " only works with --latest");
  auto change = COPPICE_TRY(spec_change(args));
  if (!change.options().empty())
    return prepare_with_options(args, std::move(change));
  if (args.has("from") && args.has("only"))
    return usage_error("--from and --only contradict each other");
  task_change<retried_item> what{
    ids_to_retry, items_retried,
    [](const retried_item&) { return "waits for another attempt"; }};
  auto& request = *what.request.mutable_retry();
  for (auto* option : {"from", "only"})
    if (args.has(option)) {
      add_job_names(args.text(option), *request.mutable_jobs());
      if (request.jobs().empty() || args.words.size() > 1)
        return usage_error("--" + std::string{option}
                           + (request.jobs().empty()
                                ? " names no job"
                                : " only works with a single run"));
    }
  if (args.has("only"))
    request.set_how(proto::ONLY_THESE);
  if (args.has("fresh"))
    return prepare_fresh_retry(args, std::move(what));
  if (!args.has("latest"))
    return prepare_change<retried_item>(args, what);
  auto ids = COPPICE_TRY(task_ids(args, 1));
  return with_tasks_to_change(
    ids,
    [what, args](context& ctx, auto& found) {
      return retry_with_latest(ctx, what, found, args);
    },
    proto::ResolveRequest::UNIQUE);
}

} // namespace

const command retry_command_info{
  .name = "retry",
  .brief = "retry tasks that failed, timed out or were cancelled",
  .synopsis = "[options] ID... [-- COMMAND [ARGUMENT...]]",
  .text
  = "The task keeps its id, its history of attempts and its checkpoint, and\n"
    "its retry count starts again from zero. Options of 'coppice run' change\n"
    "the task before the retry, as in 'coppice change'.\n"
    "\n"
    "In a run of a flow, only jobs that are not up to date run again, as in\n"
    "make. The run keeps its original flow definition unless you add\n"
    "--latest. That also checks all jobs with 'reuse' again. If another job\n"
    "has changed since it finished, name it with --from or --reuse.\n"
    "\n"
    "Example: coppice retry 1.1.42\n"
    "         coppice retry 1.1.42 --ram 16G\n"
    "         coppice retry --from post 1.1.5000\n"
    "         coppice retry --fresh 1.1.43/7\n"
    "         coppice retry --latest 1.1.5000\n",
  .declare = declare_retry,
  .prepare = prepare_retry,
  .takes_command = true,
};

} // namespace coppice
