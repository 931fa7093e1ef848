// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/slurm/step_channel.hpp"

#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <array>
#include <random>

using namespace coppice;
using slurm::step_channel;

namespace {

proto::StepFrame data_frame(std::string bytes) {
  proto::StepFrame out;
  out.mutable_data()->set_bytes(std::move(bytes));
  return out;
}

/// Delivers up to *n* bytes.
void carry(step_channel& from, step_channel& to, size_t n = SIZE_MAX) {
  auto& bytes = from.output();
  CAF_REQUIRE(to.receive(bytes.substr(0, n)));
  bytes.erase(0, n);
}

} // namespace

CAF_TEST(messages arrive once and in order although connections break) {
  for (auto seed : test::slow_seeds(20)) {
    std::mt19937 rng{seed};
    std::array<step_channel, 2> ends;
    std::array<std::string, 2> sent;
    std::array<std::string, 2> received;
    for (size_t i = 0; i < 420; ++i) {
      auto is_calm = i >= 400;
      auto own = is_calm ? i % 2 : rng() % 2;
      if (!is_calm && rng() % 10 == 0)
        std::ranges::for_each(ends, &step_channel::reconnect);
      if (!is_calm && rng() % 2 == 0) {
        sent.at(own) += std::to_string(i) + ' ';
        ends.at(own).send(data_frame(std::to_string(i) + ' '));
      }
      auto& other = ends.at(1 - own);
      carry(ends.at(own), other, is_calm ? SIZE_MAX : rng() % 60);
      for (; other.next() && (is_calm || rng() % 3 > 0); other.pop())
        received.at(own) += other.next()->data().bytes();
    }
    CAF_CHECK(received == sent);
    CAF_CHECK(std::ranges::all_of(ends, &step_channel::is_all_acknowledged));
  }
}

CAF_TEST(unread input fills the window but a signal passes it) {
  step_channel srun;
  step_channel step;
  srun.send(data_frame(std::string(step_channel::window_bytes, 'x')));
  proto::StepFrame signal;
  signal.set_signal(15);
  srun.send(signal);
  carry(srun, step);
  carry(step, srun);
  CAF_CHECK(srun.is_full() && step.take_signals().at(0) == 15);
  step.pop();
  carry(step, srun);
  CAF_CHECK(!srun.is_full());
}

CAF_TEST(other bytes than frames are refused) {
  CAF_CHECK(!step_channel{}.receive("coppice: no such rank\n"));
}
