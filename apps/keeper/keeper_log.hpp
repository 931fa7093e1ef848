// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <string>

namespace coppice {

/// Prints a line in the node's log format. The keeper has no logger object,
/// because one would have to be torn down after each fork.
void keeper_log(const char* level, const std::string& text);

} // namespace coppice
