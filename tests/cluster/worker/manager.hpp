// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/lease/reconcile.hpp"
#include "runtime/task/retry_policy.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/worker/checkpoint_transfer.hpp"
#include "tests/cluster/worker/world.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace coppice::test::worker_simulation {

/// A model of the leader of a shard with one worker. It retries each task until
/// the task succeeds or is cancelled.
class manager {
public:
  explicit manager(world& owner) : world_(owner) {}

  // -- users ------------------------------------------------------------------

  void submit() {
    auto& chance = world_.chance;
    auto& spec = tasks_[{1, 1, tasks_.size() + 1}].spec;
    spec.set_kind(chance.permille(50) ? "noop" : "exec");
    auto& exec = *spec.mutable_exec();
    exec.set_ends_with_node(chance.permille(150));
    if (chance.permille(400))
      exec.mutable_files()->add_inputs();
    if (chance.permille(500))
      exec.mutable_files()->add_outputs("out");
    if (chance.permille(300)) {
      exec.mutable_files()->add_resume("state");
      *exec.mutable_files()->mutable_resume_every()
        = to_proto(chance.below(3) * 2s);
    }
    if (chance.permille(300))
      *spec.mutable_timeouts()->mutable_stop()
        = to_proto(chance.between(100ms, 12s));
  }

  /// Returns a stop order for a random leased attempt; empty if there is none.
  proto::StopAttempts order(proto::Reason why) {
    proto::StopAttempts out;
    out.set_reason(why);
    auto all = leases();
    if (all.empty())
      return out;
    auto key = std::next(all.begin(),
                         world_.chance.below(static_cast<uint32_t>(all.size())))
                 ->first;
    world_.record("order " + proto::Reason_Name(why), key);
    assign_ref(*out.add_refs(), key);
    auto& x = tasks_.at(key.task);
    x.is_cancelled = x.is_cancelled || why == proto::CANCEL_REQUESTED;
    if (why == proto::STALLED)
      world_.history[key].has_missed_deadline = true;
    if (why == proto::LEASE_EXPIRED)
      x.lose_lease();
    return out;
  }

  /// Expires all leases, as a manager does when a node stays silent.
  void lose_patience() {
    for (auto& [key, is_cancelled] : leases())
      tasks_.at(key.task).lose_lease();
  }

  bool is_done() const {
    return std::ranges::none_of(tasks_, [](auto& x) {
      return x.second.is_leased || x.second.is_waiting();
    });
  }

  // -- the worker -------------------------------------------------------------

  proto::Welcome on_hello(const proto::Hello& hello) {
    proto::Welcome out;
    out.set_lease_ms(10'000);
    assignments_ = 0;
    for (auto& end : hello.finishes())
      finish(end);
    std::set<attempt_key> held;
    for (auto& ref : hello.holds())
      held.insert(to_attempt_key(ref));
    auto differences = reconcile(held, leases());
    for (auto& key : differences.missing) {
      tasks_.at(key.task).lose_lease();
      assign_ref(*out.add_missing(), key);
    }
    for (auto& offer : hello.offers()) {
      auto id = to_attempt_key(offer.id(), offer.attempt()).task;
      if (!tasks_.at(id).can_use(offer.attempt()) || world_.fault(100))
        continue;
      std::erase(differences.obsolete, attempt_key{id, offer.attempt()});
      assign(id, *out.add_accepted());
    }
    for (auto& key : differences.obsolete)
      assign_ref(*out.add_obsolete(), key);
    for (auto& key : differences.cancelled)
      assign_ref(*out.add_cancelled(), key);
    for (auto& [key, is_cancelled] : leases()) {
      auto& saved = *out.add_saved();
      assign_ref(*saved.mutable_ref(), key);
      saved.set_version(tasks_.at(key.task).staged_version);
    }
    return out;
  }

  std::optional<proto::Assignments> on_pull(const proto::Pull& pull) {
    if (pull.seen() != assignments_)
      return std::nullopt;
    // A fault assigns one task too many, as can happen with another shard's
    // leader or with a leader that has not seen the last pull.
    auto free = static_cast<int>(pull.free()) + (world_.fault(100) ? 1 : 0);
    proto::Assignments out;
    for (auto& [id, x] : tasks_) {
      if (x.is_waiting() && out.items_size() < free)
        assign(id, *out.add_items());
    }
    if (out.items().empty())
      return std::nullopt;
    out.set_number(++assignments_);
    return out;
  }

  proto::ReportAck on_report(const proto::Report& report) {
    for (auto& end : report.finishes())
      finish(end);
    proto::ReportAck out;
    out.set_drain(drain);
    out.set_drain_commands(drain_commands);
    if (drain_commands != proto::NO_DRAIN)
      out.set_drain_left_ms(max_stated_duration.count());
    return out;
  }

  proto::CheckpointOutcome on_save(const proto::CheckpointCommand& chunk) {
    auto key = to_attempt_key(chunk.id(), chunk.attempt());
    auto* x = find_leased(key);
    if (!x)
      return refusal<proto::CheckpointOutcome>(ec::fenced);
    for (auto code : {ec::overloaded, ec::not_leader, ec::storage_failure})
      if (world_.fault(40))
        return refusal<proto::CheckpointOutcome>(code);
    if (chunk.chunk() == 0) {
      require(chunk.version() > x->staged_version, 5,
              "a version of a checkpoint is used again", key);
      x->staged_version = chunk.version();
      x->staged.clear();
    }
    x->staged += chunk.data();
    if (!chunk.last())
      return {};
    require(!chunk.tree().empty() || x->staged.size() == chunk.size(), 5,
            "a checkpoint is incomplete", key);
    x->checkpoint = x->staged;
    x->head.set_attempt(key.attempt);
    x->head.set_tree(chunk.tree());
    x->head.set_size(chunk.size());
    x->head.set_chunks(chunk.chunk() + 1);
    world_.record("durable", key);
    world_.history[key].durable = std::stoull(chunk.tree() + x->staged);
    return {};
  }

  proto::CheckpointChunk on_load(const proto::LoadCheckpoint& request) {
    auto* x = find_leased(to_attempt_key(request.ref()));
    if (!x || world_.fault(30))
      return refusal<proto::CheckpointChunk>(x ? ec::not_found : ec::fenced);
    proto::CheckpointChunk out;
    out.set_data(x->checkpoint.substr(request.chunk() * checkpoint_chunk_bytes,
                                      checkpoint_chunk_bytes));
    return out;
  }

  proto::DrainOrder drain = proto::NO_DRAIN;

  proto::DrainOrder drain_commands = proto::NO_DRAIN;

private:
  struct task {
    bool is_waiting() const {
      return !is_leased && !is_cancelled && !has_succeeded;
    }

    /// Returns whether the work of the earlier attempt *offered* may be reused.
    bool can_use(uint32_t offered) const {
      return is_waiting() && offered >= head.attempt()
             && interrupted.contains(offered);
    }

    /// Ends the lease, and records the attempt as interrupted.
    void lose_lease() {
      is_leased = false;
      interrupted.insert(attempt);
    }

    proto::TaskSpec spec;
    /// The attempts that were lost, or stopped with their node.
    std::set<uint32_t> interrupted;
    uint32_t attempt = 0;
    bool is_leased = false;
    bool is_cancelled = false;
    bool has_succeeded = false;
    proto::CheckpointHead head;
    std::string checkpoint;
    /// The version and the data of the checkpoint that is being uploaded.
    uint32_t staged_version = 0;
    /// The chunks received so far of the checkpoint that is being saved.
    std::string staged;
  };

  template <class Answer>
  Answer refusal(ec code) {
    world_.record(std::string{"refuse chunk: "} + to_string(code));
    Answer out;
    out.mutable_error()->set_code(static_cast<uint32_t>(code));
    out.mutable_error()->set_message(to_string(code));
    return out;
  }

  void assign(const task_id& id, proto::Assignment& out) {
    auto& x = tasks_.at(id);
    x.is_leased = true;
    x.staged_version = 0;
    assign_ref(*out.mutable_ref(), {id, ++x.attempt});
    out.set_spec(x.spec.SerializeAsString());
    *out.mutable_checkpoint() = x.head;
    out.set_reusable_from(std::max(x.head.attempt(), 1u));
    world_.record("assign", {id, x.attempt});
  }

  leased_attempts leases() const {
    leased_attempts out;
    for (auto& [id, x] : tasks_)
      if (x.is_leased)
        out[{id, x.attempt}] = x.is_cancelled;
    return out;
  }

  task* find_leased(const attempt_key& key) {
    auto& x = tasks_.at(key.task);
    return x.is_leased && x.attempt == key.attempt ? &x : nullptr;
  }

  void finish(const attempt_end& end) {
    auto key = to_attempt_key(end.id(), end.attempt());
    auto* x = find_leased(key);
    if (!x && end.may_be_late() && tasks_.at(key.task).can_use(key.attempt)) {
      world_.record("late success", key);
      x = &tasks_.at(key.task);
    }
    if (!x)
      return;
    if (end.reason() == proto::NODE_STOPPED)
      x->interrupted.insert(key.attempt);
    world_.record("end " + proto::Reason_Name(end.reason()), key);
    x->is_leased = false;
    x->has_succeeded = end.outcome() == proto::SUCCEEDED;
    auto& real = world_.history[key];
    require(!x->has_succeeded || real.has_succeeded || x->spec.kind() == "noop",
            1, "a success is reported that did not happen", key);
    if (!is_move(end.reason()))
      return;
    require(!real.has_succeeded || real.has_missed_deadline
              || real.was_exit_held,
            4, "an eviction has discarded a success", key);
    require(real.durable >= real.named || !end.checkpoint_refused().empty(), 5,
            "a checkpoint is lost, and the end does not say why", key);
  }

  world& world_;

  std::map<task_id, task> tasks_;

  /// Sequence number of the last `Assignments` message on this connection.
  uint64_t assignments_ = 0;
};

} // namespace coppice::test::worker_simulation
