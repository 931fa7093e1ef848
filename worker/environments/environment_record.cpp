// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "worker/environments/environment_record.hpp"

#include "files/environments/environment_shelf.hpp"
#include "files/environments/inventory.hpp"
#include "runtime/os/files.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <map>
#include <sstream>
#include <vector>

namespace coppice {

namespace {

bool has_entry(const std::filesystem::path& folder, const char* name) {
  return ::access((folder / name).c_str(), F_OK) == 0;
}

/// Identifies the Python that a virtual environment links to; empty for other
/// environments.
std::string interpreter_stamp(const std::filesystem::path& folder) {
  if (!has_entry(folder, "pyvenv.cfg"))
    return {};
  std::error_code err;
  auto python = std::filesystem::canonical(folder / "bin/python", err);
  struct stat info{};
  if (err || ::stat(python.c_str(), &info) != 0)
    return "missing";
  return python.string() + ' ' + std::to_string(info.st_size) + ' '
         + std::to_string(info.st_mtime);
}

std::vector<std::string> split_at(char separator, std::string_view text) {
  std::vector<std::string> out;
  std::istringstream in{std::string{text}};
  for (std::string part; std::getline(in, part, separator);)
    out.push_back(part);
  return out;
}

/// Reads the output of `env -0`, without what each shell sets by itself.
std::map<std::string, std::string> variables_in(std::string_view text) {
  std::map<std::string, std::string> out;
  for (auto& x : split_at('\0', text))
    if (auto at = x.find('='); at != x.npos && at > 0)
      out[x.substr(0, at)] = x.substr(at + 1);
  for (auto* name : {"_", "OLDPWD", "PS1", "PWD", "SHLVL"})
    out.erase(name);
  return out;
}

} // namespace

proto::EnvironmentRecord
read_environment_record(const std::filesystem::path& folder) {
  proto::EnvironmentRecord out;
  if (auto bytes = read_file(environment_shelf::record_of(folder));
      !bytes || !out.ParseFromString(bytes.value()))
    out.Clear();
  return out;
}

result<> write_environment_record(const std::filesystem::path& folder,
                                  proto::EnvironmentRecord x) {
  x.set_interpreter(interpreter_stamp(folder));
  x.set_has_inventory(true);
  COPPICE_TRY(write_inventory(folder));
  return replace_file(environment_shelf::record_of(folder),
                      x.SerializeAsString());
}

bool is_environment_whole(const std::filesystem::path& folder) {
  if (auto is_whole = has_whole_inventory(folder))
    return is_whole.value();
  if (read_environment_record(folder).has_inventory())
    return false;
  // An older version has built it. It may not be possible to build it again.
  std::ignore = write_inventory(folder);
  return true;
}

bool is_setup_current(const std::filesystem::path& folder) {
  auto record = read_environment_record(folder);
  return record.interpreter() == interpreter_stamp(folder)
         && (record.has_info() || !has_entry(folder, "conda-meta"));
}

proto::Activation activation_between(std::string_view before,
                                     std::string_view after,
                                     const std::string& temporary) {
  auto old = variables_in(before);
  auto now = variables_in(after);
  auto lasts
    = [&](const std::string& x) { return x.find(temporary) == x.npos; };
  proto::Activation out;
  auto old_path = split_at(':', old["PATH"]);
  for (auto& x : split_at(':', now["PATH"]))
    if (lasts(x) && std::ranges::count(old_path, x) == 0)
      out.add_path(x);
  for (auto& [name, value] : now)
    if (name != "PATH" && lasts(value)
        && (!old.contains(name) || old[name] != value)) {
      auto& x = *out.add_variables();
      x.set_name(name);
      x.set_value(value);
    }
  for (auto& x : old)
    if (!now.contains(x.first))
      out.add_unset(x.first);
  return out;
}

} // namespace coppice
