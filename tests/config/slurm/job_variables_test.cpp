// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/slurm/job_variables.hpp"

#include "runtime/os/endpoints.hpp"
#include "runtime/spec/gang_spec.hpp"
#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <fstream>

using namespace coppice;
using namespace coppice::slurm;

namespace {

std::string subnet_for_mpi(std::string_view hosts, const variables& job = {},
                           std::string_view script = "mpirun lmp") {
  return value_in(open_mpi_variables(split_list(hosts), job, script),
                  "OMPI_MCA_btl_tcp_if_include");
}

const variables first_node_of_job
  = {{"MASTER_ADDR", "10.0.0.1"},
     {"MASTER_PORT", "5"},
     {"GLOO_SOCKET_IFNAME", "eth0"},
     {"NCCL_SOCKET_IFNAME", "=eth0"},
     {"PET_RDZV_CONF", "is_host=1"},
     {node_defaults_variable,
      "MASTER_ADDR=10.0.0.1 MASTER_PORT=5 GLOO_SOCKET_IFNAME=eth0 "
      "NCCL_SOCKET_IFNAME==eth0 PET_RDZV_CONF=is_host=1"},
     {"SLURM_JOB_NODELIST", "a,b"}};

} // namespace

CAF_TEST(the node list has names only if they differ and resolve) {
  // The resolver reads these names as hexadecimal addresses, and asks nobody.
  auto list = [](const char* hosts, const char* names) {
    return join_list(
      choose_node_list(split_list(hosts), {{host_names_variable, names}}));
  };
  auto* hosts = "10.0.0.1,10.0.0.2";
  CAF_CHECK_EQUAL(list(hosts, "0xa000001,0xa000002"), "0xa000001,0xa000002");
  for (auto* names :
       {"0xa000001,0xa000003", "0x7f000101,0xa000002", "0xa000001,", ""})
    CAF_CHECK_EQUAL(list(hosts, names), hosts);
  CAF_CHECK_EQUAL(list("10.0.0.1,10.0.0.1", "0xa000001,0xa000001"),
                  "10.0.0.1,10.0.0.1");
}

CAF_TEST(a node is found by its address and by both forms of its name) {
  for (auto* list : {"10.0.0.1,10.0.0.2", "a.lab,b.lab"}) {
    const variables job{{"SLURM_JOB_NODELIST", list},
                        {addresses_variable, "10.0.0.1,10.0.0.2"},
                        {host_names_variable, "a.lab,b.lab"}};
    auto b = split_list(list)[1];
    CAF_CHECK((as_in_node_list({"10.0.0.2", "b.lab", "b", "c"}, job)
               == words{b, b, b, "c"}));
  }
}

CAF_TEST(open mpi gets the smallest subnet with all nodes) {
  if (has_infiniband()) {
    CAF_CHECK_EQUAL(subnet_for_mpi("10.0.0.2,10.0.0.3"), "");
    return;
  }
  CAF_CHECK_EQUAL(subnet_for_mpi("10.0.0.3,10.0.0.2"), "10.0.0.2/31");
  CAF_CHECK_EQUAL(subnet_for_mpi("10.1.2.9,10.1.7.1,10.1.2.9"), "10.1.0.0/21");
  for (auto* hosts : {"", "10.0.0.2,10.0.0.2", "127.0.0.2,127.0.0.3",
                      "10.0.0.2,192.168.0.2", "10.0.0.2,10.0.0.3,fd00::1"})
    CAF_CHECK_EQUAL(subnet_for_mpi(hosts), "");
}

CAF_TEST(open mpi keeps the interfaces that the user has chosen) {
  auto* hosts = "10.0.0.2,10.0.0.3";
  CAF_CHECK_EQUAL(
    subnet_for_mpi(hosts, {}, "mpirun --mca btl_tcp_if_exclude lo lmp"), "");
  CAF_CHECK_EQUAL(
    subnet_for_mpi(hosts, {{"OMPI_MCA_btl_tcp_if_exclude", "lo"}}), "");
  const test::temp_folder home;
  std::filesystem::create_directory(home.path() / ".openmpi");
  std::ofstream{home.path() / ".openmpi/mca-params.conf"}
    << "btl_tcp_if_include = eth1\n";
  CAF_CHECK_EQUAL(subnet_for_mpi(hosts, {{"HOME", home.path()}}), "");
}

CAF_TEST(a step has the settings of its node unless the script changed them) {
  const variables node{
    {"COPPICE_RANK", "1"},
    {"GLOO_SOCKET_IFNAME", "eno1"},
    {"NCCL_SOCKET_IFNAME", "=eno1"},
    {node_defaults_variable,
     "GLOO_SOCKET_IFNAME=eno1 NCCL_SOCKET_IFNAME==eno1 PET_RDZV_CONF="}};
  auto caller = first_node_of_job;
  caller["GLOO_SOCKET_IFNAME"] = "vpn0";
  auto x = environment_on_node(caller, node);
  CAF_CHECK(!x.contains("PET_RDZV_CONF"));
  CAF_CHECK_EQUAL(x["NCCL_SOCKET_IFNAME"], "=eno1");
  CAF_CHECK_EQUAL(x["GLOO_SOCKET_IFNAME"], "vpn0");
  CAF_CHECK_EQUAL(x["SLURMD_NODENAME"], "b");
  caller.erase("NCCL_SOCKET_IFNAME");
  CAF_CHECK(!environment_on_node(caller, node).contains("NCCL_SOCKET_IFNAME"));
}

CAF_TEST(a step has the folders of its node and the limits of the script) {
  auto on_node = [](const std::string& name) {
    return variables{{"COPPICE_ATTEMPT_FOLDER", name + "/attempt"},
                     {"COPPICE_ENVIRONMENT", name + "/setup"},
                     {work_variable, name + "/work"},
                     {limits_variable, name},
                     {umask_variable, name}};
  };
  auto caller = on_node("/a");
  caller["PATH"] = "/a/attempt/bin:/a/setup/bin:/a/setup/sbin:/a/other";
  auto x = environment_on_node(caller, on_node("/b"));
  CAF_CHECK_EQUAL(x["PATH"],
                  "/b/attempt/bin:/b/setup/bin:/b/setup/sbin:/a/other");
  CAF_CHECK(x[limits_variable] == "/a" && x[umask_variable] == "/a");
  CAF_CHECK_EQUAL(
    with_paths_of_node("--chdir=/a/work/x", caller, on_node("/b")),
    "--chdir=/b/work/x");
}

CAF_TEST(a job does not inherit the network of the job that submits it) {
  auto job = first_node_of_job;
  job.merge(open_mpi_variables({"10.0.0.1", "10.0.0.2"}, job, ""));
  CAF_CHECK(exported_variables("ALL", job).empty());
  job["MASTER_ADDR"] = "a";
  job["NCCL_SOCKET_IFNAME"] = "vpn";
  CAF_CHECK((exported_variables("ALL", job)
             == variables{{"NCCL_SOCKET_IFNAME", "vpn"}}));
  CAF_CHECK(exported_variables("ALL,MASTER_ADDR", job).contains("MASTER_ADDR"));
  CAF_CHECK(!exported_variables("ALL", {{"MASTER_ADDR", "a"}}).empty());
}
