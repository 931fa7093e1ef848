// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"

#include <string>
#include <vector>

namespace coppice {

/// Returns whether *x* is the fault of a function or of a native service.
bool has_culprit(const proto::CodeFault& x);

/// Names the culprit and the cause: "service bank crashed with SIGSEGV".
/// @pre `has_culprit(x)`
std::string describe(const proto::CodeFault& x);

/// Appends *x* to a node's list of faults, which keeps the latest 32.
void append_fault(std::vector<proto::CodeFault>& xs, proto::CodeFault x);

} // namespace coppice
