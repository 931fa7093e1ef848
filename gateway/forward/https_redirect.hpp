// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/http/message.hpp"

#include <cstdint>
#include <filesystem>
#include <optional>

namespace coppice::forward {

/// Sends a visitor to the same host and path, with HTTPS at *port*.
http::response redirect_to_https(const http::request& x, uint16_t port);

/// Answers a request for an ACME challenge from the file that certbot has
/// written below *webroot*.
/// @returns Nothing for other requests, or if *webroot* is empty.
std::optional<http::response>
serve_challenge(const http::request& x, const std::filesystem::path& webroot);

} // namespace coppice::forward
