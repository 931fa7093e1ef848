// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/gpu_devices.hpp"

#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <cstdlib>
#include <fstream>

using namespace coppice;

CAF_TEST(GPUs are those of the environment or else of a driver) {
  using names = std::vector<std::string>;
  test::temp_folder root;
  auto put = [&](const std::string& name, const char* text) {
    std::filesystem::create_directories((root.path() / name).parent_path());
    std::ofstream{root.path() / name} << text;
  };
  unsetenv("CUDA_VISIBLE_DEVICES");
  unsetenv("ROCR_VISIBLE_DEVICES");
  CAF_CHECK(find_gpus(root.path()).names.empty());
  put("sys/class/kfd/kfd/topology/nodes/0/properties", "simd_count 0\n");
  put("sys/class/kfd/kfd/topology/nodes/1/properties",
      "simd_count 8\ndrm_render_minor 128\n");
  put("dev/kfd", "");
  CAF_CHECK(find_gpus(root.path()).names.empty());
  put("dev/dri/renderD128", "");
  CAF_CHECK(find_gpus(root.path()).names == names{"0"});
  CAF_CHECK(find_gpus(root.path()).is_amd);
  // A container sees only some of the devices, and CUDA numbers those from 0.
  for (auto* name : {"nvidia2", "nvidia5", "nvidiactl", "nvidia-uvm"})
    put(std::string{"dev/"} + name, "");
  put("dev/nvidia3/a-folder-cannot-be-opened", "");
  CAF_CHECK((find_gpus(root.path()).names == names{"0", "1"}));
  setenv("CUDA_VISIBLE_DEVICES", "3, GPU-a,-1,4", 1);
  CAF_CHECK((find_gpus(root.path()).names == names{"3", "GPU-a"}));
  setenv("ROCR_VISIBLE_DEVICES", "5", 1);
  CAF_CHECK(find_gpus(root.path()).names == names{"5"});
  // Slurm sets both variables on a machine that has only NVIDIA's devices.
  put("sys/class/kfd/kfd/topology/nodes/1/properties", "simd_count 0\n");
  CAF_CHECK(find_gpus(root.path()).variable == "CUDA_VISIBLE_DEVICES");
  unsetenv("ROCR_VISIBLE_DEVICES");
  unsetenv("CUDA_VISIBLE_DEVICES");
}

CAF_TEST(a command gets the variables of one vendor) {
  auto shown = [](const std::vector<std::string>& devices, bool is_amd) {
    proto::StartCommand x;
    set_visible_gpus(devices, is_amd, x);
    std::string out;
    for (auto& y : x.environment())
      out += y.name().substr(0, 1) + '=' + y.value() + ' ';
    return out + std::to_string(x.unset_size());
  };
  CAF_CHECK(shown({"4", "6"}, false) == "C=4,6 2");
  CAF_CHECK(shown({"4", "6"}, true) == "R=4,6 H=0,1 1");
  CAF_CHECK(shown({}, false) == "C= R= H= 0");
}
