// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"

#include <filesystem>
#include <string>
#include <vector>

namespace coppice {

/// The GPUs that this process may use.
struct gpu_devices {
  /// The device names that CUDA or ROCm use.
  std::vector<std::string> names;
  /// The environment variable that lists the GPUs; empty if they are all that
  /// the machine has.
  std::string variable;
  bool is_amd = false;
};

/// Finds the GPUs that this process may use. Chooses AMD's if the machine has
/// no others. If it has both kinds or none, chooses AMD's if one of AMD's
/// environment variables is set.
/// @param root The folder that has `dev` and `sys`.
/// @param nvidia_list The output of `list_nvidia_gpus`. If it names no GPU, the
///                    device files are counted.
gpu_devices find_gpus(const std::filesystem::path& root = "/",
                      std::string_view nvidia_list = {});

/// Returns what `nvidia-smi -L` prints; empty if that fails. This may take
/// seconds. It also creates the device files, which do not exist after a boot.
std::string list_nvidia_gpus();

/// Adds the groups that the user of a command needs to open the GPUs.
void grant_gpu_access(proto::StartCommand& to,
                      const std::filesystem::path& root = "/");

/// Lets a command see only *devices*, numbered as the node numbers them.
void set_visible_gpus(const std::vector<std::string>& devices, bool is_amd,
                      proto::StartCommand& to);

} // namespace coppice
