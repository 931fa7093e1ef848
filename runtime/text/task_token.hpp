// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The token with which an attempt acts as the owner of its task. Only the
// worker stores it, so issuing one needs no commit to the log.

#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>

namespace coppice {

inline constexpr std::string_view task_token_prefix = "coppice_task.";

inline constexpr size_t max_task_token_bytes = 96;

/// How long a node caches the successful check of a token.
inline constexpr std::chrono::seconds task_token_trust{2};

/// Returns a new random token: the prefix, the task's id, a dot, and a secret.
std::string make_task_token(const std::string& task);

/// Returns the task id in *token*; empty if it is not a task token.
std::string task_in_token(std::string_view token);

/// Overwrites each token in *text* with as many asterisks.
void mask_task_tokens(std::string& text);

} // namespace coppice
