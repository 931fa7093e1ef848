// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/gang_spec.hpp"

#include "runtime/spec/payload_check.hpp"

#include <string>

namespace coppice {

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
  return ok();
}

} // namespace coppice
