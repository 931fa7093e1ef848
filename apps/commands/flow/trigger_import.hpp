// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

namespace coppice {

/// Prints a trigger file that is equivalent to a crontab.
result<action> prepare_import(const arguments& args);

} // namespace coppice
