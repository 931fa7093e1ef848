// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/job_names.hpp"
#include "apps/commands/attach/session.hpp"
#include "runtime/attach/attach_rules.hpp"

namespace coppice {

namespace {

void declare_signal(boost::program_options::options_description& x) {
  x.add_options()("group", "send the signal to all processes of the command, "
                           "not only to the main process");
}

result<action> prepare_signal(const arguments& args) {
  COPPICE_TRY(expect_words(
    args, 2, 2, args.words.empty() ? "a task id" : "a signal such as USR1"));
  COPPICE_TRY(expect_task_id(args.words[0]));
  if (auto known = parse_signal(args.words[1]); !known)
    return usage_error(known.error().message);
  proto::AttachRequest request;
  request.mutable_signal()->set_name(args.words[1]);
  request.mutable_signal()->set_to_group(args.has("group"));
  return with_tasks_to_change(
    {args.words[0]}, [request](context& ctx, auto& found) {
      auto own = request;
      own.set_id(found[0]);
      COPPICE_TRY(ctx.ask(session_envelope(std::move(own))));
      return exit_code::success;
    });
}

} // namespace

const command signal_command_info{
  .name = "signal",
  .brief = "send a signal to the command of a running task",
  .synopsis = "[options] ID SIGNAL",
  .text
  = "If the signal kills the command, the attempt fails and the task may be\n"
    "retried. To signal a program that a script has started, use --group, or\n"
    "start the program with exec in the script.\n"
    "\n"
    "Example: coppice signal 1.1.42 USR1\n",
  .declare = declare_signal,
  .prepare = prepare_signal,
};

} // namespace coppice
