// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/slurm/job_values.hpp"
#include "proto/api.pb.h"

// Translates the resource requests of a Slurm job, and finds the nodes that can
// satisfy them.

namespace coppice::slurm {

/// The default partition. It contains all nodes, unless some nodes have the
/// label `partition=main`.
inline constexpr auto default_partition = "main";

/// The resources and placement constraints of a Slurm job.
struct allocation {
  uint32_t nodes = 1;

  /// On all nodes together. Slots, GPUs and memory are those of each node.
  uint32_t tasks = 1;

  uint32_t slots = 1;
  gpu_request gpus;
  /// Memory in MiB; 0 means no limit.
  uint64_t ram_mib = 0;
  std::string partition = default_partition;
  words labels;
  /// The node that must run the job; empty if any node may.
  std::string node;
  words excluded_nodes;
  words warnings;
  /// See `translated_job::notes`.
  words notes;
  /// The plan depends on memory or GPUs that a healthy worker has yet to
  /// report, as after a change of the leader.
  bool is_provisional = false;
};

/// Returns the value of a node's label; empty if it has none.
std::string label_of(const proto::Node& x, std::string_view key);

/// Parses the option *name*, whose value is a positive number.
/// @returns *fallback* if the option was not given.
result<uint32_t> parse_count_option(const parsed_options& options,
                                    const std::string& name, uint32_t fallback);

/// Returns the GPUs that *options* ask for on each node.
/// @param tasks The most tasks on one of *nodes*.
result<gpu_request> parse_gpu_options(const parsed_options& options,
                                      uint32_t tasks, uint32_t nodes = 1);

/// The numbers of nodes and tasks that options ask for; 0 if they do not.
struct task_request {
  uint32_t min_nodes = 0;
  uint32_t max_nodes = 0;
  uint32_t tasks = 0;
  uint32_t tasks_per_node = 0;
};

result<task_request> parse_task_request(const parsed_options& options);

/// Returns how many of *tasks* run on the node at *index*, if they are divided
/// among *nodes* in blocks. The first block is the largest.
uint32_t tasks_in_block(uint32_t tasks, uint32_t nodes, uint32_t index = 0);

/// Lists the sizes of these blocks as Slurm does, such as `3,2(x4)`.
std::string describe_blocks(uint32_t tasks, uint32_t nodes);

/// Translates the options for resources and placement.
/// @returns `invalid_argument` for a wrong value, and `conflict` if the
///          cluster could not run the job.
result<allocation> plan_allocation(const parsed_options& options,
                                   const proto::NodesReply& cluster);

/// Returns Slurm's error for the value of an option.
error invalid_option(const std::string& name);

} // namespace coppice::slurm
