// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_access.hpp"
#include "proto/command.pb.h"
#include "runtime/flow/reuse_key.hpp"

#include <memory>
#include <span>

namespace coppice {

/// Computes the names and keys of one job's pieces, or the key of a job without
/// pieces. Keep one object for all batches of a job: it reads what the pieces
/// have in common only once. Thread-safe. All but the constructor block.
class work_keys {
public:
  /// @param job The spec of a job of a run, after `gather_inputs`.
  work_keys(proto::TaskSpec job, work_context context);

  ~work_keys();

  /// Gives each turn its name and, with `reuse`, its key. A piece that has an
  /// unusable or repeated name, or that misses an input, is skipped as
  /// `BAD_INPUT`. A turn that is already skipped gets only its name.
  /// @param turns Have the piece's number, its sources, and perhaps its name.
  /// @returns Only transient errors of the store; see `may_pass`.
  result<> fill(const file_access& how, std::span<proto::PieceTurn> turns);

  /// @pre The job has `reuse`, and no pieces.
  result<proto::ReuseKey> key_of_job(const file_access& how);

private:
  class state;

  std::unique_ptr<state> state_;
};

} // namespace coppice
