// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/state_folder.hpp"

#include <cstdlib>

namespace coppice {

namespace {

std::filesystem::path xdg_folder(const char* variable, const char* fallback) {
  // The XDG specification says to ignore relative paths.
  if (auto* folder = std::getenv(variable); folder && *folder == '/')
    return std::filesystem::path{folder} / "coppice";
  if (auto* home = std::getenv("HOME"); home && *home == '/')
    return std::filesystem::path{home} / fallback / "coppice";
  return {};
}

} // namespace

std::filesystem::path user_state_folder() {
  return xdg_folder("XDG_STATE_HOME", ".local/state");
}

std::filesystem::path user_hash_folder() {
  auto folder = xdg_folder("XDG_CACHE_HOME", ".cache");
  return folder.empty() ? folder : folder / "hashes";
}

std::filesystem::path own_credential_file() {
  auto folder = user_state_folder();
  return folder.empty() ? folder : folder / "credential.pem";
}

} // namespace coppice
