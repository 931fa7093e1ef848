// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/status/attention.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace coppice {

/// Finds out how a cluster is doing: says what to ask, and turns the answers
/// into a `Status`. Pure: the caller does the asking. A question that fails
/// becomes a concern, so the rest is still reported.
class survey {
public:
  // -- constructors, destructors, and assignment operators --------------------

  /// @param now_ms Unix time in milliseconds.
  /// @param with_triggers Whether to list all triggers to find the next ones.
  explicit survey(int64_t now_ms, bool with_triggers = true);

  // -- modifiers --------------------------------------------------------------

  /// Returns what to ask next, in any order; empty if that was all.
  std::vector<proto::Request> questions();

  /// Takes the answer to one of the questions.
  void take(const proto::Request& asked, const proto::Reply& said);

  // -- properties -------------------------------------------------------------

  const cluster_look& look() const {
    return look_;
  }

  /// Returns why questions were refused, each reason once.
  const std::vector<std::string>& refusals() const {
    return refusals_;
  }

  proto::Status status() const;

private:
  void ask_about_cluster();

  void take_managers(const std::string& group, const proto::ManagersReply& x);

  void ask_for_reasons();

  void take_triggers(const proto::TriggersReply& x);

  cluster_look look_;

  bool with_triggers_;

  bool has_failures_ = false;

  std::vector<proto::Request> open_;

  std::vector<proto::Status::Firing> next_;

  std::vector<std::string> refusals_;
};

} // namespace coppice
