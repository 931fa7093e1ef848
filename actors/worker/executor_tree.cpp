// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the EXECUTOR that shows its attempts in the supervision tree.

#include "actors/supervise/part_desk.hpp"
#include "actors/worker/executor.hpp"
#include "runtime/service/service_settings.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace coppice {

namespace {

constexpr size_t max_shown_attempts = 100;

const char* describe_phase(const worker_attempt& x) {
  if (x.abandoned)
    return "does not stop";
  switch (x.phase()) {
    case attempt_phase::queued:
      return "waiting for a slot";
    case attempt_phase::loading:
      return "loading its checkpoint";
    case attempt_phase::blocked:
      return "waiting for an earlier attempt";
    case attempt_phase::preparing:
      return "preparing";
    case attempt_phase::running:
      return "running";
    case attempt_phase::storing:
      return "storing its outputs";
    case attempt_phase::checkpointing:
    case attempt_phase::flushing:
      break;
  }
  return "saving its checkpoint";
}

known_part part_of_attempt(const worker_attempt& x, const worker_step& step) {
  auto age
    = std::chrono::ceil<std::chrono::milliseconds>(step.now - x.got_slot_at);
  auto out = running_part(to_string(x.key.task), {},
                          x.got_slot_at == worker_attempt::time_point{}
                            ? 0
                            : step.wall_ms - age.count());
  if (x.stop || x.dropped)
    out.row.set_state(proto::TreePart::STOPPING);
  out.row.set_work(fmt::format("{}, attempt {}, {}", x.spec->kind(),
                               x.key.attempt, describe_phase(x)));
  out.details = fmt::format("it books {}, and {} a restart of the node",
                            describe_size(x.booked.size),
                            x.adoptable ? "survives" : "does not survive");
  return out;
}

} // namespace

caf::result<proto::Reply>
executor_state::on_tree_request(const proto::Request& x) {
  begin_step();
  std::vector<attempt_key> keys;
  for (auto& [key, unused] : runner->attempts())
    keys.push_back(key);
  std::ranges::sort(keys);
  std::vector<known_part> parts;
  auto& path = x.part().path();
  for (auto& key : keys)
    if (parts.size() < max_shown_attempts
        || (!path.empty() && path[0] == to_string(key.task)))
      parts.push_back(part_of_attempt(runner->attempts().at(key), step));
  if (auto rest = keys.size() - parts.size(); rest > 0) {
    parts.push_back(running_part("...", {}, 0));
    parts.back().row.set_work(fmt::format("{} more attempts", rest));
  }
  return answer_for_parts(self, x, {}, std::move(parts));
}

} // namespace coppice
