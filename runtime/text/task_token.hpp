// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The token with which an attempt acts as the owner of its task. Only its
// worker knows it, so it costs no commit.

#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>

namespace coppice {

inline constexpr std::string_view task_token_prefix = "coppice_task.";

inline constexpr size_t max_task_token_bytes = 96;

/// Time for which a node trusts a token that it has had checked.
inline constexpr std::chrono::seconds task_token_trust{2};

/// Returns a new random token: the prefix, the task's id, a dot, and a secret.
std::string make_task_token(const std::string& task);

/// Returns the id in a token; empty if *token* is none.
std::string task_in_token(std::string_view token);

/// Overwrites each token in *text* with as many asterisks.
void mask_task_tokens(std::string& text);

} // namespace coppice
