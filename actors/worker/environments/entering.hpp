// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"
#include "runtime/error.hpp"

#include <filesystem>

namespace coppice {

/// Makes a command find the programs of a setup first, and activates a conda
/// environment. The variables that *x* already has win.
void enter_setup(const std::filesystem::path& environment,
                 proto::StartCommand& x);

/// What a container shares with its node.
struct container_view {
  /// Gets its home and its /tmp.
  std::filesystem::path own;
  /// Folders that it sees under the same paths, beside its working folder.
  std::vector<std::filesystem::path> shared;
  /// "--nv", "--rocm", or empty.
  std::string gpu_flag;
  /// The folder of the reporter, and the node's program; may be empty.
  std::filesystem::path reporter{};
  std::filesystem::path program{};
};

/// Makes a command that is otherwise complete run in an unpacked image.
result<> enter_image(const std::filesystem::path& image,
                     const container_view& view, proto::StartCommand& x);

inline std::string gpu_flag_for(const proto::TaskResources& x, bool is_amd) {
  return x.gpus() == 0 ? "" : is_amd ? "--rocm" : "--nv";
}

} // namespace coppice
