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

/// Stores what specs name on the user's machine, each path once.
class local_inputs {
public:
  explicit local_inputs(bool is_quiet = false) : is_quiet_(is_quiet) {
    // nop
  }

  /// Looks for the inputs of *x*; needs no cluster.
  /// @param base Where relative paths begin.
  /// @param warnings Gets those of inputs that it has not seen before.
  /// @returns An error that begins with the key or the path of an option.
  result<> scan(const proto::TaskSpec& x, const std::filesystem::path& base,
                std::vector<std::string>& warnings);

  /// Stores the inputs of *x*. Reports what goes wrong.
  /// @param product The one that is charged for them; empty for none.
  exit_code store(context& ctx, proto::TaskSpec& x,
                  const std::filesystem::path& base, std::string_view product);

private:
  struct input {
    std::vector<scanned_file> files;
    /// Empty until it is stored.
    std::string tree{};
  };

  result<input*> find(const proto::FileInput& x, const proto::ExecPayload& exec,
                      const std::filesystem::path& base,
                      std::vector<std::string>& warnings);

  /// By excludes, base and path.
  std::map<std::vector<std::string>, input> inputs_;

  /// The files of `exclude_from`, which may be pipes.
  std::map<std::filesystem::path, ignore_rules> lists_;

  /// The excludes that were checked.
  std::set<std::string> excludes_;

  bool is_quiet_;
};

} // namespace coppice
