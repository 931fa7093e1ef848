// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <string>
#include <string_view>

// Tokens of JSON in protobuf's dialect, which has single quotes and bare keys.

namespace coppice {

bool is_json_string(std::string_view token);

/// Removes the first string, word or punctuation mark from *rest*, and returns
/// it; empty at the end.
std::string_view take_json_token(std::string_view& rest);

/// Returns a token without its quotes and escapes; empty if one is invalid.
std::string json_token_text(std::string_view token);

} // namespace coppice
