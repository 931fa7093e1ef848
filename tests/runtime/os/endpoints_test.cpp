// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/endpoints.hpp"

#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <fstream>

using namespace coppice;

CAF_TEST(an rdma device for ethernet is not infiniband) {
  const test::temp_folder devices;
  auto add = [&](const char* name, const char* layer) {
    auto port = devices.path() / name / "ports/1";
    std::filesystem::create_directories(port);
    std::ofstream{port / "link_layer"} << layer << '\n';
  };
  CAF_CHECK(!has_infiniband(devices.path() / "missing"));
  add("irdma0", "Ethernet");
  CAF_CHECK(!has_infiniband(devices.path()));
  add("mlx5_0", "InfiniBand");
  CAF_CHECK(has_infiniband(devices.path()));
}
