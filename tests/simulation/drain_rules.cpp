// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/simulation/drain_rules.hpp"

#include "tests/simulation/program.hpp"
#include "tests/simulation/trace.hpp"

namespace coppice::sim {

namespace {

/// Submits a command that runs on *worker* until it is cancelled.
std::string submit_endless(cluster& target, const user_record& user,
                           const machine& worker) {
  proto::TaskSpec spec;
  spec.set_kind("exec");
  spec.set_product("drained");
  spec.set_idempotency_key(std::to_string(user.executions.size()));
  spec.set_node(worker.name());
  // Private values are synced, so a stalled disk delays the launch.
  (*spec.mutable_exec()->mutable_private_env())["KEY"] = "private";
  program_plan{user.number, 0,
               program_plan::is_endless | program_plan::saves_once}
    .write_to(*spec.mutable_exec());
  proto::Request request;
  request.mutable_submit()->add_specs(spec.SerializeAsString());
  auto reply = target.insist(request);
  require(!reply.has_error() && !reply.submit().items(0).has_error(), 1,
          user.number, reply.ShortDebugString());
  return reply.submit().items(0).id();
}

} // namespace

void check_waiting_drain(cluster& target, user_record& user) {
  auto await = [&](auto is_done, const char* why) {
    for (auto end = now() + 10s; !is_done(); sleep_for(100ms))
      require(now() < end, 32, user.number, why);
  };
  auto task = [&](const std::string& id) {
    return target.tasks_of({user.number, id}).front();
  };
  auto cancel = [&](const std::string& id) {
    proto::Request request;
    request.mutable_cancel()->add_ids(id);
    target.insist(request);
  };
  user.limits.add(never);
  auto& worker = target.any_worker();
  auto running = submit_endless(target, user, worker);
  await([&] { return task(running).has_checkpoint(); }, "nothing is saved");
  auto& process = user.executions.front();
  auto is_asked = [&] { return exists(process.request_file); };

  worker.node().disk_stalled_until = now() + 2s;
  auto prepared = submit_endless(target, user, worker);
  await([&] { return task(prepared).attempt() > 0; }, "nothing is leased");
  proto::Request request;
  request.mutable_drain()->set_node(worker.name());
  target.insist(request);
  await(is_asked, "the drain does not ask for a checkpoint");
  auto launches = user.executions.size();
  sleep_for(worker.node().disk_stalled_until + 1s - now());
  require(user.executions.size() == launches, 32, user.number,
          "a command is launched on a drained node");
  if (launches == 1
      && task(prepared).attempts(0).reason() == proto::NODE_DRAINED)
    cover("case: launch prevented by a drain");

  worker.kill();
  worker.start();
  await([&] { return process.was_adopted; }, "the command is not adopted");
  await(is_asked, "the restart has ended the drain");
  auto saved_ms = task(running).checkpoint().saved_ms();
  sleep_for(2s);
  require(process.ended_at == never, 32, user.number,
          "the drain has stopped a command without a new checkpoint");
  if (task(running).checkpoint().saved_ms() != saved_ms)
    cover("case: old checkpoint saved during a drain");

  target.release(worker);
  await([&] { return !is_asked(); }, "the request outlives the drain");
  // The released worker gets this task just now, so the cancel races its lease.
  cancel(prepared);
  cancel(running);
}

} // namespace coppice::sim
