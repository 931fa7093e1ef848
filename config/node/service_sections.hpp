// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/node/settings.hpp"
#include "proto/service.pb.h"
#include "runtime/error.hpp"

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

// Services as users write them: sections `[service.NAME]`, the same in the
// config file of a node and in a file for `coppice service apply`.

namespace coppice {

/// Returns whether a setting belongs to a service.
bool is_of_service(const setting& x);

/// Creates services from the settings in their sections, in file order.
/// @param doubts Receives warnings about likely mistakes, with their places.
/// @returns `invalid_argument` with file, line and key of what is wrong.
result<std::vector<proto::ServiceSpec>>
parse_services(const std::vector<setting>& xs,
               std::vector<std::string>& doubts);

/// Reads a file that has only services.
/// @param name Name of the file in messages.
/// @param doubts As in `parse_services`.
/// @returns @copydoc parse_services
result<std::vector<proto::ServiceSpec>>
parse_service_file(std::string_view text, const std::string& name,
                   std::vector<std::string>& doubts);

} // namespace coppice
