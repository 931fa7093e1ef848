// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Fuzzes how a gateway parses WebSocket frames, Host headers and cookies.

#include "gateway/forward/visitor_rules.hpp"
#include "gateway/upstream/websocket_frames.hpp"
#include "tests/fuzz/property.hpp"

#include <string>

using namespace coppice;
using namespace coppice::forward;
using namespace coppice::fuzz;

namespace {

void check_frames(std::string_view bytes) {
  websocket_frames whole;
  whole.follow(bytes);
  auto cut = bytes.size() / 2;
  websocket_frames halves;
  halves.follow(bytes.substr(0, cut));
  auto end = cut + halves.finish_frame(bytes.substr(cut));
  require(halves.is_between() || end == bytes.size(),
          "a frame ends, or takes all bytes");
  websocket_frames single;
  for (size_t i = 0; i < bytes.size(); ++i) {
    require(i < cut || i > end || single.is_between() == (i == end),
            "the first end of a frame is found");
    single.follow(bytes.substr(i, 1));
  }
  require(single.is_between() == whole.is_between()
            && single.has_closed() == whole.has_closed(),
          "frames do not depend on how they arrive");
}

void check_headers(const std::string& text) {
  if (text.find_first_of(":[") == text.npos)
    require(host_name(text + ":80") == host_name(text), "a port is ignored");
  require(host_name(text).size() <= text.size(), "a name is part of its host");
  auto own = sticky_instance({{"cookie", text}}, "web");
  auto cookie = sticky_cookie({}, "web", 7);
  auto joined = sticky_instance({{"cookie", text + "; " + cookie}}, "web");
  require(joined == own.value_or(7) || text.find("coppice-web") != text.npos,
          "other cookies do not hide ours");
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  auto text = as_text(data, size);
  check_frames(text);
  check_headers(std::string{text});
  return 0;
}
