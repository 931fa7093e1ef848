// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdint>

namespace coppice::sim {

/// Sets what a worker measures as the memory of a command.
void set_used_memory(uint64_t launch_id, uint64_t bytes);

} // namespace coppice::sim
