// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace coppice {

/// A service, or one of its instances, as users name it.
struct instance_name {
  std::string_view service;
  std::optional<uint32_t> instance;
};

/// Parses "NAME" or "NAME/INSTANCE". Does not check the name.
result<instance_name> parse_instance_name(std::string_view x);

} // namespace coppice
