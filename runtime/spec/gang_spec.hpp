// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <csignal>
#include <cstdint>
#include <string_view>

namespace coppice {

/// Maximum of `ExecPayload.nodes`.
inline constexpr uint32_t max_gang_nodes = 1'000;

/// The host names of a gang's ranks, with commas between them.
inline constexpr auto host_names_variable = "COPPICE_HOST_NAMES";

/// The network settings that a rank has from its node, as in `A=1 B=`. A
/// setting with another value is the user's choice.
inline constexpr auto node_defaults_variable = "COPPICE_NODE_DEFAULTS";

/// Tells the other ranks of an MPI job that rank 0 has ended. It is
/// repeated, and a process that is not ready for it ignores it.
inline constexpr int finish_signal = SIGURG;

/// Returns whether *program* is `mpirun` or `mpiexec`, in any folder.
bool is_mpirun(std::string_view program);

/// Returns whether a gang has `mpi`, given or implied.
bool runs_mpi(const proto::ExecPayload& x);

/// Checks `ExecPayload.nodes`, and refuses the options that gangs do not
/// support.
result<> check_gang(const proto::TaskSpec& spec);

} // namespace coppice
