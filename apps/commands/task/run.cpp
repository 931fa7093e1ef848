// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/local_inputs.hpp"
#include "apps/commands/task/exec_spec.hpp"
#include "apps/commands/task/follow_run.hpp"
#include "apps/commands/task/get.hpp"
#include "apps/commands/task/split_option.hpp"
#include "apps/commands/task/watch.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/flow/task_warnings.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/spec/task_resources.hpp"

#include <algorithm>
#include <vector>

namespace coppice {

namespace {

struct run_order {
  proto::TaskSpec spec;
  bool wait = false;
  bool follow = false;
  bool json = false;
  bool quiet = false;
};

/// Prints the ended task, for programs.
exit_code print_task(context& ctx, const std::string& id, exit_code outcome) {
  proto::Request request;
  request.mutable_get()->add_ids(id);
  request.mutable_get()->set_full(true);
  proto::Reply reply;
  if (!ctx.ask(std::move(request), reply, outcome))
    return outcome;
  for (auto& item : reply.get().items())
    ctx.out << to_json(item.task()) << "\n";
  return outcome;
}

/// Warns if the memory limit of a task is above what any node has.
void doubt_memory(context& ctx, uint64_t limit) {
  proto::Request request;
  request.mutable_nodes();
  auto reply = ctx.cluster().ask(std::move(request));
  uint64_t most = 0;
  if (reply)
    for (auto& x : reply.value().nodes().nodes())
      most = std::max(most, x.memory_bytes());
  if (most > 0 && limit > most)
    ctx.complain("--memory: no node has more than " + std::to_string(most >> 20)
                 + "MiB, so this limit has no effect");
}

/// Warns if a task, or a later attempt of it, would wait for a larger node.
void doubt_resources(context& ctx, const proto::TaskSpec& spec) {
  auto& asked = spec.exec().resources();
  if (asked.ram_max_bytes() > 0 && spec.retry().attempts() == 1)
    ctx.complain("warning: --ram-max has no effect with a single attempt");
  proto::Request request;
  request.mutable_nodes();
  auto reply = ctx.cluster().ask(std::move(request));
  std::vector<resources> totals;
  if (reply)
    for (auto& x : reply.value().nodes().nodes())
      if (x.has_resources())
        totals.emplace_back(x.slots(), x.resources().ram_bytes() >> 20,
                            x.resources().gpus());
  auto fits_none = [&](const resources& size) {
    return !totals.empty() && std::ranges::none_of(totals, [&](auto& x) {
      return x.covers(size);
    });
  };
  auto size = size_of(spec);
  if (fits_none(size))
    return ctx.complain("warning: it books " + to_string(size)
                        + ", and waits until a node is that large");
  size.ram_mib = ram_to_book(asked.ram_max_bytes());
  if (fits_none(size))
    ctx.complain("warning: no node is large enough for --ram-max, so a later "
                 "attempt may wait for one");
}

void warn_of_placeholders(context& ctx, const proto::TaskSpec& x) {
  auto is_of_piece = [&](std::string_view name) {
    return x.has_split()
           && (name == "item" || name == "piece" || name == "pieces");
  };
  for (auto& text : placeholder_warnings(x.exec(), is_of_piece))
    ctx.complain("warning: " + text);
}

/// Submits the task and prints its id.
/// @returns Whether it was accepted; if not, *code* is set.
bool submit_run(context& ctx, run_order what, proto::SubmitReply::Item& item,
                exit_code& code) {
  if (what.spec.product().empty())
    what.spec.set_product(ctx.connection().product);
  if (what.spec.idempotency_key().empty())
    what.spec.set_idempotency_key(make_idempotency_key());
  if (!what.quiet)
    warn_of_placeholders(ctx, what.spec);
  if (!ctx.expect_format(format_needed_by(what.spec), code))
    return false;
  if (!start_with_items(ctx, what.spec, item, code))
    return false;
  if (!what.quiet)
    (what.follow ? ctx.err : ctx.out)
      << (what.json ? to_json(item) : item.id()) << std::endl;
  if (auto limit = what.spec.exec().limits().memory_bytes(); limit > 0)
    doubt_memory(ctx, limit);
  if (!what.quiet && asks_for_resources(what.spec))
    doubt_resources(ctx, what.spec);
  return true;
}

exit_code send_files(context& ctx, run_order& what) {
  return local_inputs{what.quiet}.store(ctx, what.spec, ".",
                                        effective_product(what.spec));
}

exit_code follow_to_end(context& ctx, const run_order& what, std::string& id) {
  // Before the submit, so that no Ctrl-C leaves a task behind.
  run_follower follower{ctx};
  proto::SubmitReply::Item item;
  if (auto code = exit_code::success; !submit_run(ctx, what, item, code))
    return follow_failed;
  id = item.id();
  return follower.follow(id, what.quiet);
}

exit_code run_followed(context& ctx, run_order what) {
  if (send_files(ctx, what) != exit_code::success)
    return follow_failed;
  std::vector<std::string> sent;
  for (auto& x : what.spec.exec().files().inputs())
    if (x.job().empty() && stays_inside(x.path()))
      sent.push_back(x.tree());
  std::string id;
  auto code = follow_to_end(ctx, what, id);
  if (code != exit_code::success || what.spec.exec().files().outputs().empty()
      || get_outputs(ctx, {id, "", ".", what.quiet, false, sent})
           == exit_code::success)
    return code;
  ctx.complain("the task has succeeded; for its outputs: coppice get " + id);
  return follow_failed;
}

exit_code run(context& ctx, run_order what) {
  proto::SubmitReply::Item item;
  auto code = send_files(ctx, what);
  if (code != exit_code::success || !submit_run(ctx, what, item, code)
      || !what.wait)
    return code;
  // Programs only want to read the id.
  code = what.quiet ? watch_quietly(ctx, {item.id()})
                    : watch_tasks(ctx, {item.id()}, ctx.err, ctx.err_screen);
  auto known = code == exit_code::success || code == exit_code::work_failed;
  return what.json && known ? print_task(ctx, item.id(), code) : code;
}

result<action> prepare_run(const arguments& args) {
  auto spec = exec_spec(args);
  if (!spec)
    return spec.error();
  run_order what{spec.value(), args.has("wait"), args.has("follow"),
                 args.has("json"), args.has("quiet")};
  if (what.quiet && what.json)
    return usage_error("--quiet and --json contradict each other");
  if (what.follow && what.json)
    return usage_error("--follow and --json both need standard output; use "
                       "'coppice task --json ID' afterwards");
  if (what.follow)
    return action{[what](context& ctx) { return run_followed(ctx, what); }};
  return action{[what](context& ctx) { return run(ctx, what); }};
}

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
    "a timeout, 127 if it cannot start, and 125 for trouble in the cluster.\n"
    "The id goes to standard error, and Ctrl-C cancels the task. If it\n"
    "succeeds, its --output files are fetched into the current folder.\n"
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
};

} // namespace coppice
