// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/slurm/option_parser.hpp"
#include "proto/api.pb.h"

namespace coppice::slurm {

/// Returns what `sinfo` prints. Nodes share a line if they agree in all fields
/// of the format.
result<std::string> render_partitions(const proto::NodesReply& cluster,
                                      const parsed_options& options);

/// Return what `scontrol show` prints for each node or partition, by its name.
variables node_details(const proto::NodesReply& cluster, bool is_one_line);
variables partition_details(const proto::NodesReply& cluster, bool is_one_line);

} // namespace coppice::slurm
