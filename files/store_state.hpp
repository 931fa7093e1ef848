// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_access.hpp"

#include <cstdint>

// Queries and commands that the garbage collector sends to the store.

namespace coppice {

result<proto::SweepFilesReply> query_store(const file_access& how,
                                           proto::SweepFilesRequest x);

result<> change_store(const file_access& how, proto::SweepFilesCommand x);

/// The state of the store at the beginning of a round.
struct store_state {
  int64_t now_ms = 0;
  int64_t grace_ms = 0;
  proto::FilesHead head;
  /// See `StoreFilesReply`.
  bool takes_parts = false;
};

result<store_state> read_store(const file_access& how);

} // namespace coppice
