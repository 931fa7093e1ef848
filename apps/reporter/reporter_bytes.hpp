// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <string_view>

namespace coppice {

/// Returns the embedded executable that is built from main.cpp in this folder.
std::string_view reporter_bytes();

} // namespace coppice
