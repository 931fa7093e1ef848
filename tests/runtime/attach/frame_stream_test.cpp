// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/attach/frame_stream.hpp"

#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <array>
#include <random>
#include <vector>

using namespace coppice;

namespace {

struct stream_end {
  frame_stream stream;
  uint32_t sent = 0;
  uint32_t received = 0;

  /// All batches that were sent to this end. They are never removed, so any of
  /// them may be delivered again.
  std::vector<proto::FrameBatch> in_flight;

  void receive(const proto::FrameBatch& x) {
    for (auto& frame : stream.receive(x))
      if (frame.channel() != received++)
        CAF_FAIL("frame " << frame.channel() << " is out of order");
  }
};

} // namespace

CAF_TEST(frames arrive once and in order although batches do not) {
  for (auto seed : test::seeds(20)) {
    CAF_MESSAGE("seed " << seed);
    std::mt19937 random{seed};
    std::array<stream_end, 2> ends;
    for (auto step = 0; step < 300; ++step) {
      auto side = random() % 2;
      auto& x = ends[side];
      proto::AttachFrame frame;
      frame.set_channel(x.sent++);
      frame.set_data(std::string(random() % 20 == 0 ? 65'536 : 1, 'x'));
      x.stream.send(frame);
      ends[1 - side].in_flight.push_back(random() % 3 ? x.stream.next_batch()
                                                      : x.stream.receipt());
      if (!x.in_flight.empty())
        x.receive(x.in_flight[random() % x.in_flight.size()]);
    }
    for (size_t i = 0; i < 40; ++i)
      ends[i % 2].receive(ends[1 - i % 2].stream.next_batch());
    for (size_t i = 0; i < 2; ++i)
      CAF_CHECK(ends[i].received == ends[1 - i].sent
                && !ends[i].stream.has_unconfirmed());
  }
}

CAF_TEST(a wild batch delivers nothing) {
  frame_stream x;
  proto::FrameBatch wild;
  wild.set_first(UINT64_MAX - 5);
  wild.set_received(UINT64_MAX);
  wild.add_frames();
  CAF_CHECK(x.receive(wild).empty());
  CAF_CHECK(x.receipt().first() == 0);
}
