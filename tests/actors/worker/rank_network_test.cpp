// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/kinds/exec_command.hpp"
#include "runtime/os/endpoints.hpp"
#include "runtime/spec/gang_spec.hpp"

#include <caf/test/unit_test.hpp>

#include <map>

using namespace coppice;

namespace {

struct two_ranks {
  std::map<std::string, std::string> variables_of(uint32_t number) const {
    run_start start;
    start.spec = std::make_shared<proto::TaskSpec>(spec);
    proto::RankInfo rank;
    rank.set_number(number);
    rank.mutable_addresses()->add_hosts("10.0.0.1");
    rank.mutable_addresses()->add_hosts("10.0.0.2");
    start.rank = std::make_shared<proto::RankInfo>(rank);
    command_settings settings;
    settings.address = own;
    const std::string token;
    auto command
      = prepare_side_command(start, settings, {settings.rights, token}, {});
    std::map<std::string, std::string> out;
    for (auto& x : command.value().environment())
      out[x.name()] = x.value();
    return out;
  }

  rank_address own{"10.0.0.1", "vpn0", false};
  proto::TaskSpec spec;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(rank_network_tests, two_ranks)

CAF_TEST(a rank is told its interface and its address) {
  auto x = variables_of(1);
  CAF_CHECK_EQUAL(x["MASTER_ADDR"], "10.0.0.1");
  CAF_CHECK_EQUAL(x["PET_LOCAL_ADDR"], "10.0.0.2");
  CAF_CHECK_EQUAL(x["GLOO_SOCKET_IFNAME"], "vpn0");
  CAF_CHECK(x["NCCL_SOCKET_IFNAME"] == (has_infiniband() ? "" : "=vpn0"));
}

CAF_TEST(rank 0 hosts the rendezvous if its host name would mislead torchrun) {
  CAF_CHECK(!variables_of(0).contains("PET_RDZV_CONF"));
  own.has_stray_name = true;
  auto variables = variables_of(0);
  CAF_CHECK_EQUAL(variables["PET_RDZV_CONF"], "is_host=1");
  CAF_CHECK(!variables_of(1).contains("PET_RDZV_CONF"));
}

CAF_TEST(a variable of the task is no default of the node) {
  (*spec.mutable_exec()->mutable_env())["GLOO_SOCKET_IFNAME"] = "vpn0";
  auto defaults = variables_of(0)[node_defaults_variable];
  CAF_CHECK(defaults.contains("MASTER_ADDR=10.0.0.1 "));
  CAF_CHECK(!defaults.contains("GLOO"));
}

CAF_TEST_FIXTURE_SCOPE_END()
