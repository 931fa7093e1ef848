// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/job_names.hpp"
#include "apps/commands/attach/session.hpp"
#include "apps/commands/attach/terminal.hpp"
#include "runtime/os/channel_pump.hpp"
#include "runtime/text/utf8.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <system_error>
#include <utility>

namespace coppice {

namespace {

/// Exit code when Coppice itself fails rather than the command, as in `run
/// --follow`.
constexpr auto exec_failed = static_cast<exit_code>(125);

unique_fd duplicate_fd(int fd) {
  return unique_fd{::fcntl(fd, F_DUPFD_CLOEXEC, 3)};
}

/// How an `exec` session ended: the command's exit status, if it is known, and
/// messages to print.
struct exec_end {
  std::optional<int> status;
  std::vector<std::string> notices;
};

/// Forwards a signal that this process received to the remote command.
/// @returns False if the signal means that this process should exit.
bool pass_signal(int number, frame_mailbox& to) {
  proto::AttachFrame frame;
  if (number == SIGINT)
    frame.set_interrupts(true);
  else if (number == SIGWINCH)
    *frame.mutable_window() = local_window_size().value_or(proto::WindowSize{});
  else
    return false;
  to.send(std::move(frame));
  return true;
}

/// Relays this process's standard streams to and from the remote command until
/// the command ends.
exec_end relay_command(frame_mailbox& frames, signal_pipe& signals) {
  channel_pump pump{frames};
  auto input = duplicate_fd(STDIN_FILENO);
  if (auto end = frame_for(0); !input) {
    end.set_ends(true);
    frames.send(end);
  }
  pump.add(0, std::move(input), duplicate_fd(STDOUT_FILENO));
  pump.add(1, {}, duplicate_fd(STDERR_FILENO));
  exec_end out;
  while (!frames.is_closed() && (!out.status || pump.is_writing())) {
    pump.turn(signals.fd(), [&](const proto::AttachFrame& x) {
      if (x.has_notice())
        out.notices.push_back(x.notice());
      else if (x.has_exit_status())
        out.status = x.exit_status();
    });
    while (auto number = signals.take())
      if (!pass_signal(number, frames))
        return {128 + number, {}};
    if (auto why = pump.write_error())
      return {
        static_cast<int>(exec_failed),
        {"cannot write the output: " + std::system_category().message(why)}};
  }
  return out;
}

exit_code exec_in_task(context& ctx, proto::AttachRequest request) {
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
  if (auto window = local_window_size(); window && !args.has("no-terminal")) {
    *order.mutable_window() = *window;
    auto* name = std::getenv("TERM");
    order.set_terminal(clean_utf8(name ? name : "dumb", 64));
  }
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
    "Example: coppice exec 1.1.42\n"
    "         coppice exec 1.1.42 -- tail -n 5 train.log\n",
  .declare = declare_exec,
  .prepare = prepare_exec,
  .takes_command = true,
};

} // namespace coppice
