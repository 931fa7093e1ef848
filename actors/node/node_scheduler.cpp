// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/node/node_scheduler.hpp"

#include "actors/node/node_clock.hpp"

#include <caf/actor_system_config.hpp>
#include <caf/policy/unprofiled.hpp>
#include <caf/scheduler/coordinator.hpp>

#include <deque>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// The condition variable on which one idle thread sleeps. CAF copies a
/// prototype for each thread.
struct sleeper {
  explicit sleeper(caf::scheduler::abstract_coordinator*) {
    // nop
  }

  sleeper(const sleeper&) {
    // nop
  }

  std::condition_variable woken;
};

/// The actors that have messages, and wait for a thread.
class ready_actors {
public:
  explicit ready_actors(caf::scheduler::abstract_coordinator*) {
    // nop
  }

  void push(caf::resumable* x) {
    std::unique_lock guard{lock_};
    queue_.push_back(x);
    if (batching_for == this)
      ++gathered_;
    else if (std::exchange(returns_to, nullptr) != this)
      wake_one(guard);
  }

  /// Wakes one thread for all actors that *send* makes ready: most ticks take
  /// less time than waking a thread does.
  void gather(const std::function<void()>& send) {
    batching_for = this;
    send();
    batching_for = nullptr;
    if (std::unique_lock guard{lock_}; !queue_.empty())
      wake_one(guard);
  }

  caf::resumable* pop(sleeper& self) {
    std::unique_lock guard{lock_};
    while (queue_.empty()) {
      sleepers_.push_back(&self);
      self.woken.wait(guard, [&] { return waking_ == &self; });
      waking_ = nullptr;
    }
    auto* x = queue_.front();
    queue_.pop_front();
    gathered_ -= gathered_ > 0 ? 1 : 0;
    if (queue_.size() > gathered_)
      wake_one(guard);
    returns_to = this;
    return x;
  }

  std::deque<caf::resumable*> take_all() {
    std::lock_guard guard{lock_};
    return std::exchange(queue_, {});
  }

private:
  /// Wakes the thread that worked last, whose caches are warmest. One at a
  /// time: it wakes the next if there is still work by then.
  void wake_one(std::unique_lock<std::mutex>& guard) {
    if (sleepers_.empty() || waking_)
      return;
    auto* next = waking_ = sleepers_.back();
    sleepers_.pop_back();
    guard.unlock();
    next->woken.notify_one();
  }

  /// The queue that this thread will pop from next. Null once the thread has
  /// pushed an actor for itself to run.
  static inline thread_local const ready_actors* returns_to = nullptr;

  /// Set while this thread is in `gather`, where a push wakes no thread.
  static inline thread_local const ready_actors* batching_for = nullptr;

  std::mutex lock_;
  std::deque<caf::resumable*> queue_;
  /// Number of queued actors that `gather` added, for which no further thread
  /// is woken.
  size_t gathered_ = 0;
  std::vector<sleeper*> sleepers_;
  /// The thread that was woken and does not run yet, if any.
  sleeper* waking_ = nullptr;
};

/// A scheduling policy with one shared queue. CAF's work-stealing policy polls
/// while idle, and its work-sharing policy wakes a thread for each message.
struct shared_queue_policy : caf::policy::unprofiled {
  using coordinator_data = ready_actors;

  using worker_data = sleeper;

  void central_enqueue(auto* scheduler, caf::resumable* x) {
    scheduler->data().push(x);
  }

  void external_enqueue(auto* thread, caf::resumable* x) {
    central_enqueue(thread->parent(), x);
  }

  void internal_enqueue(auto* thread, caf::resumable* x) {
    central_enqueue(thread->parent(), x);
  }

  void foreach_resumable(auto*, auto) {
    // nop
  }

  void foreach_central_resumable(auto* scheduler, auto fun) {
    for (auto* x : scheduler->data().take_all())
      fun(x);
  }
};

} // namespace

} // namespace coppice

/// Replaces CAF's loop, which spends a thousand instructions on telling its
/// disabled logger which actor runs.
template <>
void caf::scheduler::worker<coppice::shared_queue_policy>::run() {
  auto& ready = parent_->data();
  for (;;) {
    auto* job = ready.pop(data_);
    // `resume` would tell it, too. Each `spawn` sets the logger again.
    logger::set_current_actor_system(nullptr);
    auto next = job->resume(this, max_throughput_);
    if (next == resumable::shutdown_execution_unit)
      return;
    if (next == resumable::resume_later)
      ready.push(job);
    else
      intrusive_ptr_release(job);
  }
}

namespace coppice {

namespace {

class node_scheduler : public caf::scheduler::coordinator<shared_queue_policy> {
public:
  using coordinator::coordinator;

  node_clock& clock() noexcept override {
    return timers_;
  }

  void stop() override {
    timers_.stop();
    coordinator::stop();
  }

private:
  node_clock timers_{[this](auto& send) { data().gather(send); }};
};

} // namespace

void use_node_scheduler(caf::actor_system_config& cfg) {
  cfg.module_factories.emplace_back(
    [](caf::actor_system& sys) { return new node_scheduler{sys}; });
}

} // namespace coppice
