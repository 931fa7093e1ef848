// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/rows/gang_rows.hpp"
#include "tests/planning/change_fixture.hpp"

namespace coppice::test {

/// A gang with a rank on each of the nodes n1, n2 and n3.
struct gang_fixture : change_fixture {
  gang_fixture() {
    aut.enrol("n3", 1);
  }

  /// Submits the gang, with the fields in *json*, and leases it.
  void begin(const std::string& json = "{}") {
    auto spec = command(json);
    spec.mutable_exec()->set_nodes(3);
    id = submit(spec);
    demand(lease_on({"n1", "n2", "n3"}), "a new gang can be leased");
  }

  bool lease_on(const std::vector<std::string>& nodes) {
    auto command = pick(id, nodes.front());
    for (size_t i = 1; i < nodes.size(); ++i) {
      auto& x = *command.mutable_lease()->mutable_items(0)->add_ranks();
      x.set_node(nodes[i]);
      x.set_incarnation(1);
    }
    run(command);
    return state(id) == proto::LEASED;
  }

  void launch() {
    proto::Command command;
    auto& x = *command.mutable_launch_gang();
    *x.mutable_id() = id;
    x.set_attempt(aut.row(id).attempt());
    for (auto* host : {"a", "b", "c"})
      x.mutable_addresses()->add_hosts(host);
    run(command);
  }

  proto::TaskRef rank(uint32_t number) const {
    return machine::ref(ranks_of(machine::key(id), aut.row(id), 3).at(number));
  }

  /// Ends a rank of the current attempt.
  /// @param details Further fields of the end.
  proto::FinishOutcome::Item
  end_rank(uint32_t number, proto::TaskState outcome,
           proto::Reason why = proto::REASON_UNSPECIFIED,
           const proto::FinishCommand::Item& details = {}) {
    proto::Command command;
    auto& x = *command.mutable_finish()->add_items()
      = machine::ending(rank(number), aut.row(id).attempt(), outcome,
                        "n" + std::to_string(number + 1));
    x.set_reason(why);
    x.set_started(why != proto::REFUSED_BY_NODE);
    x.MergeFrom(details);
    return run(command).finish().items(0);
  }

  proto::TaskRef id;
};

} // namespace coppice::test
