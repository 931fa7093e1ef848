// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/lmdb/lmdb_damage.hpp"

#include "runtime/key_codec.hpp"
#include "runtime/text/strings.hpp"

namespace coppice {

error file_is_damaged(const std::filesystem::path& file,
                      std::string_view what) {
  return {ec::corrupt_store,
          "'" + file.string() + "' is damaged: " + std::string{what}};
}

error file_is_damaged(const std::filesystem::path& file, const bad_row& x) {
  return file_is_damaged(file, "the row " + to_hex(x.key.substr(0, 32))
                                 + " of the table '" + x.table
                                 + "' has a wrong checksum");
}

error lmdb_damage::set_broken(error why) {
  std::unique_lock guard{lock_};
  if (!broken_)
    broken_ = why;
  has_any_ = true;
  return why;
}

error lmdb_damage::add(const std::filesystem::path& file, const bad_row& x) {
  auto why = file_is_damaged(file, x);
  std::unique_lock guard{lock_};
  if (rows_.size() < max_bad_rows)
    rows_.insert(x);
  else if (!broken_)
    broken_ = why;
  has_any_ = true;
  return why;
}

void lmdb_damage::forget(const bad_row& x) {
  std::unique_lock guard{lock_};
  rows_.erase(x);
}

std::optional<error> lmdb_damage::broken() const {
  if (!has_any_)
    return std::nullopt;
  std::unique_lock guard{lock_};
  return broken_;
}

std::set<bad_row> lmdb_damage::rows() const {
  if (!has_any_)
    return {};
  std::unique_lock guard{lock_};
  return rows_;
}

} // namespace coppice
