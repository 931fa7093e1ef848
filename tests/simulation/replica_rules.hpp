// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/node/node_config.hpp"

namespace coppice::sim {

/// Checks rule 2 on the tables of a manager that does not run, against all
/// tables that were checked before. Does nothing for a worker.
void check_replicas(const node_config& node);

} // namespace coppice::sim
