// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/consensus/log_store.hpp"

#include "storage/old_formats.hpp"

namespace coppice {

result<> log_store::follow_tables(uint32_t format) {
  auto done = format >= wal_format ? use_wal() : ok();
  return done && format >= checksums_format ? use_checksums() : done;
}

} // namespace coppice
