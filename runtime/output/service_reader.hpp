// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/output/output_step.hpp"
#include "runtime/request/conversation.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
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

  service_reader(const service_reader&) = delete;

  service_reader& operator=(const service_reader&) = delete;

  /// Returns the next request to send.
  const proto::Request& next() const {
    return steps_.next();
  }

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

  conversation<result<>> read();

  /// Returns the nodes that run the service or last ran it, and adds the former
  /// ones to `nodes_`.
  std::set<std::string> note_nodes(const proto::ServiceRow& row);

  /// Reads all new output of a node.
  conversation<result<>> read_node(std::string name);

  void note_error(const std::string& node, error why, bool is_former);

  void add_part(const std::string& node, const proto::ServiceLogReply::Part& x,
                file_state& file);

  service_log_order order_;
  std::map<std::string, node_state> nodes_;
  bool has_labels_ = false;
  bool has_waited_ = false;
  /// The node that the last unlabelled output came from.
  std::string last_node_;
  /// Why the output of a node that runs the service is missing.
  std::optional<error> failure_;
  /// What the current reply has caused so far.
  output_step out_;
  conversation<result<>> steps_ = read();
};

} // namespace coppice
