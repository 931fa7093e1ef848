// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/commands/bench/bench_session.hpp"
#include "apps/commands/bench/figure.hpp"

#include <string>
#include <vector>

// Measures transfers between the client's memory and the file store.

namespace coppice {

/// Uploads random chunks. Nothing refers to them, so the store erases them
/// after `files.grace`.
/// @param ids Receives the ids of the stored chunks.
result<bench_figure> measure_upload(bench_session& session,
                                    const bench_options& options,
                                    std::vector<std::string>& ids);

/// Downloads and verifies the chunks of `measure_upload`.
result<bench_figure> measure_download(bench_session& session,
                                      const bench_options& options,
                                      const std::vector<std::string>& ids);

} // namespace coppice
