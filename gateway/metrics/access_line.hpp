// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/http/access_entry.hpp"

#include <string>

namespace coppice::api {

/// Renders an entry of the access log as one line of JSON in ASCII, with its
/// line end. Leaves out where secrets are usual: the query, parameters of the
/// path, and whatever looks like a token. Long values are cut.
std::string access_line(const http::access_entry& x);

} // namespace coppice::api
