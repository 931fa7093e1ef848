// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "proto/cluster.pb.h"
#include "proto/peer.pb.h"

#include <type_traits>

namespace coppice::net {

// Classifies messages as bulk, which later non-bulk messages may overtake.

bool is_bulk(const proto::Request& x);

bool is_bulk(const proto::LogRequest& x);

bool is_bulk(const proto::Reply& x);

bool is_bulk(const proto::PeerMessage& x);

template <class T>
bool is_bulk(const T&) {
  return std::is_same_v<T, proto::SaveCheckpoint>
         || std::is_same_v<T, proto::CheckpointChunk>;
}

/// Whether the message that this thread has just serialised is bulk. CAF gives
/// a connection only the bytes, right afterwards and on the same thread.
inline thread_local bool has_written_bulk = false;

} // namespace coppice::net
