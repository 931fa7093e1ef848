// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the EXECUTOR that passes commands from one incarnation to the
// next.

#include "actors/worker/executor.hpp"
#include "runtime/os/log.hpp"

#include <set>
#include <utility>

namespace coppice {

void executor_state::adopt_all() {
  // Such an end is in the last words and with the launcher; one is enough.
  std::set<attempt_key> reported;
  for (auto& x : inherited)
    reported.insert(to_attempt_key(x.id(), x.attempt()));
  for (auto& x : std::exchange(options.kept, {})) {
    if (!reported.contains(to_attempt_key(x.note.ref()))) {
      adopt(std::move(x));
      continue;
    }
    options.pool->give_back(x.booked());
    options.forget({x.launch_id});
  }
  if (!live.empty())
    log::info("{} adopts {} commands", label(), live.size());
}

void executor_state::adopt(kept_attempt what) {
  auto key = to_attempt_key(what.note.ref());
  table.admit(key);
  auto i = live.try_emplace(key, key).first;
  auto& x = i->second;
  x.enter(attempt_phase::running);
  x.spec = std::make_shared<proto::TaskSpec>(what.note.spec());
  x.booked = what.booked();
  x.adoptable = true;
  x.checkpoints.set_resumed_bytes(what.note.resumed_bytes());
  x.may_regenerate = what.note.may_regenerate();
  run_start start;
  start.stop = what.stop;
  if (what.stop != proto::REASON_UNSPECIFIED)
    x.stop = attempt_stop{what.stop};
  start.launch_id = what.launch_id;
  start.note = std::move(what.note);
  start.is_adopted = true;
  run(i, std::move(start));
}

proto::AttemptNote executor_state::note_of(const attempt_key& key,
                                           const worker_attempt& x) const {
  proto::AttemptNote out;
  out.set_cluster(options.cluster);
  out.set_shard(options.shard);
  assign_ref(*out.mutable_ref(), key);
  out.set_resumed_bytes(x.checkpoints.resumed_bytes());
  out.set_may_regenerate(x.may_regenerate);
  auto& spec = *out.mutable_spec();
  spec.set_kind(x.spec->kind());
  spec.set_weight(x.booked.size.slots);
  *spec.mutable_timeouts() = x.spec->timeouts();
  spec.mutable_exec()->set_folder(x.spec->exec().folder());
  if (auto& exec = x.spec->exec(); exec.has_limits())
    *spec.mutable_exec()->mutable_limits() = exec.limits();
  if (auto& exec = x.spec->exec(); exec.has_resources())
    *spec.mutable_exec()->mutable_resources() = exec.resources();
  for (auto& device : x.booked.devices)
    out.add_devices(device);
  return out;
}

bool executor_state::stays(const worker_attempt& x) const {
  return options.successor->has_begun && options.successor->is_possible
         && x.adoptable && x.phase() >= attempt_phase::running && !x.dropped
         && !x.stop;
}

void executor_state::release(const std::vector<attempt_key>& keys) {
  release_folders folders;
  std::vector<uint64_t> commands;
  for (auto& key : keys) {
    auto found = with_folder.extract(key);
    if (!found)
      continue;
    auto& x = found.mapped();
    (x.has_succeeded ? folders.succeeded : folders.others).push_back(key);
    if (x.launch_id != 0)
      commands.push_back(x.launch_id);
  }
  if (!commands.empty())
    options.forget(std::move(commands));
  if (!folders.succeeded.empty() || !folders.others.empty())
    self->send(files, std::move(folders));
}

} // namespace coppice
