// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// The programs with which this machine can build environments.

#include <string>
#include <vector>

namespace coppice {

/// Returns the path of micromamba, mamba or conda; empty if there is none.
std::string find_conda();

/// Returns the labels for the environments that this machine can prepare.
std::vector<std::string> tool_labels();

} // namespace coppice
