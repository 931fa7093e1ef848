// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/simulation/cluster.hpp"

#include <vector>

namespace coppice::sim {

/// Draws specs. Each seed enables a random subset of the options, so that some
/// combinations are frequent in it.
class task_generator {
public:
  explicit task_generator(cluster& target);

  /// May upload inputs.
  proto::TaskSpec draw_spec(uint32_t user);

private:
  proto::TaskSpec draw_command(uint32_t user, bool is_job);

  proto::TaskSpec draw_run(uint32_t user);

  void add_dependency(proto::TaskSpec& out);

  cluster& target_;

  /// The probability of each option, in percent.
  std::vector<uint32_t> chances_;
};

google::protobuf::Duration to_proto(duration x);

} // namespace coppice::sim
