// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/files.pb.h"

#include <cstdint>
#include <string>
#include <string_view>

// The parts of a tar file, in the pax format of POSIX.

namespace coppice::api {

/// Returns the number of bytes that must follow the header of *x*.
uint64_t tar_size(const proto::FileEntry& x);

std::string tar_header(const proto::FileEntry& x);

/// Returns what must follow contents of *size* bytes.
std::string tar_padding(uint64_t size);

/// Returns a global header with a comment, which `tar` ignores.
std::string tar_comment(std::string_view text);

std::string tar_end();

} // namespace coppice::api
