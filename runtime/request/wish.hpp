// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <string>

namespace coppice {

/// Describes what a request asks to change in the cluster as a whole, for the
/// list of events: "drain node w1". Returns an empty string for all
/// other requests. Changes to tasks are too many for that list.
std::string wish_of(const proto::Request& x);

} // namespace coppice
