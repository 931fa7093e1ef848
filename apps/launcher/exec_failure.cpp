// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/launcher/exec_failure.hpp"

#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>

namespace coppice {

namespace {

namespace fs = std::filesystem;

/// Returns the file that a program names; empty if there is none.
fs::path find_file(const program_search& x) {
  std::error_code ignored;
  for (auto& place : places_of_program(x.program, x.path))
    if (auto file = fs::path{x.folder} / place; fs::exists(file, ignored))
      return file;
  return {};
}

/// Returns the interpreter in a script's first line, with any carriage return.
std::string interpreter_of(const fs::path& script) {
  constexpr size_t longest = 256;
  std::ifstream in{script, std::ios::binary};
  std::string line(longest, '\0');
  in.read(line.data(), longest);
  line.resize(static_cast<size_t>(in.gcount()));
  line.erase(std::min(line.size(), line.find('\n')));
  if (!line.starts_with("#!"))
    return {};
  auto begin = std::min(line.size(), line.find_first_not_of(" \t", 2));
  return line.substr(begin, line.find_first_of(" \t", begin) - begin);
}

/// Explains why exec reports an existing file as missing.
std::string missing_part(const fs::path& file) {
  auto interpreter = interpreter_of(file);
  if (interpreter.ends_with('\r'))
    return "its first line ends with a carriage return, as Windows saves "
           "files: save it with Unix line ends";
  if (!interpreter.empty())
    return "its first line names the interpreter " + in_quotes(interpreter)
           + ", which does not exist";
  return "it exists, but the loader or libraries that it was built for are "
         "missing";
}

} // namespace

std::vector<std::string> places_of_program(const std::string& program,
                                           const std::string& path) {
  if (program.find('/') != std::string::npos)
    return {program};
  std::vector<std::string> out;
  std::istringstream folders{path + ':'};
  for (std::string x; std::getline(folders, x, ':');)
    out.push_back(x.empty() ? program : x + '/' + program);
  return out;
}

std::string describe_exec_failure(const program_search& x, int number) {
  auto& [program, folder, path] = x;
  auto said = "cannot execute '" + program + "': ";
  if (number == ENOENT) {
    if (auto file = find_file(x); !file.empty())
      return said + missing_part(file);
    if (program.find(' ') != std::string::npos)
      return said
             + "no program has this name, including the blanks: write each "
               "word as a separate argument, without quotes around all of them";
    if (program.find('/') == std::string::npos
        && path.find('$') != std::string::npos)
      return said + "it is not in PATH, which is " + in_quotes(path)
             + "; $ is not expanded there, so write all folders in full";
  }
  auto is_relative
    = program.find('/') != std::string::npos && program[0] != '/';
  return said + std::strerror(number)
         + (is_relative && !folder.empty() ? " in the folder '" + folder + "'"
                                           : "");
}

} // namespace coppice
