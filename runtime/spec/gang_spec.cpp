// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/gang_spec.hpp"

#include "runtime/spec/payload_check.hpp"

#include <string>

namespace coppice {

bool is_mpirun(std::string_view program) {
  auto name = program.substr(program.rfind('/') + 1);
  return name == "mpirun" || name == "mpiexec";
}

bool runs_mpi(const proto::ExecPayload& x) {
  if (x.nodes() == 0 || x.has_mpi())
    return x.nodes() > 0 && x.mpi();
  return x.script().empty() && !x.argv().empty() && is_mpirun(x.argv(0));
}

result<> check_gang(const proto::TaskSpec& spec) {
  auto& exec = spec.exec();
  auto refuse
    = [](const std::string& why) { return bad_field("exec.nodes", why); };
  if (exec.nodes() == 0 && exec.ends_with_first_rank())
    return bad_field("exec.ends_with_first_rank", "needs exec.nodes");
  if (exec.nodes() == 0)
    return ok();
  if (exec.nodes() > max_gang_nodes)
    return refuse("is " + std::to_string(exec.nodes())
                  + "; it must be from 1 to 1000");
  if (spec.has_split())
    return refuse(
      "cannot be combined with a split; submit one task for each piece");
  if (!spec.node().empty())
    return refuse("cannot be combined with node; choose the nodes by a label");
  if (exec.preemptible())
    return refuse("cannot be combined with preemptible");
  if (exec.resources().ram_max_bytes() > 0)
    return refuse("cannot be combined with ram_max");
  if (runs_mpi(exec) && exec.has_runs_in() && !exec.runs_in().has_setup())
    return refuse("cannot be combined with MPI in an image; use setup");
  return ok();
}

} // namespace coppice
