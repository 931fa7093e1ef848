// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"
#include "runtime/error.hpp"

#include <filesystem>
#include <map>
#include <string>
#include <vector>

namespace coppice {

/// How to build an environment with the script build_environment.sh.
struct build_recipe {
  /// The name of a function in that script, and its arguments.
  std::vector<std::string> words;
  /// Files that the script expects in the folder "build", by name.
  std::map<std::string, std::string> files{};
  /// The packages and variables that a conda file asks for.
  std::vector<std::string> packages{};
  std::map<std::string, std::string> variables{};
};

/// Chooses how to build the environment *x*.
/// @param file The setup file or the image archive, relative to "build/files".
/// @param text The contents of a setup.
result<build_recipe> recipe_for(const proto::Environment& x,
                                const std::string& file,
                                const std::string& text);

/// Returns the command that builds an environment from a recipe.
/// @param dir The new folder that will contain "env" and "build".
proto::StartCommand build_command(const build_recipe& x,
                                  const std::filesystem::path& dir);

/// Checks that the environment in *folder* has the packages of its recipe.
result<> check_packages(const build_recipe& x,
                        const std::filesystem::path& folder);

} // namespace coppice
