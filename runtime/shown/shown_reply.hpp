// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <cstdint>

namespace coppice {

/// Returns *x* with `Shown` set in all objects that have it.
/// @param now_ms Unix time in milliseconds.
proto::Reply with_shown(proto::Reply x, int64_t now_ms);

} // namespace coppice
