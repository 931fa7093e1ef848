// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/backup/restore_source.hpp"
#include "storage/consensus/log_store.hpp"

#include <cstdint>
#include <memory>
#include <set>

namespace coppice {

/// Data folder of a manager that is not running: everything that it was ever
/// sent, whether or not it was told that a majority had it.
class remains : public restore_source {
public:
  /// @param groups The folder in the data folder that contains the groups.
  /// @param recorded The groups whose logs it is known to have written.
  /// @returns `corrupt_store` if there is no state of a manager, or it cannot
  ///          be read; `storage_failure`.
  static result<remains> open(const std::filesystem::path& groups,
                              const std::set<std::string>& recorded,
                              const tables_options& options);

  std::vector<std::string> group_names() const override;

  result<> extract(size_t group,
                   const std::filesystem::path& to) const override;

  result<> complete(size_t group, tables& to) const override;

private:
  struct part {
    std::string name;
    std::shared_ptr<tables> store;
    std::shared_ptr<log_store> log;
  };

  std::vector<part> parts_;
};

} // namespace coppice
