// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_access.hpp"
#include "planning/runs/piece_cursor.hpp"
#include "planning/runs/run_proposals.hpp"

// The steps of a turn that read the store of files. They block. A failure that
// no retry can fix becomes the failure of the job or piece, so they return only
// errors that may pass.

namespace coppice {

/// Adds the outputs of earlier jobs to the spec, and the key to the turn.
result<> gather_turn(const file_access& how, job_turn& x);

/// Adds the names and keys to `piece_batch::unkeyed`.
result<> add_keys(const file_access& how, piece_batch& x);

} // namespace coppice
