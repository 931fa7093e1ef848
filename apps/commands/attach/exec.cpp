// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/job_names.hpp"
#include "apps/commands/attach/interactive.hpp"
#include "apps/commands/attach/relay.hpp"
#include "apps/commands/attach/session.hpp"
#include "apps/commands/attach/terminal.hpp"

#include <csignal>
#include <utility>

namespace coppice {

namespace {

exit_code exec_in_task(context& ctx, proto::AttachRequest request) {
  if (request.exec().has_window() && request.exec().argv().empty()
      && is_interactive_job(ctx, request.id()))
    return terminal_user{ctx}.use(request.id(), terminal_user::leave_waiting);
  signal_pipe signals{SIGINT, SIGWINCH, SIGTERM, SIGHUP};
  auto has_terminal = request.exec().has_window();
  auto session = client_session::open(ctx, std::move(request));
  if (!session) {
    ctx.complain(session.error().message);
    return exec_failed;
  }
  std::optional<raw_terminal> raw;
  if (has_terminal)
    raw.emplace();
  auto end = relay_command(session.value()->frames(), signals);
  raw.reset();
  for (auto& text : end.notices)
    ctx.complain(text);
  if (!end.status)
    ctx.complain(session.value()->failure());
  return end.status ? static_cast<exit_code>(*end.status) : exec_failed;
}

void declare_exec(boost::program_options::options_description& x) {
  x.add_options()("no-terminal,T",
                  "do not allocate a terminal for the command; use pipes");
}

result<action> prepare_exec(const arguments& args) {
  if (args.words.size() > 1)
    return usage_error(
      "put -- before the command, as in: coppice exec 1.1.42 -- ls");
  auto ids = task_ids(args, 1);
  if (!ids)
    return ids.error();
  proto::AttachRequest request;
  auto& order = *request.mutable_exec();
  order.mutable_argv()->Assign(args.tail.begin(), args.tail.end());
  if (!args.has("no-terminal"))
    request_terminal(order);
  return action{[ids = ids.value(), request](context& ctx) {
    auto code = exec_failed;
    with_tasks_to_change({ids[0]}, [&](context&, auto& found) {
      auto own = request;
      own.set_id(found[0]);
      return code = exec_in_task(ctx, std::move(own));
    })(ctx);
    return code;
  }};
}

} // namespace

const command exec_command_info{
  .name = "exec",
  .brief = "run a command or a shell inside a running task",
  .synopsis = "[options] ID [-- COMMAND [ARGUMENT...]]",
  .text
  = "Runs COMMAND, or a shell, on the task's node, with the task's folder,\n"
    "environment variables, user and container. The command is stopped when\n"
    "the task's attempt ends. Unlike other commands, 'exec' exits with the\n"
    "status of COMMAND, or with 125 if Coppice fails.\n"
    "\n"
    "Without COMMAND, it returns to the terminal of an interactive job.\n"
    "\n"
    "Example: coppice exec 1.1.42\n"
    "         coppice exec 1.1.42 -- tail -n 5 train.log\n",
  .declare = declare_exec,
  .prepare = prepare_exec,
  .takes_command = true,
};

} // namespace coppice
