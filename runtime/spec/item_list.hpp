// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <string_view>

namespace coppice {

/// Adds the items of a list, which may be empty, to *out*. Items end with NUL
/// bytes if the list has any, otherwise with line ends of any kind. Empty items
/// are left out. The list is UTF-8.
/// @returns `invalid_argument`
result<> read_items(std::string_view text, proto::Split& out);

/// Parses the `split` value of a flow's job: a number of pieces, a JSON list,
/// or a list for `read_items`.
/// @returns `invalid_argument`; the text begins with "split: ".
result<proto::Split> parse_split(std::string_view text);

} // namespace coppice
