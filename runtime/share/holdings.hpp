// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/sharing.pb.h"
#include "runtime/task/resources.hpp"

#include <cstdint>
#include <map>

namespace coppice {

/// The resources allocated to the tasks of each product, by product number.
using holdings = std::map<uint32_t, resources>;

inline void add_holdings(holdings& to, const holdings& more) {
  for (auto& [product, size] : more)
    to[product] += size;
}

/// Converts an amount of resources from its protobuf form.
inline resources from_room(const proto::Room& x) {
  return {x.slots(), x.ram_mib(), x.gpus(), x.milli_gpus()};
}

/// Converts an amount of resources to its protobuf form.
inline proto::Room to_room(const resources& x) {
  proto::Room out;
  out.set_slots(x.slots);
  out.set_ram_mib(x.ram_mib);
  out.set_gpus(x.whole_gpus());
  out.set_milli_gpus(x.gpu_part());
  return out;
}

} // namespace coppice
