// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdint>

namespace coppice {

/// The uids from *first* to *last*.
struct uid_range {
  uint32_t first = 0;
  uint32_t last = 0;

  bool operator==(const uid_range&) const = default;
};

} // namespace coppice
