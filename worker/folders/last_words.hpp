// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/cluster.pb.h"

#include <filesystem>
#include <vector>

namespace coppice {

/// Ends of attempts that a worker has not yet reported to a manager, saved in
/// case it is stopped or killed first. Its next incarnation reports them in its
/// hello: otherwise the tasks would pay for a crash that never happened, and
/// results would be lost.
using last_words = std::vector<proto::FinishCommand::Item>;

/// Saves *xs* in a data folder, as many as fit into a hello, and replaces what
/// is there. What cannot be written is lost, as after a crash.
void leave_last_words(const std::filesystem::path& data_dir,
                      const last_words& xs);

/// Returns what an earlier incarnation saved. The file stays: if this one dies
/// before a manager knows the ends, the next one needs it.
last_words read_last_words(const std::filesystem::path& data_dir);

/// Removes what was saved, once a manager knows it. Reported again, it would be
/// refused as the end of an attempt that has already ended.
void forget_last_words(const std::filesystem::path& data_dir);

/// Saves the time limits of commands for the next incarnation. Logs a failure.
void leave_time_limits(const std::filesystem::path& data_dir,
                       const proto::SavedLimits& x);

/// Without the file, no limit is enforced until a leader has sent it again.
proto::SavedLimits read_time_limits(const std::filesystem::path& data_dir);

} // namespace coppice
