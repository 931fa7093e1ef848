// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "bench/support/chains.hpp"

#include "bench/support/workload.hpp"
#include "tests/process/support/real_node.hpp"

namespace coppice::bench {

proto::Flow make_flow(const std::string& name, int jobs) {
  proto::Flow x;
  x.set_name(name);
  for (auto i = 0; i < jobs; ++i) {
    auto& job = *x.add_jobs();
    job.set_name("j" + std::to_string(i));
    if (i > 0)
      job.add_after("j" + std::to_string(i - 1));
    job.mutable_task()->set_kind("noop");
  }
  return x;
}

/// Returns a request that starts *flow*.
proto::Request start_of(const std::string& flow) {
  proto::Request x;
  x.mutable_start_flow()->set_name(flow);
  x.mutable_start_flow()->set_idempotency_key(make_idempotency_key());
  return x;
}

std::vector<double> time_chains(client& c, int chains) {
  proto::Request define;
  *define.mutable_change_flows()->mutable_change()->add_put()
    = make_flow("chains/chain", chain_steps);
  test::ask(c, define);
  std::vector<double> seconds;
  for (auto i = 0; i < chains; ++i) {
    auto begin = clock_type::now();
    auto reply = test::ask(c, start_of("chains/chain"));
    await_success(c, {reply.submit().items(0).id()});
    seconds.push_back(seconds_since(begin));
  }
  return seconds;
}

} // namespace coppice::bench
