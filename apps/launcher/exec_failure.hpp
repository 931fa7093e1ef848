// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <string>
#include <vector>

namespace coppice {

/// A program name, and the context in which it is resolved to a file.
struct program_search {
  /// The name or path as the user gave it.
  std::string program;
  /// The command's working folder; empty for that of this process.
  std::string folder;
  /// The command's PATH variable.
  std::string path;
};

/// Returns the files that *program* may name, in order: itself if it has a
/// slash, otherwise one for each folder of *path*.
std::vector<std::string> places_of_program(const std::string& program,
                                           const std::string& path);

/// Explains to users why a program could not be executed.
/// @param number The `errno` of exec.
std::string describe_exec_failure(const program_search& x, int number);

} // namespace coppice
