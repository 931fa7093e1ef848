// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/attach/interactive.hpp"

#include "apps/commands/attach/relay.hpp"
#include "apps/commands/task/follow_run.hpp"
#include "apps/commands/task/wait_reasons.hpp"
#include "runtime/attach/attach_rules.hpp"
#include "runtime/request/task_path.hpp"
#include "runtime/task/reason_text.hpp"
#include "runtime/task/task_state.hpp"

#include <poll.h>

#include <csignal>

namespace coppice {

namespace {

/// @param wait How long the cluster may wait for the end of the task.
result<proto::Task> get_interactive_job(context& ctx, const std::string& id,
                                        std::chrono::milliseconds wait = {}) {
  proto::Request request;
  request.mutable_get()->add_ids(id);
  request.mutable_get()->set_full(true);
  request.mutable_get()->set_wait_ms(static_cast<uint32_t>(wait.count()));
  return only_task(COPPICE_TRY(ctx.cluster().ask(std::move(request))), id);
}

/// Unlike an attempt to join, this question is not recorded as an access.
bool has_running_command(context& ctx, const std::string& id) {
  proto::Request request;
  request.mutable_series()->set_id(id);
  auto reply = ctx.cluster().ask(std::move(request));
  return reply && !reply.value().has_error();
}

} // namespace

void make_interactive(proto::TaskSpec& spec) {
  proto::ExecOrder order;
  request_terminal(order);
  auto& exec = *spec.mutable_exec();
  exec.set_terminal(true);
  exec.mutable_private_env()->erase("TERM");
  exec.mutable_env()->insert({"TERM", order.terminal()});
  if (!spec.retry().has_retry_on())
    spec.mutable_retry()->set_retry_on(proto::RETRY_NEVER);
}

bool is_interactive_job(context& ctx, const std::string& id) {
  auto task = get_interactive_job(ctx, id);
  return task && task.value().spec().exec().terminal()
         && !task.value().has_rank() && !has_ended(task.value().state());
}

terminal_user::terminal_user(context& ctx)
  : ctx_(ctx),
    signals_{SIGINT, SIGWINCH, SIGTERM, SIGHUP} {
  // nop
}

terminal_user::~terminal_user() {
  for (auto number : {SIGINT, SIGTERM, SIGHUP})
    std::signal(number, SIG_DFL);
}

exit_code terminal_user::use(const std::string& id, interruption how) {
  using namespace std::chrono_literals;
  wait_reasons reasons{id};
  for (auto delay = 10ms;; delay = std::min(delay * 3 / 2, 1'000ms)) {
    auto task
      = get_interactive_job(ctx_, id, phase_ == phase::ending ? 1s : 0s);
    if (task && has_ended(task.value().state()))
      return conclude(task.value());
    if (task && phase_ != phase::lost)
      contact_at_ = clock::now();
    if (clock::now() - contact_at_ > terminal_timeout
        || (!task && task.error().code == ec::not_found)) {
      ctx_.complain(task ? "cannot reach the terminal of task " + id
                         : task.error().message);
      return exec_failed;
    }
    if (task && task.value().state() == proto::RUNNING
        && phase_ != phase::ending)
      if (auto code = join(id))
        return *code;
    if (auto why = phase_ == phase::waiting ? reasons.news(ctx_) : "";
        !why.empty())
      ctx_.complain(why);
    pollfd signal{signals_.fd(), POLLIN, 0};
    ::poll(&signal, 1,
           phase_ == phase::ending ? 0 : static_cast<int>(delay.count()));
    while (auto number = signals_.take())
      if (number != SIGWINCH)
        return leave(id, number, how);
  }
}

std::optional<exit_code> terminal_user::join(const std::string& id) {
  if (!has_running_command(ctx_, id))
    return std::nullopt;
  proto::AttachRequest request;
  request.set_id(id);
  request_terminal(*request.mutable_exec());
  auto session = client_session::open(ctx_, std::move(request));
  if (!session && session.error().code == ec::forbidden) {
    ctx_.complain(session.error().message);
    return exec_failed;
  }
  if (!session)
    return std::nullopt;
  std::optional<raw_terminal> raw{std::in_place};
  auto end = relay_command(session.value()->frames(), signals_);
  raw.reset();
  if (end.is_local || end.status == terminal_is_taken) {
    ctx_.err << '\n';
    ctx_.complain((end.is_local ? "the job keeps running for 10 minutes"
                                : "another client has taken the terminal")
                  + ("; to return: coppice exec " + id));
    return end.is_local ? static_cast<exit_code>(end.status.value_or(0))
                        : exec_failed;
  }
  auto next = end.status == terminal_has_ended ? phase::ending : phase::lost;
  // If the worker has reported an end, the connection works, and the job has
  // probably been killed.
  if (!end.status) {
    ctx_.err << '\n';
    ctx_.complain("the connection to " + id
                  + " is lost; trying again for 10 minutes");
  }
  if (std::exchange(phase_, next) != next || !end.status)
    contact_at_ = clock::now();
  return std::nullopt;
}

exit_code terminal_user::leave(const std::string& id, int signal,
                               interruption how) {
  proto::Request request;
  request.mutable_cancel()->add_ids(id);
  if (phase_ == phase::waiting && how == cancel_waiting && ctx_.ask(request))
    ctx_.complain(id + " is cancelled");
  else if (phase_ != phase::ending)
    ctx_.complain("to return to the job: coppice exec " + id);
  return static_cast<exit_code>(128 + signal);
}

exit_code terminal_user::conclude(const proto::Task& task) {
  // The user has seen how a command has ended by itself.
  has_exited_
    = task.state() == proto::SUCCEEDED
      || (phase_ == phase::ending && task.error().code().starts_with("exit_"));
  if (!has_exited_ && phase_ == phase::ending)
    ctx_.err << '\n';
  if (!has_exited_)
    ctx_.complain(task.id() + " has ended: "
                  + (task.cause().empty() ? reason_text(task) : task.cause()));
  return exit_code_of(task);
}

} // namespace coppice
