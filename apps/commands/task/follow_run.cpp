// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/task/follow_run.hpp"

#include "apps/commands/task/output_printer.hpp"
#include "apps/commands/task/redirected_output.hpp"
#include "apps/commands/task/wait_reasons.hpp"
#include "apps/commands/task/watch.hpp"
#include "runtime/request/task_path.hpp"
#include "runtime/task/clocks.hpp"

#include <optional>
#include <string_view>
#include <utility>

namespace coppice {

namespace {

// The exit codes that timeout(1) and shells use for these cases.
constexpr auto exit_timed_out = static_cast<exit_code>(124);
constexpr auto exit_not_started = static_cast<exit_code>(127);
constexpr auto exit_terminated = static_cast<exit_code>(128 + SIGTERM);

/// Fetches a task; prints an error if that fails.
std::optional<proto::Task> fetch_task(context& ctx, const std::string& id) {
  const client::long_wait wait{ctx.cluster()};
  proto::Request request;
  request.mutable_get()->add_ids(id);
  request.mutable_get()->set_full(true);
  auto reply = ctx.ask(std::move(request));
  if (!reply)
    return std::nullopt;
  auto task = only_task(reply.value(), id);
  if (task)
    return std::move(task.value());
  ctx.complain(task.error().message);
  return std::nullopt;
}

} // namespace

exit_code exit_code_of(const proto::Task& x) {
  if (x.state() == proto::SUCCEEDED)
    return exit_code::success;
  if (x.state() == proto::CANCELLED)
    return exit_terminated;
  if (x.state() == proto::TIMED_OUT || x.error().code() == "stalled"
      || x.error().code() == attempt_timeout_code)
    return exit_timed_out;
  if (x.error().code() == "cannot_start")
    return exit_not_started;
  if (x.exit_status() > 0 && x.exit_status() < 256)
    return static_cast<exit_code>(x.exit_status());
  return x.has_pieces() ? exit_code::work_failed : follow_failed;
}

void mirror_streams(proto::TaskSpec& spec) {
  if (!has_merged_streams())
    spec.mutable_exec()->set_separate_streams(true);
}

run_follower::run_follower(context& ctx)
  : ctx_(ctx),
    ctrl_c_(
      "\ncoppice: cancelling the task; press Ctrl-C again to stop waiting\n") {
  // nop
}

exit_code run_follower::follow(const std::string& id, bool quiet) {
  // A key may have named a task that was submitted with other streams.
  auto task = fetch_task(ctx_, id);
  if (!task)
    return follow_failed;
  wait_reasons reasons{id};
  auto printed = print_output(
    ctx_,
    {.name = id,
     .follow = follow_mode::task,
     .from_first = true,
     .has_streams = task->spec().exec().separate_streams()},
    quiet ? output_notes::none : output_notes::headings, [&] {
      cancel_if_interrupted(id);
      if (auto why = quiet ? "" : reasons.news(ctx_); !why.empty())
        ctx_.complain(why);
    });
  if (printed != exit_code::success && printed != exit_code::refused)
    return follow_failed;
  // The output may have ended early, with an error.
  auto watched = watch_quietly(ctx_, {id}, [&] { cancel_if_interrupted(id); });
  if (watched == exit_code::work_failed)
    return outcome(id);
  has_succeeded_ = watched == exit_code::success;
  // Fail if output was lost or repeated, so that nobody relies on it.
  return has_succeeded_ && printed == exit_code::success ? exit_code::success
                                                         : follow_failed;
}

void run_follower::cancel_if_interrupted(const std::string& id) {
  if (!deferred_ctrl_c::was_pressed() || std::exchange(has_cancelled_, true))
    return;
  proto::Request request;
  request.mutable_cancel()->add_ids(id);
  // The reply is not checked: a cancel is refused only if the task has ended.
  if (!ctx_.ask(std::move(request)))
    ctx_.complain("the task may still be running; to stop it: coppice cancel "
                  + id);
}

exit_code run_follower::outcome(const std::string& id) {
  auto task = fetch_task(ctx_, id);
  if (task && task->state() == proto::FAILED && task->has_pieces()
      && !task->cause_id().empty())
    task = fetch_task(ctx_, task->cause_id());
  // Somebody may have retried the task since it failed.
  auto code = task ? exit_code_of(*task) : follow_failed;
  return code == exit_code::success ? follow_failed : code;
}

} // namespace coppice
