// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/files/manifest.hpp"
#include "runtime/sha256.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

// The key under which finished work is reused. Any change of what these
// functions hash needs a new `key_version`.

namespace coppice {

/// Hashes a list of texts, so that no other list has the same digest.
class list_digest {
public:
  void add(std::string_view x);

  /// Returns 32 bytes, and starts over.
  std::string finish();

private:
  sha256 hash_;
};

/// What a key covers apart from the spec and the files.
struct work_context {
  /// `TaskRow::owner` of the run.
  std::string owner{};
  /// A `list_digest` of the attempts that did the work of the `awaited_jobs`;
  /// empty if there are none.
  std::string awaited{};
};

/// Returns the places of the jobs that the job at *place* waits for, but whose
/// files and result it does not take. Omits the jobs in its `each`. They are
/// ordered by name.
/// @pre The jobs are in the order of a run.
std::vector<uint32_t> awaited_jobs(const proto::Flow& flow, uint32_t place);

/// Returns whether *x* has `reuse`, or is a nested flow whose jobs may have it.
bool uses_reuse(const proto::FlowRun& run, const proto::FlowJob& x);

/// Returns whether *x* uses `reuse`, and waits for a job or its pieces without
/// taking their files or result.
bool has_attempts_in_key(const proto::FlowRun& run, const proto::FlowJob& x);

/// Returns the digest of the paths and contents of *xs*, without their times.
std::string digest_files(const manifest& xs);

/// What a key covers of a job or piece, apart from its spec.
struct work_digests {
  /// What tells a piece from the others of its job; empty for a job.
  std::string piece{};
  /// Of the files of its environment.
  std::string environment{};
  /// Of its input files, and of the pieces that it only waits for.
  std::string inputs{};
};

/// @param x The spec as a worker runs it, with all values filled in.
proto::ReuseKey make_reuse_key(const proto::TaskSpec& x,
                               const work_context& context,
                               const work_digests& digests);

} // namespace coppice
