// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_access.hpp"
#include "proto/task.pb.h"

#include <map>
#include <string>
#include <utility>

namespace coppice {

/// Keeps the earlier tree of each input in which only the times of files have
/// changed. A tree that cannot be read counts as different. Blocks.
class equal_inputs {
public:
  explicit equal_inputs(const file_access& how) : how_(how) {
    // nop
  }

  /// Compares the inputs that have the same path.
  void keep(const proto::TaskSpec& old, proto::TaskSpec& x);

  /// Compares the jobs that have the same name.
  void keep(const proto::Flow& old, proto::Flow& x);

private:
  bool are_equal(const std::string& old, const std::string& tree);

  const file_access& how_;

  std::map<std::pair<std::string, std::string>, bool> compared_;
};

inline void keep_equal_inputs(const file_access& how, const auto& old,
                              auto& x) {
  equal_inputs{how}.keep(old, x);
}

} // namespace coppice
