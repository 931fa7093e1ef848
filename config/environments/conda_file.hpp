// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// What a conda file asks for, in a form that conda, mamba and micromamba all
/// read in the same way.
struct conda_plan {
  /// An explicit list if *is_locked*, else YAML with only conda's packages.
  std::string text;
  /// The file names all packages, so no tool adds dependencies.
  bool is_locked = false;
  /// The names of conda's packages, which the environment must have afterwards.
  std::vector<std::string> packages;
  /// A requirements file for pip; may be empty.
  std::string pip_requirements;
  std::map<std::string, std::string> variables;
};

/// Reads an environment.yml, a file of conda-lock, or an explicit list.
/// @param platform Such as "linux-64". Empty accepts a lock for any.
/// @returns `invalid_argument` if a tool would leave out something that the
///          file asks for.
result<conda_plan> read_conda_file(const std::string& text,
                                   std::string_view platform);

/// Returns the name of a package from the name of its file, such as
/// "r-base-4.4.1-h1_0.conda", or of its record in conda-meta.
std::string conda_package_of(std::string_view file);

/// Returns conda's name for the platform of this program.
std::string conda_platform();

} // namespace coppice
