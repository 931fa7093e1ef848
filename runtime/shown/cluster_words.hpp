// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <cstdint>
#include <string>
#include <vector>

// Words the state of nodes and services, and events, for the command line and
// the dashboard alike. Times are Unix times in milliseconds.

namespace coppice {

/// Returns one word, such as "healthy", "draining" or "left".
std::string node_state_name(const proto::Node& x);

/// Returns the roles of a node, separated by commas.
std::string node_roles_of(const proto::Node& x);

/// Explains what happens to the attempts of a node that is being drained.
std::string drain_note(const proto::Node& x, int64_t now);

/// Returns the sentences that explain why a node is not simply healthy.
std::vector<std::string> node_notes(const proto::Node& x, int64_t now);

/// Sets `shown` in the list and in each node.
void add_shown(proto::NodesReply& x, int64_t now);

/// Returns "2/3 ready", "stopped", and so on.
std::string service_state_text(const proto::ServiceRow& row);

std::string instance_state_text(const proto::ServiceRow& row,
                                const proto::ServicePlace& x);

proto::Shown show_service(const proto::ServiceRow& row);

/// Says what has happened, without its time and its author.
std::string event_text(const proto::Event& x);

} // namespace coppice
