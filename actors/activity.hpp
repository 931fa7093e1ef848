// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/message_names.hpp"
#include "proto/api.pb.h"

#include <caf/fwd.hpp>
#include <caf/mailbox_element.hpp>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <ctime>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <typeinfo>
#include <unordered_map>
#include <vector>

// Monitoring of this process's actors. While nobody watches, it costs a
// counter and a coarse timestamp per message.

namespace coppice {

/// Activity of one actor. Only that actor writes it; any thread may read it.
struct activity {
  std::atomic<const char*> name{""};
  /// Number of handled messages.
  std::atomic<uint64_t> handled{0};
  /// Handling time and mailbox length, updated only while somebody watches.
  std::atomic<uint64_t> busy_ns{0};
  std::atomic<uint64_t> waiting{0};
  /// When the current handler began; 0 if none runs. A handler may get stuck
  /// before anybody watches, so this and the type are always recorded.
  std::atomic<int64_t> since_ns{0};

  /// The type of its message; null for CAF's own types.
  std::atomic<const std::type_info*> type{nullptr};

  /// The kind of its message, if it began while somebody watched.
  std::atomic<const std::string*> now{nullptr};

  /// Records that the actor begins to handle *x*.
  void begin(const caf::type_erased_tuple& x);

  void end() {
    since_ns.store(0, std::memory_order_relaxed);
  }
};

using activity_ptr = std::shared_ptr<activity>;

/// Which messages a trace shows.
struct trace_filter {
  /// Those from and to this actor; 0 for all actors.
  caf::actor_id actor = 0;

  std::optional<task_id> task;

  /// Leaves out the atoms that an actor sends to itself.
  bool without_ticks = false;

  bool operator==(const trace_filter&) const = default;
};

/// The activities of all actors in this process.
class activity_board {
public:
  using clock = std::chrono::steady_clock;

  // -- for actors -------------------------------------------------------------

  activity_ptr enter(caf::actor_id who);

  void leave(caf::actor_id who);

  bool is_watched() const noexcept {
    return watched_.load(std::memory_order_relaxed);
  }

  /// Handling of one message while somebody watches.
  struct visit {
    clock::time_point begun;
    /// Set if the message is traced.
    std::optional<proto::TracedMessage> traced;
  };

  /// Must be called before an actor handles *x*, which may consume it.
  visit begin(activity& who, const caf::actor_control_block& self,
              const caf::mailbox_element& x);

  /// Must be called afterwards.
  /// @param waiting Number of messages in the mailbox.
  void end(activity& who, visit x, uint64_t waiting);

  // -- for monitoring ---------------------------------------------------------

  /// Watches all actors for the next 3 seconds.
  void watch();

  activity_ptr find(caf::actor_id who) const;

  /// Fills in what is known about an actor of this process.
  void describe(caf::actor_id who, proto::TreePart& x) const;

  /// Returns the messages that pass a filter, and traces them for another 3
  /// seconds. There is only one trace at a time, the latest.
  /// @param after Last message that the caller has. It and those before it are
  ///              dropped.
  std::vector<proto::TracedMessage> trace(const trace_filter& wanted,
                                          uint64_t after);

  /// Gives another process the name that traces show for its actors.
  void name_peer(const caf::node_id& process, std::string name);

private:
  /// Returns the entry for a message to *self*, if it is traced.
  std::optional<proto::TracedMessage>
  trace_of(const caf::actor_control_block& self,
           const caf::mailbox_element& x) const;

  std::string name_of(const caf::actor_control_block& sender,
                      bool is_local) const;

  mutable std::mutex mutex_;
  std::unordered_map<caf::actor_id, activity_ptr> all_;
  std::atomic<bool> watched_{false};
  std::atomic<clock::rep> watched_until_{0};
  std::unordered_map<caf::node_id, std::string> peers_;

  trace_filter filter_;
  std::atomic<clock::rep> traced_until_{0};
  uint64_t last_number_ = 0;
  std::deque<proto::TracedMessage> messages_;
};

/// Returns the board of this process.
activity_board& activities();

} // namespace coppice
