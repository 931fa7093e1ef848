// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdint>
#include <string>

namespace coppice {

/// Renders a size for people: "512 B", "1.5 GiB".
std::string render_bytes(uint64_t bytes);

} // namespace coppice
