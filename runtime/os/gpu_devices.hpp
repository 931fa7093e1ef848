// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace coppice {

/// Returns the GPUs that this process may use, as CUDA or ROCm name them: those
/// in its own CUDA_VISIBLE_DEVICES or ROCR_VISIBLE_DEVICES, else all NVIDIA
/// devices, else all AMD ones.
/// @param root The folder that has `dev` and `sys`.
std::vector<std::string> find_gpus(const std::filesystem::path& root = "/");

} // namespace coppice
