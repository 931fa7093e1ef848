// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/launcher/oom_rank.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <string>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

constexpr auto oom_score_adj_file = "/proc/self/oom_score_adj";

/// Added to a command's oom_score_adj: it counts as using 50% more of all
/// memory.
constexpr int command_oom_score_offset = 500;

constexpr int max_oom_score_adj = 1'000;

} // namespace

oom_rank::oom_rank() : file_(open(oom_score_adj_file, O_WRONLY | O_CLOEXEC)) {
  std::ifstream{oom_score_adj_file} >> own_;
}

void oom_rank::raise(bool is_raised) {
  if (std::exchange(is_raised_, is_raised) == is_raised)
    return;
  auto high
    = std::min(std::max(own_, 0) + command_oom_score_offset, max_oom_score_adj);
  auto text = std::to_string(is_raised ? high : own_);
  std::ignore = pwrite(file_.get(), text.data(), text.size(), 0);
}

} // namespace coppice
