// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/output/tail_search.hpp"

#include <algorithm>

namespace coppice {

conversation<tail_start> find_tail(uint64_t lines, uint32_t window_bytes) {
  proto::Request request;
  request.mutable_log()->set_limit(1);
  auto size = (co_await request).log().size();
  if (lines == 0)
    co_return {size};
  // The last byte ends a line, whatever it is.
  for (auto end = std::max<uint64_t>(size, 1) - 1; end > 0;) {
    auto wanted = end - std::min<uint64_t>(end, window_bytes);
    request.mutable_log()->set_offset(wanted);
    request.mutable_log()->set_limit(static_cast<uint32_t>(end - wanted));
    auto& log = (co_await request).log();
    if (log.next() < end || log.next() < log.data().size())
      co_return {end, true};
    auto begin = log.next() - log.data().size();
    for (auto at = end; at > begin; --at)
      if (log.data()[at - 1 - begin] == '\n' && --lines == 0)
        co_return {at};
    if (begin > wanted)
      co_return {begin, true};
    end = begin;
  }
  co_return {};
}

} // namespace coppice
