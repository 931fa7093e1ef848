// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <cstdint>
#include <filesystem>

// The index of a log lists the ranges that came from standard output, as pairs
// of 64-bit offsets. While a range is being written, the index has an extra
// byte. The launcher writes it, and the node reads it without a lock.

namespace coppice {

/// Returns where the index of a log is.
std::filesystem::path stream_index_of(const std::filesystem::path& log);

/// Announces a write to the log. If `finish_indexed_write` does not follow, the
/// index stays incomplete for good.
/// @returns Where to record the range; negative if the index is incomplete.
int64_t begin_indexed_write(int index);

/// Records that the last *size* bytes written to *log* are standard output.
void finish_indexed_write(int index, int64_t at, int log, uint64_t size);

/// Sets the streams of *x*, and shortens its data to what the index covers.
/// @pre The data has been read before.
/// @param may_grow Whether the command may still be writing.
void add_streams(const std::filesystem::path& index, bool may_grow,
                 proto::LogReply& x);

} // namespace coppice
