// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/link/bulk_lanes.hpp"

#include <algorithm>
#include <iterator>

namespace coppice::net {

bool bulk_lanes::hold(std::string_view frame) {
  auto actors = frame_header::read(frame).actors;
  auto x = std::ranges::find(lanes_, actors, &lane::actors);
  if (x == lanes_.end()) {
    if (frame.size() < min_bulk_bytes)
      return false;
    x = lanes_.insert(x, lane{actors});
  }
  x->frames.emplace_back(frame);
  return true;
}

void bulk_lanes::release(std::vector<char>& out, bulk_window::time now) {
  while (auto room = lanes_.empty() ? 0 : window.room(now)) {
    auto& x = lanes_.front();
    auto part = std::string_view{x.frames.front()}.substr(x.sent, room);
    auto head = frame_header{frame_kind::slice,
                             static_cast<uint32_t>(part.size()), 0, x.actors}
                  .bytes();
    out.insert(out.end(), head.begin(), head.end());
    out.insert(out.end(), part.begin(), part.end());
    window.sent(part.size(), now);
    x.sent += part.size();
    auto behind = lanes_.end();
    if (x.sent == x.frames.front().size()) {
      x.frames.pop_front();
      x.sent = 0;
    } else if (lanes_.size() > most_open) {
      behind = std::next(lanes_.begin(), most_open);
    }
    if (x.frames.empty())
      lanes_.pop_front();
    else
      lanes_.splice(behind, lanes_, lanes_.begin());
  }
}

} // namespace coppice::net
