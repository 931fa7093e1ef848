// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/node/node.hpp"
#include "actors/node/node_commands.hpp"

#include <functional>

namespace coppice {

/// Returns a function to call about once a second, which stops the node as
/// `worker.idle_exit` and `worker.lifetime` say. The arguments must outlive it.
std::function<void()>
make_leave_check(const node_config& config, const node_start& start,
                 const node_commands& commands, const local_services& services);

} // namespace coppice
