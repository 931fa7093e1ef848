// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"

#include <string>
#include <utility>

namespace coppice {

/// Adds a variable to the environment of a command.
inline void add_variable(proto::StartCommand& to, std::string name,
                         std::string value) {
  auto& x = *to.add_environment();
  x.set_name(std::move(name));
  x.set_value(std::move(value));
}

} // namespace coppice
