// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"
#include "runtime/error.hpp"
#include "runtime/spec/task_resources.hpp"

#include <filesystem>

namespace coppice {

/// Puts the programs of a built environment first in the PATH of the command
/// *x*, and activates the environment if it is conda's. Variables that *x*
/// already sets take precedence.
void enter_setup(const std::filesystem::path& environment,
                 proto::StartCommand& x);

/// What a container shares with its node.
struct container_view {
  /// The host folder in which the container's home and /tmp are created.
  std::filesystem::path own;
  /// Host folders that are mounted under the same paths, in addition to the
  /// working folder.
  std::vector<std::filesystem::path> shared;
  /// "--nv", "--rocm", or empty.
  std::string gpu_flag;
  /// The folder with the small `coppice` for tasks (apps/reporter), and the
  /// path of the node's program. Both may be empty.
  std::filesystem::path reporter{};
  std::filesystem::path program{};
};

/// Makes a command that is otherwise complete run in an unpacked image.
result<> enter_image(const std::filesystem::path& image,
                     const container_view& view, proto::StartCommand& x);

/// Returns the Apptainer flag that exposes GPUs; empty if *x* needs none.
inline std::string gpu_flag_for(const proto::TaskResources& x, bool is_amd) {
  return !uses_gpus(x) ? "" : is_amd ? "--rocm" : "--nv";
}

} // namespace coppice
