// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_access.hpp"

#include <string>

namespace coppice {

/// Frees the outputs of a task and of all its parts. Safe to repeat.
/// @returns The number and size of their files; `conflict` if the task or its
///          run has not ended.
result<proto::StoredTree> remove_outputs(const file_access& how,
                                         const std::string& id);

} // namespace coppice
