// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/messages.hpp"
#include "files/environments/environment_shelf.hpp"

#include <memory>

namespace coppice {

/// Answers requests to list and remove environments. It reads the disk, so it
/// needs a thread of its own.
api_actor::behavior_type
environment_list(api_actor::pointer, std::shared_ptr<environment_shelf> shelf);

} // namespace coppice
