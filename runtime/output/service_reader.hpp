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
  /// The request, without file offsets (`marks`). If it names no node, all
  /// nodes that run or last ran the service are read.
  proto::ServiceLogRequest what;
  bool follows = false;
};

/// Reads the output of a service, and is used like `output_reader`. Each round
/// looks up the service's nodes and reads their new output, beginning with the
/// nodes that the service has left. With several instances, each line is
/// prefixed with its instance and node.
class service_reader {
public:
  explicit service_reader(service_log_order order);

  /// Returns the next request to send.
  proto::Request next() const;

  /// Handles the reply to `next`, which may be an error.
  output_step on_reply(const proto::Reply& x);

  /// Returns whether the reader has caught up with the output that it follows.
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
    /// The error of the last request to this node; empty if it succeeded.
    std::string last_error;
  };

  /// A node that this round has yet to read.
  struct visit {
    std::string node;
    bool is_former = false;
  };

  void on_services(const proto::ServicesReply& x, output_step& out);

  void plan_round(const proto::ServiceRow& row);

  void on_output(const proto::ServiceLogReply& x, output_step& out);

  void on_node_error(const proto::Error& why, output_step& out);

  void add_part(const proto::ServiceLogReply::Part& x, file_state& file,
                output_step& out);

  void end_round(output_step& out);

  void end(std::optional<error> why, output_step& out);

  service_log_order order_;
  std::map<std::string, node_state> nodes_;
  /// The nodes left to read in this round; empty while the reader looks up
  /// where the service runs.
  std::deque<visit> round_;
  bool has_labels_ = false;
  bool has_waited_ = false;
  /// The node that the last unlabelled output came from.
  std::string last_node_;
  /// Why the output of a node that runs the service is missing.
  std::optional<error> failure_;
};

} // namespace coppice
