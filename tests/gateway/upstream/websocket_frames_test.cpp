// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/upstream/websocket_frames.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice::forward;
using namespace std::string_literals;

CAF_TEST(the end of a frame is found wherever it is cut) {
  for (auto& frame :
       {"\x81\x00"s, "\x81\x02hi"s, "\x89\x82maskhi"s,
        "\x02\x7E\x01\x00"s + std::string(256, '\x88'),
        "\x80\x7F\0\0\0\0\0\0\x01\x01"s + std::string(257, '\x88')}) {
    auto is_right = true;
    for (size_t cut = 1; cut < frame.size(); ++cut) {
      websocket_frames x;
      x.follow(frame + frame.substr(0, cut));
      is_right
        = is_right && !x.is_between()
          && x.finish_frame(frame.substr(cut) + frame) == frame.size() - cut
          && x.is_between() && !x.has_closed();
    }
    CAF_CHECK(is_right);
  }
}

CAF_TEST(only a whole close frame closes) {
  websocket_frames x;
  CAF_CHECK(x.finish_frame(restart_frame) == 0u);
  x.follow(restart_frame.substr(0, 3));
  CAF_CHECK(!x.has_closed());
  x.follow(restart_frame.substr(3));
  CAF_CHECK(x.has_closed());
}
