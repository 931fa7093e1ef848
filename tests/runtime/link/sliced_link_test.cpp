// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/link/sliced_link.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <array>
#include <map>

using namespace coppice::net;
using namespace std::chrono_literals;

namespace {

using micros = sliced_link::time;

/// The id of the actor that sends the pings.
constexpr uint64_t pinger = 999;

/// Simulates both ends of a link on a virtual clock. The network between them
/// has an unbounded queue.
struct network_path {
  /// One end of the simulated connection.
  struct end {
    sliced_link link;
    micros clock_ahead;
    std::vector<char> output{};
    std::string input{};
    micros busy_until{};
    /// The payload bytes that this end has received.
    size_t bytes = 0;
    std::map<uint64_t, uint64_t> last_of_actor{};
  };

  network_path(std::array<int64_t, 2> rates, micros one_way)
    : mbit(rates),
      delay(one_way) {
    send(0, {frame_kind::client_handshake, 9}, false);
    send(1, {frame_kind::server_handshake, 9}, false);
    run_for(200ms);
  }

  void send(size_t from, const frame_header& x, bool is_bulk) {
    auto& out = ends[from].output;
    for (auto c : x.bytes())
      out.push_back(c);
    out.resize(out.size() + x.length, static_cast<char>(x.value));
    ends[from].link.send(out, is_bulk ? std::optional<size_t>{0} : std::nullopt,
                         now + ends[from].clock_ahead);
    transmit(from);
  }

  /// Sends as much bulk data as the link can carry in *span*, mixed with small
  /// frames.
  void flood(size_t from, micros span, uint64_t actors = 1) {
    for (int64_t i = 0; i < span.count() * mbit[from] / 8 / 50'000; ++i)
      for (auto size : {50'000u, 10u})
        send(from,
             {frame_kind::direct_message,
              size,
              ++number,
              {static_cast<uint64_t>(i) % actors, 1}},
             true);
  }

  void transmit(size_t from) {
    auto& x = ends[from];
    for (size_t at = 0; at < x.output.size(); at += 4'000) {
      std::string packet{&x.output[at],
                         std::min<size_t>(4'000, x.output.size() - at)};
      x.busy_until = std::max(x.busy_until, now)
                     + micros{std::ssize(packet) * 8 / mbit[from]};
      packets.emplace(x.busy_until + delay,
                      std::pair{1 - from, std::move(packet)});
    }
    x.output.clear();
  }

  /// Checks and counts a frame that has arrived at *x*.
  void take(end& x, const std::string& frame) {
    auto head = frame.empty() ? frame_header{frame_kind::heartbeat}
                              : frame_header::read(frame);
    are_frames_intact = are_frames_intact && head.kind != frame_kind::invalid;
    if (head.kind != frame_kind::direct_message)
      return;
    x.bytes += head.length;
    are_frames_intact
      = are_frames_intact
        && std::exchange(x.last_of_actor[head.actors.first], head.value)
             <= head.value
        && frame.substr(frame_header::size)
             == std::string(head.length, static_cast<char>(head.value));
    if (head.actors.first == pinger)
      max_ping_delay
        = std::max(max_ping_delay, now - micros{head.value} - delay);
  }

  void run_for(micros span) {
    for (auto left = span; left > 0us; left -= 50ms) {
      auto until = now + 50ms;
      send(0,
           {frame_kind::direct_message,
            20,
            static_cast<uint64_t>(now.count()),
            {pinger, 1}},
           false);
      while (!packets.empty() && packets.begin()->first <= until) {
        auto next = packets.extract(packets.begin());
        now = next.key();
        auto& x = ends[next.mapped().first];
        x.input += next.mapped().second;
        for (auto n = x.link.wanted(); x.input.size() >= n;
             n = x.link.wanted()) {
          take(x, x.link.receive({x.input.data(), n}, x.output,
                                 now + x.clock_ahead));
          x.input.erase(0, n);
        }
        transmit(next.mapped().first);
      }
      now = until;
    }
  }

  /// Runs for *span*, and returns the fraction of the bandwidth from end 0 to
  /// end 1 that carried payload.
  double utilization_during(micros span) {
    ends[1].bytes = 0;
    run_for(span);
    return 8.0 * static_cast<double>(ends[1].bytes)
           / static_cast<double>(span.count() * mbit[0]);
  }

  std::array<int64_t, 2> mbit;
  micros delay;
  micros now = 1h;
  std::array<end, 2> ends{{{sliced_link{frame_guard::side::dialled}, 0h},
                           {sliced_link{frame_guard::side::accepted}, 700h}}};
  std::multimap<micros, std::pair<size_t, std::string>> packets;
  /// The sequence number of the last message sent.
  uint64_t number = 0;
  micros max_ping_delay{};
  bool are_frames_intact = true;
};

} // namespace

CAF_TEST(bulk fills a link and hardly delays the rest) {
  for (auto mbit : {1, 30})
    for (auto delay : {100us, 40'000us}) {
      network_path x{{mbit, mbit}, delay};
      x.flood(0, 5s);
      x.run_for(1s);
      CAF_CHECK_GREATER(x.utilization_during(4s), 0.85);
      CAF_CHECK_LESS(x.max_ping_delay.count(), 200'000);
      CAF_CHECK(x.are_frames_intact);
    }
}

CAF_TEST(a queue on the way back hardly slows the way out) {
  network_path x{{10, 1}, 40ms};
  x.flood(0, 5s);
  x.flood(1, 5s);
  x.run_for(2s);
  CAF_CHECK_GREATER(x.utilization_during(3s), 0.7); // Acks arrive in bursts.
}

CAF_TEST(a path that becomes longer is filled again) {
  network_path x{{5, 5}, 1ms};
  x.flood(0, 12s);
  x.run_for(1s);
  x.delay = 100ms;
  x.run_for(8s);
  CAF_CHECK_GREATER(x.utilization_during(3s), 0.85);
}

CAF_TEST(the frames of many actors arrive whole and in order) {
  network_path x{{20, 20}, 1ms};
  x.flood(0, 2s, 40);
  CAF_CHECK_GREATER(x.utilization_during(4s), 0.5);
  CAF_CHECK(x.are_frames_intact);
}

CAF_TEST(an older peer gets no slices and its bytes are signs of life) {
  sliced_link x{frame_guard::side::accepted};
  std::vector<char> out;
  auto begin = [&](const frame_header& head) {
    x.receive({head.bytes().data(), frame_header::size}, out, 0us);
    return frame_header::read(x.receive(std::string(x.wanted(), 'x'), out, 0us))
      .kind;
  };
  CAF_CHECK(begin({frame_kind::client_handshake, 9})
            == frame_kind::client_handshake);
  CAF_CHECK(begin({frame_kind::direct_message, 900'000})
            == frame_kind::heartbeat);
  out.resize(900'000);
  x.send(out, 0, 0us);
  CAF_CHECK_EQUAL(out.size(), 900'000u);
}
