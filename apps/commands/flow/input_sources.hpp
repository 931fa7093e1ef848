// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/local_inputs.hpp"
#include "files/file_access.hpp"

#include <filesystem>
#include <map>
#include <string>

namespace coppice {

/// Stores what `--input NAME=SOURCE` puts in the place of a flow's input.
class input_source {
public:
  input_source(std::string name, std::string source);

  /// Gives the input its new tree in each job of *x*. Prints errors.
  /// @param base The folder of the flow's file.
  cli_result<> replace_in(context& ctx, proto::Flow& x,
                          const std::filesystem::path& base);

private:
  /// Stores the source without what *rules* excludes, and returns its tree.
  cli_result<std::string> store(context& ctx, proto::TaskFiles rules,
                                const std::string& product);

  /// Returns the id of a tree that has the files of *tree* under *name_*.
  result<std::string> rename(const file_access& how,
                             const std::string& tree) const;

  std::string name_;

  /// The source is read like an input with this base folder and path.
  std::filesystem::path base_ = ".";
  std::string path_;

  /// Where that input has its files in its tree.
  std::string top_;

  local_inputs inputs_;

  /// The result of `rename` for each tree.
  std::map<std::string, std::string> renamed_;
};

} // namespace coppice
