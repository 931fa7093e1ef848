// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/gpu_devices.hpp"

#include "runtime/os/other_programs.hpp"
#include "runtime/os/shared_room.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/text/strings.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <sstream>

namespace coppice {

namespace {

constexpr auto cuda_variable = "CUDA_VISIBLE_DEVICES";
constexpr auto order_variable = "CUDA_DEVICE_ORDER";
constexpr auto rocr_variable = "ROCR_VISIBLE_DEVICES";
/// Holds indexes into the list in `ROCR_VISIBLE_DEVICES`.
constexpr auto hip_variable = "HIP_VISIBLE_DEVICES";

constexpr auto amd_nodes_folder = "sys/class/kfd/kfd/topology/nodes";

template <class Predicate>
size_t count_entries(const std::filesystem::path& dir, Predicate counts) {
  size_t n = 0;
  std::error_code err;
  for (std::filesystem::directory_iterator i{dir, err}, end; !err && i != end;
       i.increment(err))
    n += counts(i->path()) ? 1 : 0;
  return n;
}

/// Slurm and containers leave other jobs' devices in /dev, but deny access.
bool can_open_device(const std::filesystem::path& device) {
  return static_cast<bool>(
    unique_fd{::open(device.c_str(), O_RDWR | O_CLOEXEC | O_NONBLOCK)});
}

bool is_nvidia_gpu(const std::filesystem::path& device) {
  constexpr std::string_view prefix = "nvidia";
  auto name = device.filename().string();
  return name.starts_with(prefix) && name.size() > prefix.size()
         && name.find_first_not_of("0123456789", prefix.size()) == name.npos;
}

/// AMD's driver also lists CPUs, which have no SIMD units.
bool is_amd_gpu(const std::filesystem::path& node) {
  return number_in(node / "properties", "simd_count").value_or(0) > 0;
}

size_t count_usable_nvidia_gpus(const std::filesystem::path& root) {
  return count_entries(root / "dev", [](auto& x) {
    return is_nvidia_gpu(x) && can_open_device(x);
  });
}

size_t count_usable_amd_gpus(const std::filesystem::path& root) {
  if (!can_open_device(root / "dev/kfd"))
    return 0;
  return count_entries(root / amd_nodes_folder, [&](auto& x) {
    auto number = number_in(x / "properties", "drm_render_minor").value_or(0);
    auto device = "dev/dri/renderD" + std::to_string(number);
    return is_amd_gpu(x) && can_open_device(root / device);
  });
}

/// Parses a list of devices. CUDA and ROCm both stop at a negative number, so
/// "-1" means none.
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

/// Returns the indexes of the GPUs in *list*. If any is split into MIG slices,
/// returns the UUIDs of those and of the other GPUs, as slices have no index.
std::vector<std::string> read_nvidia_list(std::string_view list) {
  constexpr std::string_view mark = "(UUID: ";
  std::vector<std::string> out;
  auto has_slices = false;
  for (auto line : split(list, '\n')) {
    auto at = line.rfind(mark);
    if (at == line.npos)
      continue;
    auto uuid = line.substr(at + mark.size());
    auto is_slice = uuid.starts_with("MIG-");
    if (is_slice && !out.empty() && out.back().starts_with("GPU-"))
      out.pop_back();
    has_slices |= is_slice;
    out.emplace_back(uuid.substr(0, uuid.find(')')));
  }
  for (size_t i = 0; !has_slices && i < out.size(); ++i)
    out[i] = std::to_string(i);
  return out;
}

/// CUDA puts the fastest GPU first by default, and nvidia-smi goes by the bus.
/// A list that the node itself was given keeps its meaning.
const char* device_order() {
  auto* own = std::getenv(order_variable);
  return own                          ? own
         : std::getenv(cuda_variable) ? "FASTEST_FIRST"
                                      : "PCI_BUS_ID";
}

} // namespace

std::string list_nvidia_gpus() {
  return output_of_program({"nvidia-smi", "-L"}, std::chrono::minutes{1})
    .value_or("");
}

void grant_gpu_access(proto::StartCommand& to,
                      const std::filesystem::path& root) {
  auto grant = [&](const std::filesystem::path& x) {
    struct stat info{};
    auto name = x.filename().string();
    if ((name.starts_with("nvidia") || name.starts_with("renderD")
         || name == "kfd")
        && ::stat(x.c_str(), &info) == 0 && (info.st_mode & S_IWOTH) == 0
        && info.st_gid != 0
        && !std::ranges::contains(to.user().groups(), info.st_gid))
      to.mutable_user()->add_groups(info.st_gid);
    return true;
  };
  if (to.has_user())
    for (auto* folder : {"dev", "dev/dri", "dev/nvidia-caps"})
      count_entries(root / folder, grant);
}

gpu_devices find_gpus(const std::filesystem::path& root,
                      std::string_view nvidia_list) {
  auto listed = read_nvidia_list(nvidia_list);
  auto nvidia = listed.size() + count_entries(root / "dev", is_nvidia_gpu);
  auto amd = count_entries(root / amd_nodes_folder, is_amd_gpu);
  gpu_devices out;
  // Devices take precedence, because Slurm sets the variables of all vendors.
  out.is_amd = (amd > 0) != (nvidia > 0)
                 ? amd > 0
                 : std::getenv(rocr_variable) || std::getenv(hip_variable);
  for (auto* variable : {rocr_variable, hip_variable, cuda_variable})
    if (auto* list = std::getenv(variable);
        list && (out.is_amd || std::string_view{variable} == cuda_variable))
      return {read_device_list(list), variable, out.is_amd};
  if (!listed.empty() && !out.is_amd)
    return {std::move(listed), "", false};
  // CUDA and ROCm number only the devices that they can open.
  auto usable
    = out.is_amd ? count_usable_amd_gpus(root) : count_usable_nvidia_gpus(root);
  while (out.names.size() < usable)
    out.names.push_back(std::to_string(out.names.size()));
  return out;
}

void set_visible_gpus(const std::vector<std::string>& devices, bool is_amd,
                      proto::StartCommand& to) {
  std::string names;
  std::string places;
  for (size_t i = 0; i < devices.size(); ++i) {
    names += (i == 0 ? "" : ",") + devices[i];
    places += (i == 0 ? "" : ",") + std::to_string(i);
  }
  auto set = [&](const char* variable, const std::string& value, bool applies) {
    if (!applies && !devices.empty())
      return to.add_unset(variable);
    auto& x = *to.add_environment();
    x.set_name(variable);
    x.set_value(value);
  };
  set(cuda_variable, names, !is_amd);
  set(rocr_variable, names, is_amd);
  set(hip_variable, places, is_amd);
  if (!is_amd && !devices.empty())
    set(order_variable, device_order(), true);
}

} // namespace coppice
