// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/task_run.hpp"

#include "actors/replies.hpp"
#include "runtime/lease/attempt_end.hpp"
#include "runtime/os/crash_report.hpp"
#include "runtime/os/log.hpp"
#include "runtime/progress/progress_tree.hpp"
#include "runtime/spec/task_resources.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "runtime/text/utf8.hpp"
#include "worker/commands/output_watch.hpp"
#include "worker/commands/task_run_log.hpp"

#include <caf/actor_system.hpp>
#include <caf/blocking_actor.hpp>
#include <caf/send.hpp>

#include <pthread.h>

#include <condition_variable>
#include <mutex>
#include <system_error>
#include <utility>

namespace coppice {

namespace {

using namespace std::chrono_literals;

/// Minimum interval between progress messages: a function may report in each
/// iteration of its innermost loop.
constexpr auto report_interval = 50ms;

/// State shared by the thread of an attempt and the EXECUTOR.
struct shared_run {
  std::mutex mutex;
  std::condition_variable changed;
  bool cancelled = false;
  bool checkpoint_wanted = false;
  /// The answer to the last checkpoint.
  std::optional<result<>> saved;
};

class function_control : public run_control {
public:
  function_control(std::shared_ptr<shared_run> shared, run_start start)
    : shared_(std::move(shared)),
      start_(std::move(start)) {
    start_.checkpoint.reset();
  }

  void stop(std::chrono::milliseconds grace, proto::Reason) override {
    std::lock_guard guard{shared_->mutex};
    if (!std::exchange(shared_->cancelled, true) && start_.stuck)
      start_.stuck->watch(
        {shared_, std::chrono::steady_clock::now() + grace + start_.stuck_after,
         "the function '" + start_.spec->kind() + "' of task "
           + to_string(start_.key.task)
           + " was told to stop, and does not return",
         static_cast<uint32_t>(size_of(*start_.spec).slots)});
    shared_->changed.notify_all();
  }

  void ask_for_checkpoint(std::chrono::steady_clock::time_point) override {
    std::lock_guard guard{shared_->mutex};
    shared_->checkpoint_wanted = true;
  }

  void withdraw_request() override {
    std::lock_guard guard{shared_->mutex};
    shared_->checkpoint_wanted = false;
  }

  void checkpoint_saved(const result<>& outcome) override {
    std::lock_guard guard{shared_->mutex};
    shared_->saved = outcome;
    shared_->changed.notify_all();
  }

private:
  std::shared_ptr<shared_run> shared_;

  run_start start_;
};

/// The context of a function that runs in this process.
class function_context : public task_context {
public:
  function_context(std::shared_ptr<shared_run> shared, run_observer observer,
                   run_start start)
    : shared_(std::move(shared)),
      observer_(std::move(observer)),
      start_(std::move(start)),
      log_(start_.log_file, start_.output),
      output_(start_.log_file) {}

  // -- the attempt ------------------------------------------------------------

  const proto::TaskSpec& spec() const override {
    return *start_.spec;
  }

  task_id id() const override {
    return start_.key.task;
  }

  uint32_t attempt() const override {
    return start_.key.attempt;
  }

  const std::optional<std::string>& last_checkpoint() const override {
    return start_.checkpoint;
  }

  bool cancelled() const override {
    std::lock_guard guard{shared_->mutex};
    return has_to_stop();
  }

  /// Returns whether the function was told to stop because its lease was over.
  bool has_lost_lease() const {
    std::lock_guard guard{shared_->mutex};
    return has_lost_lease_;
  }

  bool checkpoint_wanted() const override {
    std::lock_guard guard{shared_->mutex};
    return shared_->checkpoint_wanted;
  }

  // -- reports ----------------------------------------------------------------

  void progress(double percent, std::string_view message) override {
    auto changed = tree_.set_percent(percent);
    note(changed, message);
  }

  void add_stage(std::string_view path, double weight) override {
    set_stage(path, weight, 0);
  }

  void stage(std::string_view path, double percent,
             std::string_view message) override {
    set_stage(path, std::nullopt, percent);
    note(false, message);
  }

  void checkpoint(std::string bytes) override {
    if (bytes.size() > max_checkpoint_bytes)
      throw task_failure(
        "checkpoint_too_large",
        "a checkpoint of " + std::to_string(bytes.size())
          + " bytes exceeds the limit of "
          + std::to_string(max_checkpoint_bytes)
          + ": store the data elsewhere, and save its location");
    std::unique_lock guard{shared_->mutex};
    shared_->saved.reset();
    say(run_checkpoint{std::move(bytes), tree_.to_proto(changed_ms_)});
    shared_->changed.wait(
      guard, [this] { return shared_->cancelled || shared_->saved; });
    if (has_to_stop())
      throw task_stopped();
    // An unsaved checkpoint costs time, not the attempt: the next one may work.
    if (!*shared_->saved)
      log_.write("coppice: the checkpoint was not saved: "
                 + to_string(shared_->saved->error()));
  }

  void log(std::string_view line) override {
    log_.write(line);
    has_logged_ = true;
    tell_output();
  }

  bool sleep_for(std::chrono::nanoseconds pause) override {
    std::unique_lock guard{shared_->mutex};
    shared_->changed.wait_for(guard, pause,
                              [this] { return shared_->cancelled; });
    return !has_to_stop();
  }

  // -- for the thread ---------------------------------------------------------

  template <class T>
  void say(T what) {
    caf::anon_send(observer_, run_event{start_.key, std::move(what)});
  }

  /// Sends the progress that `report_interval` held back.
  void flush() {
    if (!held_back_)
      return;
    held_back_ = false;
    told_at_ = std::chrono::steady_clock::now();
    say(run_progressed{tree_.to_proto(changed_ms_)});
    tell_output();
  }

  proto::OutputEnd last_output() const {
    return log_.is_open() ? output_.read() : proto::OutputEnd{};
  }

private:
  /// @pre `shared_->mutex` is locked.
  bool has_to_stop() const {
    // A late renewal cannot undo what the function has already seen.
    has_lost_lease_
      = has_lost_lease_ || (start_.lease && start_.lease->is_over());
    return shared_->cancelled || has_lost_lease_;
  }

  void tell_output() {
    if (auto news = has_logged_ ? output_.news(std::chrono::steady_clock::now())
                                : std::nullopt)
      say(run_wrote{std::move(*news)});
  }

  void set_stage(std::string_view path, std::optional<double> weight,
                 double percent) {
    auto changed = tree_.set_stage(path, weight, percent);
    if (!changed)
      throw task_failure("bad_stage", changed.error().message);
    note(changed.value(), {});
  }

  void note(bool changed, std::string_view message) {
    if (!message.empty())
      changed |= tree_.set_message(message);
    if (changed) {
      changed_ms_ = wall_clock_ms();
      held_back_ = true;
    }
    if (std::chrono::steady_clock::now() - told_at_ >= report_interval)
      flush();
  }

  std::shared_ptr<shared_run> shared_;
  run_observer observer_;
  run_start start_;
  task_log log_;
  output_watch output_;
  bool has_logged_ = false;
  mutable bool has_lost_lease_ = false;
  progress_tree tree_;
  int64_t changed_ms_ = 0;
  bool held_back_ = false;
  std::chrono::steady_clock::time_point told_at_;
};

/// Calls the function; whatever it throws becomes the end of the attempt.
proto::FinishCommand::Item call(const task_function& function,
                                function_context& context,
                                const run_start& start) {
  proto::CodeFault culprit;
  assign_ref(*culprit.mutable_task(), start.key.task);
  culprit.set_attempt(start.key.attempt);
  culprit.set_cluster(start.cluster);
  const user_call marked{culprit};
  try {
    return succeeded(function(context).text);
  } catch (const task_failure& x) {
    return failed(x.code(), x.what());
  } catch (const task_stopped& x) {
    return failed("stopped", x.what());
  } catch (const std::exception& x) {
    return failed("exception", x.what());
  } catch (...) {
    return failed("exception",
                  "it threw something that is not a std::exception");
  }
}

} // namespace

run_starter function_starter(caf::actor_system& sys, std::string kind,
                             task_function function) {
  return [&sys, kind = std::move(kind), function = std::move(function)](
           const run_observer& observer, run_start start) -> run_control_ptr {
    auto shared = std::make_shared<shared_run>();
    std::function<void()> run = [shared, observer, start, function, kind] {
      // Shown by debuggers and top; Linux takes at most 15 bytes.
      ::pthread_setname_np(::pthread_self(), kind.substr(0, 15).c_str());
      function_context context{shared, observer, start};
      context.say(run_started{wall_clock_ms()});
      auto end = call(function, context, start);
      if (context.has_lost_lease()) {
        end = failed("lease_expired", "its lease was not renewed in time");
        end.set_reason(proto::LEASE_EXPIRED);
      }
      context.flush();
      if (end.outcome() != proto::SUCCEEDED || context.cancelled())
        context.say(run_wrote{context.last_output()});
      else
        *end.mutable_output() = context.last_output();
      context.say(run_ended{std::move(end)});
    };
    try {
      // An argument, because CAF dereferences a null pointer if there is none.
      sys.spawn<caf::detached + caf::hidden>(
        [](caf::blocking_actor*, const std::function<void()>& f) { f(); },
        std::move(run));
    } catch (const std::system_error&) {
      return nullptr;
    }
    return std::make_unique<function_control>(std::move(shared),
                                              std::move(start));
  };
}

} // namespace coppice
