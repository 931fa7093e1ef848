// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/http/message.hpp"

#include <cstdint>

namespace coppice::forward {

/// Sends a visitor to the same host and path, with HTTPS at *port*.
http::response redirect_to_https(const http::request& x, uint16_t port);

} // namespace coppice::forward
