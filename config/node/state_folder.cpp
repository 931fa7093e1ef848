// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/state_folder.hpp"

#include <cstdlib>

namespace coppice {

std::filesystem::path user_state_folder() {
  // The XDG specification says to ignore relative paths.
  if (auto* state = std::getenv("XDG_STATE_HOME"); state && *state == '/')
    return std::filesystem::path{state} / "coppice";
  if (auto* home = std::getenv("HOME"); home && *home == '/')
    return std::filesystem::path{home} / ".local/state/coppice";
  return {};
}

std::filesystem::path own_credential_file() {
  auto folder = user_state_folder();
  return folder.empty() ? folder : folder / "credential.pem";
}

} // namespace coppice
