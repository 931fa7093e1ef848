// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/simulation/cluster.hpp"

namespace coppice::sim {

/// Waits until the known runs of a user's trigger have ended, and checks that
/// they have obeyed `overlap` and `runs`.
void check_overlaps(cluster& target, const user_record& user,
                    duration deadline);

} // namespace coppice::sim
