// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/job_names.hpp"
#include "apps/cli/local_inputs.hpp"
#include "apps/commands/attach/interactive.hpp"
#include "apps/commands/task/exec_spec.hpp"
#include "apps/commands/task/file_choice.hpp"
#include "apps/commands/task/follow_run.hpp"
#include "apps/commands/task/get.hpp"
#include "apps/commands/task/node_warnings.hpp"
#include "apps/commands/task/split_option.hpp"
#include "apps/commands/task/unsent_files.hpp"
#include "apps/commands/task/watch.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render.hpp"
#include "runtime/attach/attach_rules.hpp"
#include "runtime/fill/item_fields.hpp"
#include "runtime/flow/task_warnings.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/spec/task_resources.hpp"

#include <algorithm>

namespace coppice {

namespace {

struct run_command_options {
  proto::TaskSpec spec;
  bool wait = false;
  bool follow = false;
  bool json = false;
  bool quiet = false;
  table_option table{};
};

/// Prints the finished task as JSON.
exit_code print_task(context& ctx, const std::string& id, exit_code outcome) {
  proto::Request request;
  request.mutable_get()->add_ids(id);
  request.mutable_get()->set_full(true);
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  for (auto& item : reply.get().items())
    ctx.out << to_json(item.task()) << "\n";
  return outcome;
}

void warn_of_placeholders(context& ctx, const proto::TaskSpec& x) {
  auto is_of_piece = [&](std::string_view name) {
    return x.has_split() && is_piece_value(name);
  };
  for (auto& text : placeholder_warnings(x.exec(), is_of_piece))
    ctx.complain("warning: " + text);
}

/// Submits the task and prints its id.
cli_result<proto::SubmitReply::Item> submit_run(context& ctx,
                                                run_command_options what) {
  if (what.spec.product().empty())
    what.spec.set_product(ctx.connection().product);
  if (what.spec.idempotency_key().empty())
    what.spec.set_idempotency_key(make_idempotency_key());
  if (!what.quiet && !what.table.note.empty())
    ctx.complain(what.table.note);
  if (!what.quiet)
    warn_of_placeholders(ctx, what.spec);
  warn_of_slurm_directives(ctx, what.spec);
  auto item = COPPICE_TRY(start_with_items(ctx, what.spec));
  if (!what.quiet)
    (what.follow ? ctx.err : ctx.out)
      << (what.json ? to_json(item) : item.id()) << std::endl;
  warn_of_nodes(ctx, what.spec, what.quiet);
  return item;
}

/// Completes the spec with the ids of its dependencies and of its input files.
exit_code complete_run(context& ctx, run_command_options& what) {
  if (auto code = resolve_dependencies(ctx, what.spec);
      code != exit_code::success)
    return code;
  return local_inputs{what.quiet}.store(
    ctx, what.spec, ".", effective_product(what.spec), what.table.sheet.get());
}

struct followed_task {
  exit_code code = follow_failed;
  /// Empty if it was not accepted.
  std::string id{};
  bool has_succeeded = false;
};

/// A shell has the status of its last command, which says nothing about the
/// files.
void fetch_from_failed_session(context& ctx, const run_command_options& what,
                               const std::string& id, int64_t began_ms) {
  auto& exec = what.spec.exec();
  if (std::ranges::equal(exec.argv(), default_shell))
    for (auto& pattern : exec.files().outputs())
      get_outputs(ctx, {id, pattern, ".", what.quiet, false, began_ms, 0});
  else if (!exec.files().outputs().empty())
    ctx.complain("the command has failed; for its files: coppice get " + id
                 + " --attempt last");
}

followed_task follow_in_terminal(context& ctx,
                                 const run_command_options& what) {
  auto began_ms = wall_clock_ms();
  terminal_user user{ctx};
  auto submitted = submit_run(ctx, what);
  if (!submitted)
    return {};
  auto& id = submitted.value().id();
  auto code = user.use(id, terminal_user::cancel_waiting);
  if (code != exit_code::success && user.has_exited())
    fetch_from_failed_session(ctx, what, id, began_ms);
  return {code, id, code == exit_code::success};
}

followed_task follow_to_end(context& ctx, run_command_options what) {
  if (what.spec.exec().terminal())
    return follow_in_terminal(ctx, what);
  // Catch Ctrl-C before submitting, so that an interrupt always cancels the
  // task.
  run_follower follower{ctx};
  mirror_streams(what.spec);
  auto submitted = submit_run(ctx, what);
  if (!submitted)
    return {};
  auto& item = submitted.value();
  auto code = follower.follow(item.id(), what.quiet);
  return {code, item.id(), follower.has_succeeded()};
}

exit_code run_followed(context& ctx, run_command_options what) {
  auto began_ms = wall_clock_ms();
  if (complete_run(ctx, what) != exit_code::success)
    return follow_failed;
  auto [code, id, has_succeeded] = follow_to_end(ctx, what);
  if (!has_succeeded && !id.empty() && !what.spec.exec().terminal())
    hint_at_unsent_file(ctx, id, what.spec);
  if (has_succeeded && !what.quiet
      && what.spec.exec().files().outputs().empty())
    name_undeclared_files(ctx, id);
  if (!has_succeeded || what.spec.exec().files().outputs().empty()
      || get_outputs(ctx, {id, "", ".", what.quiet, false, began_ms})
           == exit_code::success)
    return code;
  ctx.complain("the task has succeeded; for its outputs: coppice get " + id);
  return follow_failed;
}

exit_code run(context& ctx, run_command_options what) {
  auto code = complete_run(ctx, what);
  if (code != exit_code::success)
    return code;
  auto item = COPPICE_TRY(submit_run(ctx, what));
  if (!what.wait && !what.quiet)
    warn_of_unsent_argument(ctx, what.spec);
  if (!what.wait)
    return code;
  // Progress goes to standard error, so that standard output has only the id.
  code = what.quiet ? watch_quietly(ctx, {item.id()})
                    : watch_tasks(ctx, {item.id()}, ctx.err, ctx.err_screen);
  if (code == exit_code::work_failed)
    hint_at_unsent_file(ctx, item.id(), what.spec);
  auto known = code == exit_code::success || code == exit_code::work_failed;
  return what.json && known ? print_task(ctx, item.id(), code) : code;
}

result<> check_interactive(const arguments& args) {
  for (std::string name :
       {"json", "nodes", "split", "table", "stdin", "attempts", "retry-on",
        "ram-max", "preemptible", "continue-on", "stop-signal"})
    if (args.has(name))
      return usage_error(
        "--" + name + " does not work with -it"
        + (name == "nodes" ? "; use 'coppice slurm salloc'" : ""));
  if (!local_window_size())
    return usage_error("-it needs a terminal; without one, use --follow");
  return ok();
}

result<action> prepare_run(const arguments& args) {
  auto spec = COPPICE_TRY(exec_spec(args));
  auto table = COPPICE_TRY(set_table(args, spec));
  run_command_options what{std::move(spec),    args.has("wait"),
                           args.has("follow"), args.has("json"),
                           args.has("quiet"),  table};
  if (args.has("interactive") || args.has("tty")) {
    COPPICE_TRY(check_interactive(args));
    make_interactive(what.spec);
    what.follow = true;
  }
  if (what.quiet && what.json)
    return usage_error("--quiet and --json contradict each other");
  if (what.follow && what.json)
    return usage_error("--follow and --json both need standard output; use "
                       "'coppice task --json ID' afterwards");
  if (what.follow)
    return action{[what](context& ctx) { return run_followed(ctx, what); }};
  return action{[what](context& ctx) { return run(ctx, what); }};
}

constexpr auto short_run_help =
  R"(Usage: coppice run [options] -- COMMAND [ARGUMENT...]

Runs a command on a worker, without a shell, and prints the id of its task.
The command starts in an empty folder: send it files with --input.

Files:      --input PATH          send this file or folder; may be repeated
            --output PATH         store this path; 'coppice get ID' fetches it
            --resume PATH         give this restart file to the next attempt
Software:   --script FILE         send this script and run it
            --setup FILE          conda environment or requirements.txt
            --env KEY=VALUE       set an environment variable
Resources:  --cpus N, --ram SIZE, --gpus N
Limits:     --timeout TIME        total for all attempts, such as 2h
            --attempts N          run a failing command up to N times
When:       --after ID            start when this task has succeeded
            --split N|@FILE       run N times, or per line; --table for CSV
Watching:   -w, --wait            show progress until the task has ended
            -f, --follow          print its output, and exit with its status
            -it                   open a shell, or COMMAND, in this terminal

Example: coppice run -f --input in --output out -- sort -o out in

'coppice run --help-all' shows all options, and the exit codes.
)";

} // namespace

const command run_command_info{
  .name = "run",
  .brief = "run a command as a task",
  .synopsis = "[options] -- COMMAND [ARGUMENT...]",
  .text
  = "Prints the id of the task. With --wait, it shows progress on standard\n"
    "error, and exits with 0 if the task succeeded, or 1 if not. Ctrl-C stops\n"
    "watching, not the task.\n"
    "\n"
    "With --follow, it behaves as if the command ran here: it prints the\n"
    "output as it comes, and exits with the command's status, or with 124 for\n"
    "a timeout, 127 if it cannot start, and 125 for an error in the cluster.\n"
    "The id goes to standard error, and Ctrl-C cancels the task. If it\n"
    "succeeds, its --output files are fetched into the current folder.\n"
    "\n"
    "With -it, the command, or a shell, runs in this terminal, which is not\n"
    "logged. The job starts only once, and survives a lost connection for 10\n"
    "minutes; 'coppice exec ID' returns to it.\n"
    "\n"
    "There is no shell unless you start one:\n"
    "\n"
    "  coppice run -- sh -c 'ls | wc -l'\n"
    "  coppice run --script backup.sh -- ARGUMENT\n"
    "\n"
    "Example: coppice run --wait --attempts=3 --timeout=1h -- make -C /src "
    "all\n",
  .declare = declare_run_options,
  .prepare = prepare_run,
  .takes_command = true,
  .short_help = short_run_help,
};

} // namespace coppice
