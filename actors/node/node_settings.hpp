// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/group/group.hpp"
#include "actors/services/service_host.hpp"
#include "actors/worker/executor_options.hpp"
#include "actors/worker/kinds/exec_command.hpp"
#include "config/node/node_config.hpp"
#include "config/node/node_credential.hpp"
#include "proto/api.pb.h"

#include <cstdint>

namespace coppice {

// Translates a node's configuration into options for its actors. The caller
// adds what is not configured: handles, code, and ways to ask the network.

/// Returns the options for each group that this manager takes part in.
/// @param member Its member number in all groups.
group_options group_options_of(const node_config& x, uint64_t member,
                               uint64_t incarnation);

service_host_options service_options_of(const node_config& x,
                                        uint64_t incarnation);

/// Returns how long a node that stops may wait for its tasks.
std::chrono::milliseconds stop_budget_of(const node_config& x);

/// Returns the options for tasks on this node.
executor_options executor_options_of(const node_config& x,
                                     uint64_t incarnation);

/// Returns how much output of a command is kept.
output_limits output_limits_of(const node_config& x);

/// Returns how the node of this process introduces itself to others.
/// @param listening Address that it listens on. If the host means all
///                  addresses, others are told the name of the machine.
proto::NodeCard card_of(const node_config& x, host_port listening,
                        const node_security& security);

/// Adds what `worker.secrets` and `worker.user` mean for a worker.
/// @param is_own Whether it is that of the node's own cluster.
void set_rights(const node_config& x, const command_rights& rights, bool is_own,
                executor_options& out);

/// Returns what the worker offers, and warns of options that do not fit this
/// machine.
std::shared_ptr<slot_pool> make_slot_pool(const node_config& x);

/// @param used_bytes The memory that the commands of the worker use.
proto::NodeResources resources_of(const slot_pool& pool, uint64_t used_bytes);

/// Returns addresses for users.
std::string address_list(const std::vector<host_port>& xs);

/// Returns the keys and a new cache, without a way to the cluster.
file_access file_access_of(const node_config& x);

std::shared_ptr<work_disk> work_disk_of(const node_config& x,
                                        const file_access& files);

std::shared_ptr<environment_shelf> environments_of(const node_config& x);

/// May wait for a name server.
rank_address rank_address_of(const node_config& x);

} // namespace coppice
