// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "worker/environments/build_tools.hpp"

#include "runtime/os/folder_walk.hpp"
#include "runtime/spec/environment.hpp"
#include "worker/commands/start_command.hpp"

#include <unistd.h>

#include <filesystem>
#include <sstream>

namespace coppice {

namespace {

/// Returns the first of some programs that is in this process's PATH; empty if
/// none is.
std::string find_tool(std::initializer_list<const char*> names) {
  for (auto* name : names) {
    std::istringstream places{own_search_path()};
    for (std::string place; std::getline(places, place, ':');)
      if (::access(place.append("/").append(name).c_str(), X_OK) == 0)
        return place;
  }
  return {};
}

/// Debian and Ubuntu move ensurepip, which venv needs, to another package. This
/// looks for that module, since running Python would delay each start of a
/// node.
bool has_working_venv() {
  std::error_code err;
  auto python = std::filesystem::canonical(find_tool({"python3"}), err);
  if (err)
    return false;
  auto has_library = false;
  for (auto* folder : {"lib", "lib64"})
    for (auto& x : entries_of(python.parent_path().parent_path() / folder)) {
      if (!x.filename().native().starts_with(python.filename().native())
          || !exists(x / "os.py", err))
        continue;
      if (exists(x / "ensurepip/__init__.py", err) && exists(x / "venv", err))
        return true;
      has_library = true;
    }
  // A wrapper such as pyenv's is not beside its library, and is trusted.
  return !has_library;
}

} // namespace

std::string find_conda() {
  return find_tool({"micromamba", "mamba", "conda"});
}

std::vector<std::string> tool_labels() {
  auto has_apptainer = !find_tool({"apptainer"}).empty();
  auto has_uv = !find_tool({"uv"}).empty();
  auto has_python = has_uv || has_working_venv();
  std::vector<std::string> out;
  // Stored classes of tasks may require "docker-hub".
  for (auto& [name, works] : {std::pair{"apptainer", has_apptainer},
                              {"conda", !find_conda().empty()},
                              {"docker-hub", has_apptainer},
                              {"python", has_python},
                              {"sh", true},
                              {"uv", has_uv}})
    if (works)
      out.push_back(std::string{tool_label_prefix} + name);
  return out;
}

} // namespace coppice
