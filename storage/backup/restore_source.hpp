// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"
#include "storage/tables/tables.hpp"

#include <cstddef>
#include <filesystem>
#include <string>
#include <vector>

namespace coppice {

/// Source from which a cluster can start over: the tables of its groups.
class restore_source {
public:
  virtual ~restore_source() = default;

  virtual std::vector<std::string> group_names() const = 0;

  /// Writes the tables of a group to the new file *to*. The contents are then
  /// durable, but not the name.
  /// @param group Position of the group in `group_names`.
  /// @returns `storage_failure` if a disk fails; `corrupt_store` if the source
  ///          cannot be read.
  virtual result<> extract(size_t group, const std::filesystem::path& to) const
    = 0;

  /// Brings extracted tables up to the last state that the source knows.
  virtual result<> complete(size_t, tables&) const {
    return ok();
  }
};

} // namespace coppice
