// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "dashboard/files.hpp"
#include "gateway/http/message.hpp"

#include <optional>
#include <span>

namespace coppice {

/// Answers a request for one of *files*; `nullopt` if it is for none of them.
/// They are no secret: what they show comes from the API. The answer is gzipped
/// only if the client asks for that.
std::optional<http::response> answer_page(const http::request& x,
                                          std::span<const web_file> files);

} // namespace coppice
