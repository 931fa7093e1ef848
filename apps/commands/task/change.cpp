// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/task/change.hpp"

#include "apps/cli/change_tasks.hpp"
#include "apps/cli/command_list.hpp"
#include "apps/cli/local_inputs.hpp"
#include "apps/commands/task/exec_spec.hpp"
#include "apps/commands/task/node_warnings.hpp"
#include "runtime/request/task_path.hpp"
#include "runtime/spec/idempotency_key.hpp"
#include "runtime/spec/spec_change.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/text/printable.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// The leader commits the changes that wait for it together.
constexpr size_t max_begun_changes = 500;

/// Uploads the local input files of a change. The task's existing excludes
/// apply, unless the change replaces them.
exit_code send_files(context& ctx, local_inputs& files,
                     proto::ChangeRequest& x) {
  auto& values = *x.mutable_change()->mutable_values();
  if (all_inputs_of(values.exec()).empty())
    return exit_code::success;
  proto::Request request;
  request.mutable_get()->add_ids(x.id());
  request.mutable_get()->set_full(true);
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  auto task = only_task(reply, x.id());
  if (!task) {
    ctx.complain(task.error().message);
    return exit_code::refused;
  }
  auto& old = task.value().spec().exec().files();
  auto& own = *values.mutable_exec()->mutable_files();
  auto given = own;
  if (!changes_option(x.change(), "exclude"))
    *own.mutable_excludes() = old.excludes();
  if (!own.has_gitignore() && old.gitignore())
    own.set_gitignore(true);
  auto code = files.store(ctx, values, ".", task.value().product());
  // A uv.lock implicitly adds its project files as setup inputs.
  if (!values.exec().runs_in().inputs().empty()
      && !changes_option(x.change(), "setup_input"))
    x.mutable_change()->add_options("setup_input");
  *own.mutable_excludes() = given.excludes();
  if (!given.has_gitignore())
    own.clear_gitignore();
  return code;
}

/// Returns a warning if a change names files whose folder cannot be read.
std::string check_old_folder(context& ctx, const proto::ChangeRequest& x) {
  if (x.fresh()
      || (!changes_option(x.change(), "resume")
          && !changes_option(x.change(), "output")))
    return {};
  proto::Request request;
  request.mutable_get()->add_ids(x.id());
  request.mutable_get()->set_full(true);
  auto reply = ctx.cluster().ask(request);
  auto task = reply ? only_task(reply.value(), x.id()) : reply.error();
  if (!task || task.value().attempts().empty() || task.value().has_pieces()
      || task.value().state() == proto::LEASED)
    return {};
  auto& before = task.value().spec();
  auto after = before;
  apply_change(x.change(), after);
  if (!renames_saved_files(before.exec().files(), after.exec().files()))
    return {};
  request.mutable_folder()->set_id(x.id());
  auto folder = ctx.cluster().ask(std::move(request));
  if (folder && !folder.value().has_error())
    return {};
  return "warning: the next attempt may start without the newly named files: "
         + (folder ? folder.value().error().message() : folder.error().message);
}

/// A change whose answer has not been printed yet.
struct begun_change {
  std::string id;
  client::call_ptr call;
  std::string warning;
};

exit_code print_answer(context& ctx, const proto::ChangeRequest& request,
                       const begun_change& begun, bool json) {
  auto reply = COPPICE_TRY(ctx.take_reply(ctx.cluster().finish(begun.call)));
  auto& x = *reply.mutable_change();
  if (!begun.warning.empty())
    x.add_notes(begun.warning);
  auto what = x.what().empty() ? std::string{} : ": " + printable(x.what());
  if (json)
    ctx.out << to_json(x) << std::endl;
  else
    ctx.out << x.id()
            << (request.retry() ? " waits for another attempt"
                : what.empty()  ? " is unchanged"
                                : " is changed")
            << what << std::endl;
  for (auto& note : x.notes())
    ctx.complain(note);
  return exit_code::success;
}

bool stops_the_rest(exit_code x) {
  return x != exit_code::success && x != exit_code::refused;
}

/// Prints the answers in order, and returns the code of the last failure.
exit_code print_answers(context& ctx, const proto::ChangeRequest& request,
                        const std::vector<begun_change>& xs, bool json) {
  auto code = exit_code::success;
  for (size_t i = 0; i < xs.size() && !stops_the_rest(code); ++i) {
    if (auto own = print_answer(ctx, request, xs[i], json);
        own != exit_code::success)
      code = own;
    if (stops_the_rest(code) && i + 1 < xs.size())
      ctx.complain("the tasks from " + printable(xs[i].id) + " to "
                   + printable(xs.back().id) + " may have been changed");
  }
  return code;
}

/// Changes the tasks, many at a time; a refusal does not stop the rest.
exit_code change_options(context& ctx, const proto::ChangeRequest& what,
                         const std::vector<std::string>& ids, bool json) {
  auto code = exit_code::success;
  auto record = [&](exit_code own) {
    if (own != exit_code::success && !stops_the_rest(code))
      code = own;
  };
  local_inputs files;
  auto command_key = stable_hash(make_idempotency_key());
  // The first answer shows that there is a connection to send the others on.
  for (size_t at = 0, n = 1; at < ids.size() && !stops_the_rest(code);
       n = max_begun_changes) {
    std::vector<begun_change> begun;
    for (auto end = std::min(at + n, ids.size());
         at < end && !stops_the_rest(code); ++at) {
      proto::Request request;
      request.set_command_key(command_key);
      auto& x = *request.mutable_change() = what;
      x.set_key(make_idempotency_key());
      x.set_id(ids[at]);
      auto warning = check_old_folder(ctx, x);
      if (auto sent = send_files(ctx, files, x); sent != exit_code::success)
        record(sent);
      else
        begun.push_back(
          {ids[at], ctx.cluster().begin(std::move(request)), warning});
    }
    record(print_answers(ctx, what, begun, json));
  }
  if (code == exit_code::success)
    warn_of_nodes(ctx, what.change().values(), false);
  return code;
}

void declare_change_command(boost::program_options::options_description& x) {
  x.add_options()("now", "checkpoint and restart running attempts, so that the "
                         "new options apply now");
  declare_change(x);
  declare_changeable(x);
}

result<action> prepare_change_command(const arguments& args) {
  auto change = COPPICE_TRY(spec_change(args));
  if (change.options().empty() && !args.has("now"))
    return usage_error("name what to change, such as --timeout 2d");
  proto::ChangeRequest request;
  *request.mutable_change() = std::move(change);
  request.set_now(args.has("now"));
  return prepare_option_change(args, std::move(request));
}

} // namespace

void declare_changeable(boost::program_options::options_description& x) {
  declare_task_options(x);
  x.add_options()("max-failed", text_value("N|N%"),
                  "for a distributed job: how many pieces may fail");
}

result<action> prepare_option_change(const arguments& args,
                                     proto::ChangeRequest request) {
  auto ids = COPPICE_TRY(task_ids(args, 1));
  auto choice = request.retry() ? proto::ResolveRequest::UNIQUE
                                : proto::ResolveRequest::UNFINISHED;
  return with_tasks_to_change(
    ids,
    [request = std::move(request), json = args.has("json")](context& ctx,
                                                            auto& found) {
      warn_of_slurm_directives(ctx, request.change().values());
      return change_options(ctx, request, found, json);
    },
    choice);
}

const command change_command_info{
  .name = "change",
  .brief = "change the options of a task that has not succeeded",
  .synopsis = "[options] ID... [-- COMMAND [ARGUMENT...]]",
  .text
  = "Accepts the options of 'coppice run'. Changes to time limits, priority,\n"
    "attempts and name apply immediately; all others apply from the next\n"
    "attempt. The task keeps its checkpoint and the pieces that have\n"
    "succeeded.\n"
    "\n"
    "--input and --env replace only the input or variable of the same name.\n"
    "Other repeatable options replace their whole list. An empty value\n"
    "removes an option.\n"
    "\n"
    "Example: coppice change 1.1.42 --timeout 3d\n"
    "         coppice change 1.1.42 --ram 16G --now\n",
  .declare = declare_change_command,
  .prepare = prepare_change_command,
  .takes_command = true,
};

} // namespace coppice
