// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <filesystem>

namespace coppice {

/// Returns the folder of the node that this user runs without `--config`:
/// `coppice` in $XDG_STATE_HOME or ~/.local/state. Empty if there is no home.
std::filesystem::path user_state_folder();

/// Returns the folder for the hashes of local files: `coppice/hashes` in
/// $XDG_CACHE_HOME or ~/.cache. Empty if there is no home.
std::filesystem::path user_hash_folder();

/// Returns the file with this user's credential for the node of this machine.
std::filesystem::path own_credential_file();

} // namespace coppice
