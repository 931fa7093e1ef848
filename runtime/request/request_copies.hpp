// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <cstdint>
#include <deque>
#include <map>

namespace coppice {

/// Prepares a request for being sent once more, or for the first time.
/// @param step A client leaves numbers for the copies of a node that relays it.
void number_copy(proto::Request& x, uint32_t step = 1'000);

/// Recognises a copy of a change that a later copy has overtaken. Its sender
/// may have moved on, so it could undo the sender's next change.
class request_copies {
public:
  /// Also records *x*.
  bool is_overtaken(const proto::Request& x);

private:
  /// The highest `copy` by `copy_key`, only of requests that were repeated.
  std::map<uint64_t, uint32_t> latest_;

  /// The keys of `latest_`, the oldest first.
  std::deque<uint64_t> order_;
};

} // namespace coppice
