// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <caf/detail/thread_safe_actor_clock.hpp>

#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

namespace coppice {

/// The timers of a node. CAF's own clock wakes its thread for each new timer,
/// and so for each request with a deadline. This clock wakes it only if the new
/// timer is the earliest. CAF's scheduler requires the base class, whose queue
/// stays unused.
class node_clock final : public caf::detail::thread_safe_actor_clock {
public:
  /// Wraps each batch of due timers. It must call its argument, which sends
  /// their messages.
  using wrapper = std::function<void(const std::function<void()>&)>;

  explicit node_clock(wrapper around);

  ~node_clock() override;

  /// Ends the thread, and drops all timers, later ones included.
  void stop();

  void set_ordinary_timeout(time_point t, caf::abstract_actor* self,
                            caf::atom_value type, uint64_t id) override;

  void set_multi_timeout(time_point t, caf::abstract_actor* self,
                         caf::atom_value type, uint64_t id) override;

  void set_request_timeout(time_point t, caf::abstract_actor* self,
                           caf::message_id id) override;

  void cancel_ordinary_timeout(caf::abstract_actor* self,
                               caf::atom_value type) override;

  void cancel_request_timeout(caf::abstract_actor* self,
                              caf::message_id id) override;

  void cancel_timeouts(caf::abstract_actor* self) override;

  void schedule_message(time_point t, caf::strong_actor_ptr receiver,
                        caf::mailbox_element_ptr content) override;

  void schedule_message(time_point t, caf::group target,
                        caf::strong_actor_ptr sender,
                        caf::message content) override;

  void cancel_all() override;

private:
  /// Calls *fun* under the lock to change the timers, and wakes the thread if
  /// the earliest timer has moved up.
  void change(const std::function<void()>& fun);

  void run(const wrapper& around);

  void send_due();

  /// Guards the timers and all below. Timers are fired and dropped without it,
  /// since that may end an actor, which then cancels its timers.
  std::mutex lock_;

  std::condition_variable changed_;

  /// When the thread wakes up next without being notified.
  time_point wakes_at_{};

  bool has_stopped_ = false;

  std::thread thread_;
};

} // namespace coppice
