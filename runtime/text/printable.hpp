// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <string>
#include <string_view>

// The encoder for terminals and logs.

namespace coppice {

/// Makes *text* safe to show on one line: line ends, tabs and other control
/// characters become `\n`, `\t` and `\xNN`, as do bytes that are not UTF-8.
/// Characters that change the writing direction become `\u{NNNN}`.
std::string printable(std::string_view text);

} // namespace coppice
