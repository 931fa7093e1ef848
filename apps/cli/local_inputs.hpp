// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"
#include "files/file_scan.hpp"
#include "proto/task.pb.h"
#include "runtime/files/ignore_rules.hpp"

#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace coppice {

class local_sheet;

/// Uploads the local input files that task specs refer to, each path only once.
class local_inputs {
public:
  explicit local_inputs(bool is_quiet = false) : is_quiet_(is_quiet) {
    // nop
  }

  /// Finds and checks the input files of *x*, without contacting the cluster.
  /// @param base The folder against which relative paths are resolved.
  /// @param warnings Receives the warnings for inputs not scanned before.
  /// @param rows The table of *x*; null if it has none, or that is stored.
  /// @returns An error that begins with the key or the path of an option.
  result<> scan(const proto::TaskSpec& x, const std::filesystem::path& base,
                std::vector<std::string>& warnings,
                local_sheet* rows = nullptr);

  /// Uploads the inputs of *x*, and writes their tree ids into *x*. Prints
  /// errors.
  /// @param product The product that is charged for the files; empty for none.
  exit_code store(context& ctx, proto::TaskSpec& x,
                  const std::filesystem::path& base, std::string_view product,
                  local_sheet* rows = nullptr);

private:
  struct input {
    std::vector<scanned_file> files;
    /// Id of the stored tree; empty until the files are uploaded.
    std::string tree{};
  };

  /// Reads the `exclude_from` files.
  result<std::vector<const ignore_rules*>>
  read_lists(const proto::TaskFiles& of, const std::filesystem::path& base);

  result<input*> find(const proto::FileInput& x, const proto::ExecPayload& exec,
                      const std::filesystem::path& base,
                      std::vector<std::string>& warnings);

  /// Scanned inputs, keyed by exclude options, base folder and path.
  std::map<std::vector<std::string>, input> inputs_;

  /// Cached rules of the `exclude_from` files; a pipe can be read only once.
  std::map<std::filesystem::path, ignore_rules> lists_;

  /// Exclude patterns that were already checked, so that each warns only once.
  std::set<std::string> excludes_;

  bool is_quiet_;
};

} // namespace coppice
