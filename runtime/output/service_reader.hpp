// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/output/output_step.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

namespace coppice {

/// Which output of a service to read.
struct service_log_order {
  /// Without marks; without a node, all that have or last had the service.
  proto::ServiceLogRequest what;
  bool follows = false;
};

/// Reads the output of a service, and is used like `output_reader`. Each round
/// finds the nodes, and reads what is new: first on those that the service has
/// left. With several instances, each line begins with its instance and node.
class service_reader {
public:
  explicit service_reader(service_log_order order);

  /// Returns what to ask next.
  proto::Request next() const;

  /// Handles the reply to that, which may be a refusal.
  output_step on_reply(const proto::Reply& x);

  /// Returns whether it has caught up with the output that it follows.
  bool has_waited() const noexcept {
    return has_waited_;
  }

private:
  struct file_state {
    uint64_t offset = 0;
    /// The beginning of a line whose end has not been read, with its label.
    std::string line;
  };

  struct node_state {
    std::map<uint64_t, file_state> files;
    bool has_answered = false;
    /// Why it did not answer last.
    std::string trouble;
  };

  /// A node that this round has yet to read.
  struct visit {
    std::string node;
    bool is_former = false;
  };

  void on_services(const proto::ServicesReply& x, output_step& out);

  void plan_round(const proto::ServiceRow& row);

  void on_output(const proto::ServiceLogReply& x, output_step& out);

  void on_silence(const proto::Error& why, output_step& out);

  void add_part(const proto::ServiceLogReply::Part& x, file_state& file,
                output_step& out);

  void end_round(output_step& out);

  void end(std::optional<error> why, output_step& out);

  service_log_order order_;
  std::map<std::string, node_state> nodes_;
  /// Empty while the question is where the service runs.
  std::deque<visit> round_;
  bool has_labels_ = false;
  bool has_waited_ = false;
  /// Source of the last output without labels.
  std::string last_node_;
  /// Why output of a node that has the service is missing.
  std::optional<error> failure_;
};

} // namespace coppice
