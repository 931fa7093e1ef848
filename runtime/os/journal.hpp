// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/os/log.hpp"

#include <string_view>

// Marks each log line with its severity for systemd's journal, so that
// `journalctl -p` can filter by it.

namespace coppice::log {

/// Names the stream that leads to the journal, as DEVICE:INODE.
inline constexpr auto journal_variable = "JOURNAL_STREAM";

/// Returns whether standard error goes to the journal. `JOURNAL_STREAM` alone
/// does not prove that: processes whose output goes elsewhere inherit it.
bool goes_to_journal();

/// Returns what a line must begin with to have this severity in the journal.
std::string_view journal_prefix(level x) noexcept;

/// Prints *text* and a line end to standard error, without a logger. For the
/// journal, each of its lines gets the prefix.
void print(level severity, std::string_view text);

} // namespace coppice::log
