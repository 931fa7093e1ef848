// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <set>
#include <string>

namespace coppice::trial {

/// What the tasks really did, as they recorded it themselves.
struct journal {
  /// Attempts of each task that began, and those that reached their end.
  std::map<std::string, std::set<uint32_t>> begun;
  std::map<std::string, std::set<uint32_t>> ended;
};

journal read_journal(const std::filesystem::path& file);

} // namespace coppice::trial
