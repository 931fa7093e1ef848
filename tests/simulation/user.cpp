// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/simulation/user.hpp"

#include "runtime/share/owner.hpp"
#include "runtime/spec/dependencies.hpp"
#include "runtime/spec/idempotency_key.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/worker/command_end.hpp"
#include "tests/simulation/coverage.hpp"
#include "tests/simulation/retry_rules.hpp"
#include "tests/simulation/status_rules.hpp"
#include "tests/simulation/trace.hpp"

namespace coppice::sim {

namespace {

/// A new shard refuses a kind if faults keep all workers away from it, and a
/// product refuses tasks while it is at its cap.
bool must_submit_later(const proto::Reply& x) {
  auto why = x.has_error() ? "" : x.submit().items(0).error().message();
  return why.find("no worker has registered") != std::string::npos
         || why.ends_with("--max-waiting");
}

class user {
public:
  user(cluster& target, user_record& self) : target_(target), self_(self) {}

  void run() {
    if (!submit())
      return;
    // At other moments, most regenerations are refused.
    if (self_.spec.exec().files().resume_size() > 0 && percent(30)) {
      await_start();
      sleep_for(between(0s, 1s));
      regenerate();
    }
    // After most changes, the outputs of a stopped writer cannot be accepted.
    auto is_left_alone
      = is_command() && plan().has(program_plan::leaves_writer) && percent(60);
    for (auto n = is_left_alone ? 0 : below(3); n > 0; --n) {
      await_moment();
      interfere();
    }
    if (self_.spec.paused())
      hold(true);
    if (is_command() && plan().has(program_plan::is_endless)) {
      await_moment();
      correct(true);
    }
    auto state = await_end();
    for (auto& x : target_.tasks_of(self_))
      check_retries(self_, x);
    if (state == proto::FAILED && is_command()
        && plan().has(program_plan::leaves_writer) && percent(70))
      accept_outputs();
    else if (state != proto::SUCCEEDED && percent(40))
      retry();
    if (await_end() == proto::SUCCEEDED && self_.spec.has_split())
      rerun_piece();
    submit();
  }

private:
  bool is_command() const {
    return self_.spec.has_exec();
  }

  program_plan plan() const {
    return program_plan::of(self_.spec.exec().argv());
  }

  void await_start() const {
    for (auto i = 0; i < 15 && self_.executions.empty(); ++i)
      sleep_for(200ms);
  }

  /// Often waits until the command runs and a fault has just begun.
  void await_moment() {
    if (percent(60)) {
      await_start();
      wait(&target_, now() + 3s);
    }
    sleep_for(between(0s, percent(30) ? 20ms : 3s));
  }

  proto::Reply send(proto::Request x) {
    x.set_by(author_for(self_.owner()));
    record(self_.number, "asks " + x.ShortDebugString());
    auto out = target_.insist(x);
    record(self_.number, "gets " + out.ShortDebugString());
    return out;
  }

  /// The same key must always give the same task.
  bool submit() {
    auto& spec = self_.spec;
    if (self_.id.empty())
      record(self_.number, "submits " + spec.ShortDebugString());
    self_.limits.add(spec.timeouts().has_attempt()
                       ? to_milliseconds(spec.timeouts().attempt())
                       : never);
    proto::Request request;
    request.set_by(author_for(self_.owner()));
    request.mutable_submit()->add_specs(spec.SerializeAsString());
    auto reply = target_.insist(request);
    for (; self_.id.empty() && must_submit_later(reply);
         reply = target_.insist(request))
      sleep_for(300ms);
    record(self_.number, "gets " + reply.ShortDebugString());
    auto id = reply.has_error() ? "" : reply.submit().items(0).id();
    // A dependency is refused if the product has moved to another shard.
    if (id.empty() && self_.id.empty()
        && spec.after_size() + spec.after_any_size() + spec.after_failure_size()
             > 0)
      return false;
    require(!id.empty() && (self_.id.empty() || self_.id == id), 1,
            self_.number, "the key does not name one task");
    self_.id = id;
    cover_options(spec);
    return true;
  }

  void interfere() {
    auto pick = below(100);
    if (pick < 8) {
      cancel();
    } else if (pick < 16) {
      hold(false);
      sleep_for(between(0s, 3s));
      hold(true);
    } else if (pick < 20 || !is_command()) {
      submit();
    } else if (pick < 32) {
      regenerate();
    } else if (pick < 60) {
      change_limit(1ms * to_ms(between(2s, 7s)));
    } else {
      correct(percent(50));
    }
  }

  void regenerate() {
    proto::Request request;
    request.mutable_regenerate_task()->set_id(self_.id);
    send(request);
  }

  void cancel() {
    self_.has_intervened = true;
    proto::Request request;
    request.mutable_cancel()->add_ids(self_.id);
    request.mutable_cancel()->set_only_waiting(percent(25));
    auto reply = send(request);
    for (auto& item : reply.cancel().items())
      require(!request.cancel().only_waiting() || item.state() != proto::LEASED,
              30, self_.number, "a cancel of a waiting task has stopped it");
  }

  void hold(bool resumes) {
    self_.has_intervened |= !resumes;
    proto::Request request;
    request.mutable_hold()->add_ids(self_.id);
    request.mutable_hold()->set_resume(resumes);
    send(request);
  }

  void retry() {
    proto::Request request;
    request.mutable_retry()->add_ids(self_.id);
    request.mutable_retry()->set_fresh(!self_.spec.has_flow() && percent(30));
    self_.has_intervened = true;
    run_again(request);
  }

  void accept_outputs() {
    proto::Request request;
    request.mutable_change()->set_id(self_.id);
    request.mutable_change()->set_key(make_idempotency_key());
    request.mutable_change()->set_retry(true);
    auto& change = *request.mutable_change()->mutable_change();
    change.add_options("env");
    (*change.mutable_values()
        ->mutable_exec()
        ->mutable_env())[background_variable] = "stop";
    self_.has_intervened = true;
    run_again(request);
  }

  /// Sends a retry, and waits for the end. Another task often waits for it too.
  proto::Reply run_again(const proto::Request& retry) {
    self_.has_retried = true;
    auto dependent = percent(60) ? submit_dependent() : "";
    auto out = send(retry);
    if (!dependent.empty()) {
      proto::Request request;
      request.mutable_hold()->add_ids(dependent);
      request.mutable_hold()->set_resume(true);
      send(request);
      watch_dependent(dependent);
    }
    await_end();
    return out;
  }

  /// Submits a paused task that waits for any end of the user's task.
  /// @returns Its id; empty if the product has moved, or is at its cap.
  std::string submit_dependent() {
    proto::TaskSpec spec;
    spec.set_kind("sleep");
    spec.mutable_sleep();
    spec.set_product(self_.spec.product());
    spec.set_name("dependent");
    spec.set_idempotency_key(make_idempotency_key());
    spec.set_paused(true);
    spec.add_after_any(self_.id);
    proto::Request request;
    request.mutable_submit()->add_specs(spec.SerializeAsString());
    auto reply = send(request);
    return reply.has_error() ? "" : reply.submit().items(0).id();
  }

  /// Checks for a while that *dependent* starts only after the user's task.
  void watch_dependent(const std::string& dependent) {
    proto::Request request;
    request.mutable_get()->add_ids(dependent);
    request.mutable_get()->add_ids(self_.id);
    for (auto i = 0; i < 5; ++i) {
      sleep_for(400ms);
      auto found = target_.insist(request).get();
      if (has_ended(found.items(1).task().state()))
        return;
      require(found.items(0).task().attempt() == 0, 10, self_.number,
              dependent + " has started while its dependency runs again");
      cover("case: waited for a retry");
    }
  }

  /// Finds the first piece by the name of its job, and runs it again.
  void rerun_piece() {
    proto::Request request;
    request.mutable_resolve()->add_names(self_.spec.name() + "/0");
    auto found = send(request);
    if (found.has_error() || found.resolve().items(0).has_error())
      return;
    self_.rerun_piece = found.resolve().items(0).id();
    self_.has_intervened = true;
    auto before = attempts_by_task();
    request.mutable_retry()->add_ids(self_.rerun_piece);
    request.mutable_retry()->set_fresh(true);
    auto reply = run_again(request);
    if (reply.has_error() || reply.retry().items(0).has_error())
      return;
    for (auto& [id, attempt] : attempts_by_task())
      require(id == self_.id || attempt == before[id]
                || id == self_.rerun_piece,
              1, self_.number, id + " has run again with another piece");
    cover("case: rerun piece");
  }

  std::map<std::string, uint32_t> attempts_by_task() {
    std::map<std::string, uint32_t> out;
    for (auto& x : target_.tasks_of(self_))
      out[x.id()] = x.attempt();
    return out;
  }

  /// Puts the next version into the command, a variable or an input.
  void correct(bool restarts) {
    self_.has_intervened = true;
    proto::Request request;
    request.mutable_change()->set_id(self_.id);
    request.mutable_change()->set_key(make_idempotency_key());
    request.mutable_change()->set_now(restarts);
    auto& change = *request.mutable_change()->mutable_change();
    auto& exec = *change.mutable_values()->mutable_exec();
    auto next = plan();
    next.version = ++version_;
    if (!self_.spec.exec().files().inputs().empty() && percent(60)) {
      change.add_options("input");
      *exec.mutable_files()->add_inputs()
        = target_.upload("version", std::to_string(version_));
    } else if (percent(50)) {
      change.add_options("env");
      (*exec.mutable_env())["VERSION"] = std::to_string(version_);
    } else {
      change.add_options("command");
      next.write_to(exec);
    }
    if (send(request).has_error())
      return;
    acknowledged_change done{version_, {}};
    for (auto& x : target_.tasks_of(self_))
      done.attempts[x.id()] = x.attempt();
    self_.changes.push_back(std::move(done));
  }

  void change_limit(duration limit) {
    self_.limits.add(limit);
    for (auto& x : self_.executions)
      x.limits.add(limit);
    proto::Request request;
    request.mutable_change()->set_id(self_.id);
    request.mutable_change()->set_key(make_idempotency_key());
    auto& change = *request.mutable_change()->mutable_change();
    change.add_options("attempt_timeout");
    *change.mutable_values()->mutable_timeouts()->mutable_attempt()
      = to_proto(limit);
    auto reply = send(request);
    if (reply.has_error() || !reply.change().notes().empty())
      return;
    // Without a note, all attempts that have a lease have the new limit.
    for (auto& task : target_.tasks_of(self_))
      for (auto& x : self_.executions)
        if (x.task == task.id() && x.attempt == task.attempt()
            && task.state() == proto::RUNNING) {
          x.limits = {limit, limit, now()};
          cover("case: confirmed limit");
        }
  }

  proto::TaskState await_end() {
    proto::Request request;
    request.mutable_get()->add_ids(self_.id);
    request.mutable_get()->set_full(true);
    request.mutable_get()->set_wait_ms(2'000);
    for (auto began = now();; sleep_for(100ms)) {
      auto reply = target_.insist(request);
      require(!reply.has_error() && reply.get().items(0).has_task(), 1,
              self_.number, "the task is lost");
      auto& task = reply.get().items(0).task();
      if (has_ended(task.state()))
        return task.state();
      if (std::ranges::any_of(task.dependencies(), is_blocked))
        cancel();
      else if (task.paused()) // A repeated request may arrive late.
        hold(true);
      else if (now() > began + 1min && is_noted_as_continuing(target_, self_))
        change_limit(1h);
    }
  }

  cluster& target_;
  user_record& self_;
  uint32_t version_ = 0;
};

} // namespace

void act_as_user(cluster& target, task_generator& generator,
                 user_record& self) {
  self.spec = generator.draw_spec(self.number);
  user{target, self}.run();
  self.is_done = true;
}

} // namespace coppice::sim
