// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/consensus/log_store.hpp"
#include "storage/tables/tables_transfer.hpp"

#include <cstddef>
#include <filesystem>
#include <memory>

namespace coppice {

/// Storage of one group on a manager: a log and the tables behind it.
struct group_storage {
  std::filesystem::path folder;
  size_t map_size_bytes = 0;
  std::shared_ptr<tables> store;
  std::shared_ptr<log_store> log;

  /// Returns whether nothing was ever written.
  bool blank() const;
};

/// Opens the storage in *folder*, which is created if necessary.
/// @param map_size_bytes Initial size of the LMDB maps.
/// @returns `corrupt_store` if it cannot be used, `system_failure` or
///          `storage_failure` if it cannot be opened now.
result<group_storage> open_group(const std::filesystem::path& folder,
                                 size_t map_size_bytes);

/// Opens only the tables, after they have been replaced.
/// @pre Nobody has the former tables open.
result<std::shared_ptr<tables>> reopen_tables(const group_storage& x);

} // namespace coppice
