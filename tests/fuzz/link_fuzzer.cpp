// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/link/sliced_link.hpp"
#include "tests/fuzz/property.hpp"

using namespace coppice::net;
using namespace coppice::fuzz;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  sliced_link link{frame_guard::side::accepted};
  sliced_link::time now{};
  for (std::string_view rest{reinterpret_cast<const char*>(data), size};
       rest.size() >= link.wanted(); now += std::chrono::milliseconds{30}) {
    // Send bulk data, so that receipts in the input have slices to acknowledge.
    std::vector<char> out(bulk_lanes::min_bulk_bytes);
    link.send(out, 0, now);
    auto bytes = rest.substr(0, link.wanted());
    rest.remove_prefix(bytes.size());
    auto frame = link.receive(bytes, out, now);
    if (frame.empty())
      continue;
    auto head = frame_header::read(frame);
    require(frame.size() == frame_header::size + head.length,
            "CAF gets whole frames");
    if (head.kind == frame_kind::invalid)
      break;
  }
  return 0;
}
