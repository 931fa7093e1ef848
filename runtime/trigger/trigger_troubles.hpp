// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

/// The node name in a `NodeFiring` that failed in the cluster, not on a node.
inline constexpr auto no_node = "*";

/// Returns whether a firing has failed without a run.
bool has_failed_to_start(const proto::NodeFiring& x);

/// Tracks problems with triggers: which are blocked, here or on other nodes,
/// and which failed to start within the last day. Times are Unix time in
/// seconds.
class trigger_troubles {
public:
  /// A trigger, and what is wrong: "waits: ..." or "cannot start: ...".
  using complaint = std::pair<std::string, std::string>;

  // -- modifiers --------------------------------------------------------------

  /// Records that a trigger cannot start a run that is due. Call it after each
  /// try.
  /// @param grace Seconds for which the wait is normal, and is not reported.
  void waits(const std::string& trigger, const std::string& why, int64_t now,
             int64_t grace = 0);

  /// Records that a trigger is no longer blocked.
  void goes_on(const std::string& trigger);

  /// Records the blocked triggers that a node reports. They expire unless the
  /// node keeps reporting them.
  void reported(const proto::FollowRequest& x, int64_t now);

  /// Records a firing that has failed to start.
  /// @param flow The flow that its trigger starts, if any.
  void failed(const proto::NodeFiring& x, const std::string& flow);

  /// Forgets the problems of a trigger that a user has changed.
  void changed(const std::string& trigger);

  /// Forgets the failures of the triggers that start a changed flow.
  void flow_changed(const std::string& flow);

  /// Returns the waits that have begun since the last call.
  std::vector<complaint> take_news() {
    return std::exchange(new_waits_, {});
  }

  // -- properties -------------------------------------------------------------

  /// Returns why a trigger waits; empty if it does not.
  std::string why_waiting(const std::string& trigger, int64_t now) const;

  /// Returns what is wrong with a trigger; empty if nothing is.
  std::string describe(const std::string& trigger, int64_t now) const;

  /// Adds the triggers that wait here, up to a limit.
  void add_waits(proto::MirrorReply& out) const;

  /// Adds a warning for each distinct problem, up to a limit.
  /// @param product Only those of this product; empty: all.
  void add_concerns(int64_t now, proto::TriggersReply& out,
                    const std::string& product = {}) const;

private:
  struct wait {
    std::string why;
    int64_t since = 0;
    /// For a wait on another node: when it was last reported.
    int64_t heard = 0;
    bool is_shown = false;
  };

  struct failure {
    std::string text;
    std::string flow;
    int64_t at = 0;
  };

  /// A trigger and a node; the node is empty for this one.
  using place = std::pair<std::string, std::string>;

  static bool is_current(const place& where, const wait& x, int64_t now);

  std::map<place, wait> waits_;

  /// The latest failure of each trigger.
  std::map<std::string, failure> failures_;

  std::vector<complaint> new_waits_;

  /// When old reports were last removed.
  int64_t swept_ = 0;
};

} // namespace coppice
