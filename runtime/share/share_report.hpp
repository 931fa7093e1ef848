// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/share/holdings.hpp"

#include <cstdint>
#include <string>

namespace coppice {

/// A queued task, and how its product stands.
struct share_facts {
  std::string product;
  proto::ProductLimits limits;
  resources held;
  /// What all workers have.
  resources capacity;
  /// What the task takes.
  resources size = 1;
  int64_t waited_ms = 0;
  /// Time since an attempt of the product began or ended.
  int64_t unchanged_ms = 0;
  bool is_growing = false;
  /// What is free below a cap is kept for another task.
  bool yields_cap = false;
};

/// Adds to an explanation what shares and caps have to do with the wait.
/// @param now_ms Unix time in milliseconds.
/// @pre *out* has the task, and its first line says what workers lack.
void explain_share(const share_facts& x, int64_t now_ms,
                   proto::ExplainReply& out);

} // namespace coppice
