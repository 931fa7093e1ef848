// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/task_resources.hpp"

#include "runtime/spec/payload_check.hpp"

#include <algorithm>
#include <string>

namespace coppice {

bool asks_for_resources(const proto::TaskSpec& x) {
  auto& own = x.exec().resources();
  return own.cpus() > 0 || own.ram_bytes() > 0 || uses_gpus(own);
}

bool uses_gpus(const proto::TaskResources& x) {
  return x.gpus() > 0 || x.milli_gpus() > 0;
}

resources size_of(const proto::TaskSpec& x) {
  auto& own = x.exec().resources();
  return {std::max({x.weight(), own.cpus(), 1u}), ram_to_book(own.ram_bytes()),
          own.gpus(), own.milli_gpus()};
}

uint64_t next_ram(const proto::TaskResources& x, uint64_t bytes) {
  return std::max(bytes,
                  std::min({2 * bytes, x.ram_max_bytes(), max_task_ram_bytes}));
}

result<> check_resources(const proto::ExecPayload& exec) {
  constexpr uint32_t max_cpus_or_gpus = 1'000;
  auto& x = exec.resources();
  auto wrong = [](const std::string& field, const std::string& why) {
    return bad_field("exec.resources." + field, why);
  };
  if (x.cpus() > max_cpus_or_gpus || x.gpus() > max_cpus_or_gpus)
    return wrong(x.cpus() > max_cpus_or_gpus ? "cpus" : "gpus",
                 "is more than 1000");
  if (x.milli_gpus() > 0 && (x.gpus() > 0 || x.milli_gpus() >= whole_gpu))
    return wrong("milli_gpus", "must be from 1 to 999, and excludes gpus");
  if (x.ram_bytes() == 0 && x.ram_max_bytes() > 0)
    return wrong("ram_bytes", "is missing: ram_max needs a first value");
  if (x.ram_bytes() > 0
      && (x.ram_bytes() < min_task_ram_bytes
          || x.ram_bytes() > max_task_ram_bytes))
    return wrong("ram_bytes", "is " + std::to_string(x.ram_bytes())
                                + " bytes; it must be from 8 MiB to 1024 TiB");
  if (x.ram_max_bytes() > 0 && x.ram_max_bytes() < x.ram_bytes())
    return wrong("ram_max_bytes", "is less than the ram of the first attempt");
  for (std::string name : device_variables)
    if (uses_gpus(x) && exec.env().count(name) > 0)
      return wrong("gpus", "lets the node choose the devices; remove " + name
                             + " from the environment");
  return ok();
}

} // namespace coppice
