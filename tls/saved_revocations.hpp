// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/tls.pb.h"
#include "runtime/error.hpp"

#include <cstdint>
#include <filesystem>

// The file "revoked" in `tls.dir`, which nodes without TLS have too.

namespace coppice::tls {

/// Returns an empty row if there is no file.
result<proto::TrustRow> load_revocations(const std::filesystem::path& dir);

/// Adds the revocations in *x* to the file. Blocks on the disk.
/// @param now_ms Unix time in milliseconds.
/// @returns All revocations that the file has now.
result<proto::TrustRow> save_revocations(const std::filesystem::path& dir,
                                         const proto::TrustRow& x,
                                         int64_t now_ms);

} // namespace coppice::tls
