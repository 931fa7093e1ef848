// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"

#include <cstdlib>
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

/// Sets the variables that tell a command its CPUs and memory, and sets its
/// memory limit.
inline void add_resources(const proto::TaskResources& x,
                          proto::StartCommand& to) {
  if (x.cpus() > 0)
    add_variable(to, "OMP_NUM_THREADS", std::to_string(x.cpus()));
  if (x.ram_bytes() == 0)
    return;
  add_variable(to, "COPPICE_RAM_MIB", std::to_string(x.ram_bytes() >> 20));
  to.mutable_limits()->set_ram_bytes(x.ram_bytes());
}

/// Returns the PATH that commands inherit.
inline std::string own_search_path() {
  auto* path = std::getenv("PATH");
  return path ? path : "/bin:/usr/bin";
}

} // namespace coppice
