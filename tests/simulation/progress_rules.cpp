// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/simulation/progress_rules.hpp"

#include "files/task_outputs.hpp"
#include "files/tree_placer.hpp"
#include "runtime/os/files.hpp"
#include "runtime/task/task_state.hpp"
#include "tests/simulation/program.hpp"
#include "tests/simulation/rules.hpp"
#include "tests/simulation/trace.hpp"

#include <algorithm>

namespace coppice::sim {

namespace {

/// For these stops, a command is asked to save first.
bool asks_for_save(proto::Reason why) {
  return why == proto::NODE_DRAINED || why == proto::NODE_STOPPED
         || why == proto::TASK_REGENERATED;
}

bool is_planned(proto::Reason why) {
  return asks_for_save(why) || why == proto::PREEMPTED
         || why == proto::OPTIONS_CHANGED || why == proto::CONTINUED
         || why == proto::ATTEMPT_TIMEOUT;
}

/// A shutdown waits two seconds for a command's first checkpoint. The commands
/// must still be running then.
constexpr uint32_t saving_steps = 60;

/// The maximum duration of a gang's checkpoint on slow disks.
constexpr uint32_t steps_of_upload = 30;

constexpr auto todo_text = "an input";

proto::Request draw_saving_work(cluster& target, const user_record& user) {
  using enum program_plan::trait;
  auto todo = target.upload("todo", todo_text);
  proto::Request out;
  for (auto has_restart_files : {false, true})
    for (auto how : {saves_when_asked, stops_politely, saves_regularly}) {
      if (has_restart_files && how == saves_when_asked)
        continue;
      proto::TaskSpec spec;
      spec.set_kind("exec");
      spec.set_product("saving");
      spec.set_idempotency_key(std::to_string(out.submit().specs_size()));
      auto& exec = *spec.mutable_exec();
      if (has_restart_files)
        exec.mutable_files()->add_resume("state");
      // Otherwise a drain waits for a write until the command has finished.
      if (has_restart_files && how == stops_politely)
        exec.set_stop_signal("INT");
      if (percent(50))
        *exec.mutable_files()->add_inputs() = todo;
      program_plan{user.number, saving_steps, how | appends_rows}.write_to(
        exec);
      out.mutable_submit()->add_specs(spec.SerializeAsString());
    }
  // A worker has four slots. Keep the first two commands: no others show
  // whether a stop asks for a checkpoint, and stores one from the grace period.
  out.mutable_submit()->mutable_specs()->DeleteSubrange(
    2 + static_cast<int>(below(out.submit().specs_size() - 2)), 1);
  return out;
}

/// Starts the commands on *worker* without binding them to it. A task that
/// stays on its worker reuses its folder, which would hide a missing upload.
proto::SubmitReply start_saving_work(cluster& target, const user_record& user,
                                     const machine& worker) {
  auto others = target.workers;
  std::erase(others, &worker);
  for (auto* other : others) {
    proto::Request request;
    request.mutable_drain()->set_node(other->name());
    target.insist(request);
  }
  auto out = target.insist(draw_saving_work(target, user)).submit();
  // By then, the first regular checkpoints are stored.
  sleep_for(between(1'700ms, 2'300ms));
  for (auto* other : others)
    target.release(*other);
  return out;
}

void stop_as_planned(cluster& target, machine& worker,
                     const proto::SubmitReply& tasks) {
  proto::Request request;
  if (auto way = current_seed() / 4 % 3; way == 0) {
    request.mutable_drain()->set_node(worker.name());
    target.insist(request);
  } else if (way == 1) {
    worker.shut_down();
    worker.start();
  } else {
    for (auto& x : tasks.items()) {
      request.mutable_regenerate_task()->set_id(x.id());
      target.ask(request);
    }
  }
}

/// Without these checks, `check_planned_stops` would excuse a stop that has
/// killed its command, or that counts as a loss.
void check_orderly_success(const user_record& user, const proto::Task& task) {
  require(task.state() == proto::SUCCEEDED, 19, user.number,
          task.id() + " has failed without a fault");
  for (auto& x : task.attempts())
    require(x.reason() == proto::COMPLETED || x.reason() == proto::NEVER_STARTED
              || is_planned(x.reason()),
            19, user.number,
            fmt::format("attempt {} of {} has ended with {} without a fault",
                        x.number(), task.id(), proto::Reason_Name(x.reason())));
  for (auto& x : user.executions)
    require(!x.was_killed, 19, user.number,
            fmt::format("process {} was killed without a fault", x.number));
}

/// Downloads what *task* has left, although it has declared no outputs.
void check_fetched_files(cluster& target, const user_record& user,
                         const proto::Task& task) {
  auto& x = user.executions.at(std::stoul(task.result()));
  require(!x.has_lost_changes, 18, user.number,
          task.id()
            + " has succeeded without the changes of an earlier attempt");
  auto folder = target.folder() / ("fetched-" + std::to_string(x.number));
  auto stored
    = read_outputs(target.files(), task.id(), "", [](auto&&) { return ok(); });
  auto to = stored ? target_folder::open(folder, std::nullopt) : stored.error();
  auto done = to ? place_files(target.files(), stored.value().files, to.value())
                 : to.error();
  require(static_cast<bool>(done), 18, user.number,
          done ? "" : done.error().message);
  std::map<std::string, std::string> expected{
    {"rows", rows_up_to(saving_steps)},
    {"out", std::string(x.number + 1, 'x')}};
  if (!task.spec().exec().files().inputs().empty())
    expected["begun"] = todo_text;
  for (auto& [name, text] : expected) {
    auto found = read_file(folder / name);
    require(found && found.value() == text, 18, user.number,
            fmt::format("the store does not have the file '{}' of {}", name,
                        task.id()));
  }
}

/// Returns a process that has just replaced an earlier attempt; null if none
/// has.
const execution* find_successor(const ledger& book) {
  for (auto& [number, user] : book.users)
    for (auto& x : user.executions)
      if (x.attempt > 1 && x.ended_at == never && now() < x.started_at + 300ms)
        return &x;
  return nullptr;
}

} // namespace

void check_planned_stops(const ledger& book, const user_record& user,
                         const proto::Task& task) {
  const execution* last = nullptr;
  for (auto& next : user.executions) {
    if (next.task != task.id() || next.rank > 0)
      continue;
    auto* x = std::exchange(last, &next);
    if (!x || x->ended_at < book.calm_since || x->was_killed
        || user.has_retried)
      continue;
    auto attempt
      = std::ranges::find(task.attempts(), x->attempt, &proto::Attempt::number);
    if (attempt == task.attempts().end() || !is_planned(attempt->reason()))
      continue;
    auto step = std::max(x->saveable_step,
                         asks_for_save(attempt->reason()) ? x->asking_step : 0);
    // A gang ignores the checkpoints that it names during an upload.
    if (task.gang().nodes() > 1 && task.spec().exec().files().resume().empty())
      step = std::max(std::min(step, x->first_saved_step),
                      step - std::min(step, steps_of_upload));
    auto why = proto::Reason_Name(attempt->reason());
    require(next.first_step >= step, 19, user.number,
            fmt::format("process {} could save step {} at {}, but process {} "
                        "has begun at {}",
                        x->number, step, why, next.number, next.first_step));
    if (step > x->first_step)
      cover("case: work kept at " + why);
    if (step > x->first_step && next.node != x->node)
      cover("case: work moved at " + why);
  }
}

void check_saving_commands(cluster& target, user_record& user) {
  target.book.calm_since = now();
  user.limits.add(never);
  auto& worker = target.any_worker();
  auto submitted = start_saving_work(target, user, worker);
  stop_as_planned(target, worker, submitted);
  for (auto& x : submitted.items()) {
    require(!x.has_error(), 19, user.number, x.error().message());
    auto task = target.tasks_of({user.number, x.id()}).front();
    for (; !has_ended(task.state());
         task = target.tasks_of({user.number, x.id()}).front())
      sleep_for(200ms);
    record_attempts(user, {task});
    check_orderly_success(user, task);
    check_planned_stops(target.book, user, task);
    check_fetched_files(target, user, task);
  }
}

void send_late_files(cluster& target) {
  constexpr auto max_requests = 3;
  proto::Request request;
  auto& late = *request.mutable_attach_files();
  late.mutable_tree()->set_id(target.upload("out", "outdated").tree());
  for (auto sent = 0; sent < max_requests; sleep_for(300ms)) {
    auto* x = find_successor(target.book);
    if (!x)
      continue;
    ++sent;
    late.set_id(x->task);
    late.set_attempt(x->attempt - 1);
    late.set_is_checkpoint(percent(50));
    auto reply = target.ask(request);
    require(reply.has_error(), 20, whole_cluster,
            fmt::format("attempt {} of {} has stored files after its end",
                        late.attempt(), late.id()));
    if (static_cast<ec>(reply.error().code()) == ec::fenced)
      cover("case: files of a replaced attempt");
  }
}

} // namespace coppice::sim
