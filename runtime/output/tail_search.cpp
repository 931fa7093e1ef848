// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/output/tail_search.hpp"

#include <algorithm>

namespace coppice {

uint64_t tail_search::window_begin() const noexcept {
  return *end_ - std::min<uint64_t>(*end_, window_bytes_);
}

void tail_search::ask(proto::LogRequest& out) const {
  out.set_offset(end_ ? window_begin() : 0);
  out.set_limit(end_ ? static_cast<uint32_t>(*end_ - window_begin()) : 1);
}

std::optional<tail_search::start>
tail_search::on_reply(const proto::LogReply& x) {
  if (!end_) {
    if (lines_ == 0)
      return start{x.size()};
    if (x.size() <= 1)
      return start{};
    // The last byte ends a line, whatever it is.
    end_ = x.size() - 1;
    return std::nullopt;
  }
  auto& data = x.data();
  if (x.next() < *end_ || x.next() < data.size())
    return start{*end_, true};
  auto begin = x.next() - data.size();
  for (auto at = *end_; at > begin; --at)
    if (data[at - 1 - begin] == '\n' && --lines_ == 0)
      return start{at};
  if (begin > window_begin())
    return start{begin, true};
  if (begin == 0)
    return start{};
  end_ = begin;
  return std::nullopt;
}

} // namespace coppice
