// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdint>

namespace coppice {

/// Returns how many processes the kernel of this machine has killed for lack of
/// memory; 0 if that is unknown.
uint64_t count_oom_kills();

} // namespace coppice
