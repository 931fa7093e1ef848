// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/upstream/process_visit.hpp"

namespace coppice::forward {

std::optional<process_visit> process_visit::begin(const local_services& all,
                                                  const service_instance& who,
                                                  uint64_t epoch) {
  auto what = all.find(who, epoch);
  // If its node was frozen, an exclusive instance may be elsewhere by now.
  if (!what || what->port == 0 || !what->may_serve())
    return std::nullopt;
  process_visit x{*what};
  // Check again after counting this request: stopping a process removes it
  // first, and then reads the count.
  if (!all.has({who, epoch}))
    return std::nullopt;
  return x;
}

process_visit::process_visit(const local_service& what)
  : state_{what.in_flight,
           what.answers,
           what.ends_streams,
           what.port,
           std::chrono::milliseconds{what.request_timeout_ms},
           clock::now()} {
  state_.answers->begin();
  state_.is_alone = ++*state_.in_flight == 1;
}

process_visit::~process_visit() {
  if (!state_.in_flight)
    return;
  // Count 90% of the timeout as a timeout, because the timer of a gateway on
  // another node started slightly earlier.
  if (!state_.is_answered && !state_.awaits_client
      && clock::now() - state_.since >= state_.timeout / 10 * 9)
    state_.answers->judge(false);
  --*state_.in_flight;
}

void process_visit::answered(unsigned status) {
  if (std::exchange(state_.is_answered, true))
    return;
  state_.answers->heard();
  state_.answers->judge(true);
  state_.answers->count_status(status);
  if (state_.is_alone && *state_.in_flight == 1)
    state_.answers->add(clock::now() - state_.since);
}

void process_visit::made_progress() {
  state_.answers->heard();
  state_.since = clock::now();
}

} // namespace coppice::forward
