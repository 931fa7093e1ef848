// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

#include <string>

namespace coppice {

/// Shows when a trigger or a cron expression is next due.
result<action> prepare_next(const arguments& args);

/// Looks up a trigger or a calendar by name, and reports an error if there is
/// none.
cli_result<proto::TriggersReply> ask_trigger(context& ctx,
                                             const std::string& name);

} // namespace coppice
