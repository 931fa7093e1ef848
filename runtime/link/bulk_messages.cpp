// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/link/bulk_messages.hpp"

namespace coppice::net {

namespace {

/// Small batches are not bulk, so that keystrokes do not wait behind a file
/// transfer.
bool has_much_data(const proto::FrameBatch& x) {
  return !x.frames().empty() && x.ByteSizeLong() > 4 << 10;
}

} // namespace

bool is_bulk(const proto::LogRequest& x) {
  return has_much_data(x.attach().frames());
}

bool is_bulk(const proto::Request& x) {
  return has_much_data(x.attach().frames())
         || has_much_data(x.attach_service().frames())
         || x.store_files().objects_size() > 0 || x.store_files().has_part()
         || (x.has_chunks() && !x.chunks().has_read())
         || x.journal().change().has_snapshot();
}

bool is_bulk(const proto::Reply& x) {
  // The answer to an append is short, and a service's client waits for it.
  constexpr size_t max_short_reply_bytes = 4 << 10;
  return x.has_read_files() || x.has_backup() || x.has_log()
         || x.has_service_log() || x.has_folder() || x.has_file_marks()
         || has_much_data(x.attach().frames()) || !x.chunks().data().empty()
         || (x.has_journal() && x.ByteSizeLong() > max_short_reply_bytes);
}

bool is_bulk(const proto::PeerMessage& x) {
  // A follower would reject what overtakes the entries that it refers to.
  auto& y = x.append();
  return y.entries_size() > 0 || y.previous().index() != y.confirmed()
         || x.has_timeout_now() || x.has_chunk() || x.has_tables_part();
}

} // namespace coppice::net
