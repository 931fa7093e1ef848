// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/gpu_devices.hpp"

#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <sys/stat.h>
#include <unistd.h>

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
  setenv("CUDA_VISIBLE_DEVICES", "4,5,6", 1);
  CAF_CHECK(shown({"4", "6"}, false) == "C=4,6 C=FASTEST_FIRST 2");
  CAF_CHECK(shown({"4", "6"}, true) == "R=4,6 H=0,1 1");
  CAF_CHECK(shown({}, false) == "C= R= H= 0");
  unsetenv("CUDA_VISIBLE_DEVICES");
  CAF_CHECK(shown({"0"}, false) == "C=0 C=PCI_BUS_ID 2");
}

CAF_TEST(the list of the driver has GPUs without device files and MIG slices) {
  using names = std::vector<std::string>;
  test::temp_folder root;
  unsetenv("CUDA_VISIBLE_DEVICES");
  const std::string list = "GPU 0: NVIDIA T4 (UUID: GPU-aa)\n"
                           "GPU 1: NVIDIA A100 (PCIe) (UUID: GPU-bb)\n";
  CAF_CHECK((find_gpus(root.path(), list).names == names{"0", "1"}));
  auto slices = list
                + "  MIG 3g.20gb     Device  0: (UUID: MIG-cc)\n"
                  "  MIG 1g.5gb      Device  1: (UUID: MIG-dd)\n";
  CAF_CHECK((find_gpus(root.path(), slices).names
             == names{"GPU-aa", "MIG-cc", "MIG-dd"}));
  CAF_CHECK(find_gpus(root.path(), "No devices found.\n").names.empty());
}

CAF_TEST(another user gets the groups of the GPUs that are not open to all) {
  if (::geteuid() != 0)
    return; // Only root can make such files.
  test::temp_folder root;
  std::filesystem::create_directories(root.path() / "dev/dri");
  auto put = [&](const char* name, gid_t group, mode_t mode) {
    auto path = root.path() / name;
    std::ofstream{path} << "";
    CAF_REQUIRE(::chown(path.c_str(), 0, group) == 0);
    CAF_REQUIRE(::chmod(path.c_str(), mode) == 0);
  };
  put("dev/nvidia0", 44, 0660);
  put("dev/nvidiactl", 44, 0660);
  put("dev/nvidia-uvm", 45, 0666);
  put("dev/nvidia-modeset", 0, 0660);
  put("dev/sda", 6, 0660);
  put("dev/dri/renderD128", 109, 0660);
  proto::StartCommand x;
  grant_gpu_access(x, root.path());
  CAF_CHECK(!x.has_user());
  x.mutable_user()->set_uid(1'000);
  grant_gpu_access(x, root.path());
  auto& groups = x.user().groups();
  CAF_CHECK((std::vector(groups.begin(), groups.end())
             == std::vector<uint32_t>{44, 109}));
}
