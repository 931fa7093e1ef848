// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <atomic>
#include <cstddef>
#include <filesystem>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace coppice {

/// Name that LMDB gives its file in a folder.
inline constexpr const char* lmdb_file_name = "data.mdb";

/// A row with an intact key and a damaged value. Only reads of this row fail.
struct bad_row {
  std::string table;
  std::string key;

  friend auto operator<=>(const bad_row&, const bad_row&) = default;
};

/// A file with more bad rows counts as broken.
inline constexpr size_t max_bad_rows = 1'000;

/// Returns a `corrupt_store` error that says that *file* is damaged.
error file_is_damaged(const std::filesystem::path& file, std::string_view what);

error file_is_damaged(const std::filesystem::path& file, const bad_row& x);

/// The damage that has been found in an open environment. Thread-safe.
class lmdb_damage {
public:
  /// Records that no row of the file can be trusted. The first reason stays.
  /// @returns *why*
  error set_broken(error why);

  /// @returns The error for *x*.
  error add(const std::filesystem::path& file, const bad_row& x);

  void forget(const bad_row& x);

  std::optional<error> broken() const;

  std::set<bad_row> rows() const;

private:
  /// Avoids taking the lock while there is no damage.
  std::atomic<bool> has_any_ = false;

  mutable std::mutex lock_;

  std::optional<error> broken_;

  std::set<bad_row> rows_;
};

} // namespace coppice
