// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/messages.hpp"

#include <caf/fwd.hpp>

#include <string>
#include <vector>

namespace coppice {

/// Repairs damaged chunks: marks *ids* as damaged, reads each from the leader
/// of the group "files", and stores it again, which rewrites it on every
/// manager. The actor ends after one pass.
/// @param self The actor itself.
/// @param front The DIRECTORY.
void chunk_mender(caf::event_based_actor* self, const api_actor& front,
                  std::vector<std::string> ids);

} // namespace coppice
