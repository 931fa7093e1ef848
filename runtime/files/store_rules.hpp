// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/files.pb.h"

#include <cstdint>
#include <string>

// The limits of the store of files, and how long it keeps what is unused.

namespace coppice {

/// Computes how much more an uploader may store.
struct store_quota {
  /// Returns the free bytes, or the largest number if nothing limits them.
  uint64_t free_bytes() const;

  /// Returns the error message for the limit that is closest to being reached.
  std::string why_full() const;

  const proto::StoreFilesCommand& command;

  /// Bytes stored on the managers, and bytes that the uploader's product has
  /// stored anywhere.
  uint64_t own_bytes = 0;
  uint64_t product_bytes = 0;
};

/// Returns how long a superseded checkpoint is kept, given `files.grace`.
int64_t checkpoint_grace_ms(int64_t grace_ms);

/// Returns how long *x* must be unused before it is erased. That is short for a
/// checkpoint that was stored after the last backup.
int64_t grace_of(const proto::FileObject& x, const proto::FilesHead& head,
                 const proto::SweepFilesCommand& rules);

/// Returns the time allowed between issuing a chunk's upload ticket and
/// committing its row.
int64_t ticket_life_ms(const proto::FilesHead& head, int64_t grace_ms);

} // namespace coppice
