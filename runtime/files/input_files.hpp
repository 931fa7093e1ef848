// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/http.pb.h"
#include "runtime/files/manifest.hpp"

namespace coppice {

/// Returns the manifest of files that a client of the HTTP API describes.
/// @param has_chunks Whether the client has read the files yet.
/// @returns `invalid_argument` that names an entry that no worker could place.
result<manifest> read_input_files(const proto::InputFiles& xs, bool has_chunks);

} // namespace coppice
