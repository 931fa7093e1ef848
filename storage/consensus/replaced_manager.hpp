// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/peer.pb.h"
#include "runtime/error.hpp"

#include <vector>

// A manager that is replaced under its name becomes another member. If its old
// machine returns, two members claim the name.

namespace coppice {

/// Returns whether *x* votes according to its own log, although the newest log
/// among *x* and *others* has given that vote to another member of its name.
bool is_replaced(const proto::ManagerHello& x,
                 const std::vector<proto::ManagerHello>& others);

/// Checks that a manager may connect to the sender of *x*.
/// @param own The introduction of that manager.
/// @param peers The introductions of those that it is connected to.
/// @returns `fenced` if either of the two was replaced; `overloaded` while
///          another member of that name is connected; `not_leader` while it is
///          too early to tell. If *x* is accepted, it takes over its name.
result<> check_succession(const proto::ManagerHello& x,
                          const proto::ManagerHello& own,
                          std::vector<proto::ManagerHello> peers);

} // namespace coppice
