// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/gpu_devices.hpp"

#include "runtime/os/shared_room.hpp"
#include "runtime/spec/task_resources.hpp"

#include <algorithm>
#include <cstdlib>
#include <sstream>

namespace coppice {

namespace {

template <class Predicate>
size_t count_entries(const std::filesystem::path& dir, Predicate counts) {
  size_t n = 0;
  std::error_code err;
  for (std::filesystem::directory_iterator i{dir, err}, end; !err && i != end;
       i.increment(err))
    n += counts(i->path()) ? 1 : 0;
  return n;
}

bool is_nvidia_gpu(const std::filesystem::path& device) {
  constexpr std::string_view prefix = "nvidia";
  auto name = device.filename().string();
  return name.starts_with(prefix) && name.size() > prefix.size()
         && name.find_first_not_of("0123456789", prefix.size()) == name.npos;
}

/// The driver lists processors, too.
bool is_amd_gpu(const std::filesystem::path& node) {
  return number_in(node / "properties", "simd_count").value_or(0) > 0;
}

/// Both libraries stop at a negative number, so "-1" means none.
std::vector<std::string> read_device_list(const char* text) {
  std::vector<std::string> out;
  std::istringstream in{text};
  for (std::string name; std::getline(in >> std::ws, name, ',');) {
    if (name.empty() || name[0] == '-' || name == "NoDevFiles")
      break;
    if (std::ranges::count(out, name) == 0)
      out.push_back(name);
  }
  return out;
}

} // namespace

std::vector<std::string> find_gpus(const std::filesystem::path& root) {
  for (auto* variable : device_variables)
    if (auto* list = std::getenv(variable))
      return read_device_list(list);
  auto n = count_entries(root / "dev", is_nvidia_gpu);
  if (n == 0)
    n = count_entries(root / "sys/class/kfd/kfd/topology/nodes", is_amd_gpu);
  std::vector<std::string> out;
  while (out.size() < n)
    out.push_back(std::to_string(out.size()));
  return out;
}

} // namespace coppice
