// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/spec/task_files.hpp"
#include "runtime/worker/kept_attempt.hpp"
#include "runtime/worker/worker_step.hpp"
#include "tests/cluster/worker/world.hpp"

#include <csignal>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace coppice::test::worker_simulation {

/// Receives the events of processes, which are identified by launch id.
class process_observer {
public:
  virtual ~process_observer() = default;

  virtual void on_started(uint64_t id) = 0;

  /// Reports that command *id* has announced a checkpoint.
  virtual void on_named(uint64_t id, uint64_t checkpoint, bool is_replay) = 0;

  virtual void on_exit(uint64_t id, const proto::CommandExited& how) = 0;
};

/// A model of the launcher, with commands that exit, hang or save at random.
class launcher {
public:
  launcher(world& owner, uint32_t slots) : world_(owner), slots_(slots) {}

  // -- requests of the node ---------------------------------------------------

  void connect(process_observer& node) {
    node_ = &node;
  }

  void launch(const worker_actions::start_run& start) {
    check_overlap(start.key);
    world_.record("launch", start.key);
    auto id = start.launch_id;
    auto& x = processes_[id];
    x.key = start.key;
    x.note = start.note;
    x.resumes = resumes(start.spec->exec());
    x.saves_regularly = !x.resumes && world_.chance.permille(250);
    x.writes_regularly = x.resumes && world_.chance.permille(600);
    x.polls_request = !x.resumes && world_.chance.permille(600);
    node_->on_started(id);
    auto length = world_.fault(150) ? 90s : world_.duration(4s, 20s);
    world_.after(length, [this, id] { exit(id, world_.fault(150) ? 1 : 0); });
    iterate(id);
  }

  void adopt(uint64_t id) {
    auto& x = processes_.at(id);
    x.is_watched = true;
    world_.record("adopt", x.key);
    world_.history[x.key].has_old_checkpoint = x.named > 0;
    node_->on_started(id);
    if (x.named > 0)
      node_->on_named(id, x.named, true);
    if (x.exit)
      node_->on_exit(id, *x.exit);
  }

  void stop(uint64_t id, milliseconds grace, proto::Reason why) {
    auto* x = find_running(id);
    if (!x)
      return;
    world_.record(grace > 0ms ? "stop" : "kill", x->key);
    if (std::exchange(x->stop, why) == proto::REASON_UNSPECIFIED && grace > 0ms)
      terminate(id);
    world_.after(grace, [this, id] { kill(id); });
  }

  /// Kills a command whose record no node needs any more.
  void forget(uint64_t id) {
    auto i = processes_.find(id);
    if (i == processes_.end())
      return;
    i->second.note.reset();
    if (i->second.exit)
      processes_.erase(i);
    else
      kill(id);
  }

  /// Writes or removes the file `checkpoint-wanted`.
  void set_request(uint64_t id, bool is_wanted) {
    if (auto* x = find_running(id))
      x->is_checkpoint_wanted = is_wanted;
  }

  /// Returns whether the command has written its restart files since the last
  /// call.
  bool take_write(uint64_t id) {
    auto* x = find_running(id);
    return x && std::exchange(x->has_written, false);
  }

  bool has_request(uint64_t id) {
    auto* x = find_running(id);
    return x && x->is_checkpoint_wanted;
  }

  // -- the machine ------------------------------------------------------------

  /// Simulates the end of the node's process.
  /// @param keeps_commands False if the launcher ends, too.
  void lose_node(bool keeps_commands) {
    node_ = nullptr;
    for (auto id : ids()) {
      auto& x = processes_.at(id);
      x.is_watched = false;
      if (!keeps_commands || !x.note)
        forget(id);
    }
  }

  /// Sends SIGTERM to all commands, as the shutdown of a machine does.
  void terminate_all() {
    for (auto id : ids())
      terminate(id);
  }

  /// Returns the commands that the next incarnation can adopt.
  std::vector<kept_attempt> kept() const {
    std::vector<kept_attempt> out;
    for (auto& [id, x] : processes_)
      if (x.note) {
        out.push_back({id, *x.note, x.stop});
        assign_ref(*out.back().note.mutable_ref(),
                   world_.history.last_of(x.key));
      }
    return out;
  }

  bool empty() const {
    return processes_.empty();
  }

private:
  struct process {
    attempt_key key;
    /// Present while the record is kept for the next incarnation.
    std::optional<proto::AttemptNote> note;
    /// Whether the command has restart files.
    bool resumes = false;
    /// Whether the command saves checkpoints without being asked.
    bool saves_regularly = false;
    /// Whether the command writes its restart files without being asked.
    bool writes_regularly = false;
    bool has_written = false;
    /// Whether the command saves when the file `checkpoint-wanted` exists.
    bool polls_request = false;
    bool is_checkpoint_wanted = false;
    /// Whether a running node receives the events of this process.
    bool is_watched = true;
    bool is_killed = false;
    /// Why the command was told to stop, if it was.
    proto::Reason stop = proto::REASON_UNSPECIFIED;
    /// The newest checkpoint that the command has announced; 0 for none.
    uint64_t named = 0;
    std::optional<proto::CommandExited> exit;
  };

  std::vector<uint64_t> ids() const {
    std::vector<uint64_t> out;
    for (auto& [id, x] : processes_)
      out.push_back(id);
    return out;
  }

  process* find_running(uint64_t id) {
    auto i = processes_.find(id);
    return i == processes_.end() || i->second.exit ? nullptr : &i->second;
  }

  /// Checks that *key* may start: a slot is free, and its task is not running.
  void check_overlap(const attempt_key& key) {
    uint32_t running = 1;
    for (auto& [id, x] : processes_) {
      // An unwatched process was left by an earlier incarnation, and is being
      // killed.
      if (x.exit || !x.is_watched)
        continue;
      ++running;
      require(x.key.task != key.task || world_.history[x.key].is_abandoned, 2,
              "two attempts of a task overlap", key);
    }
    require(running <= slots_, 1, "more commands run than there are slots",
            key);
  }

  /// One round of the command's main loop.
  void iterate(uint64_t id) {
    world_.after(world_.chance.between(50ms, 1'500ms), [this, id] {
      auto* x = find_running(id);
      if (!x || x->is_killed)
        return;
      if (x->saves_regularly || (x->polls_request && x->is_checkpoint_wanted))
        save(id, *x);
      x->has_written |= x->writes_regularly && world_.chance.permille(300);
      iterate(id);
    });
  }

  void save(uint64_t id, process& x) {
    world_.record("save", x.key);
    auto checkpoint = world_.history[x.key].named = world_.next_checkpoint();
    if (x.resumes)
      return; // The node has to find its restart files.
    x.named = checkpoint;
    if (!x.is_watched)
      return;
    world_.history[x.key].has_old_checkpoint = false;
    node_->on_named(id, checkpoint, false);
  }

  void terminate(uint64_t id) {
    if (world_.fault(200))
      return; // The command ignores the signal.
    world_.after(world_.duration(200ms, 4s), [this, id] {
      auto* x = find_running(id);
      if (!x || x->is_killed)
        return;
      if (x->resumes || world_.chance.permille(400))
        save(id, *x);
      exit(id, world_.chance.permille(500) ? 0 : 128 + SIGTERM);
    });
  }

  void kill(uint64_t id) {
    auto* x = find_running(id);
    if (!x || std::exchange(x->is_killed, true))
      return;
    // A killed process may hang in the kernel for a while.
    world_.after(world_.duration(5ms, 4s),
                 [this, id] { exit(id, 128 + SIGKILL); });
  }

  void exit(uint64_t id, int code) {
    auto* x = find_running(id);
    if (!x)
      return;
    proto::CommandExited how;
    how.set_code(x->is_killed ? 128 + SIGKILL : code);
    how.set_was_killed(x->is_killed);
    how.set_is_unstopped(x->stop == proto::REASON_UNSPECIFIED);
    world_.record("exit " + std::to_string(how.code()), x->key);
    world_.history[x->key].has_succeeded
      = how.code() == 0 && how.is_unstopped();
    world_.history[x->key].has_failed = how.code() == 1 && how.is_unstopped();
    x->exit = how;
    if (x->is_watched)
      node_->on_exit(id, how);
    if (!x->note)
      processes_.erase(id);
  }

  world& world_;

  uint32_t slots_;

  /// Null while no node runs; then no process is watched.
  process_observer* node_ = nullptr;

  std::map<uint64_t, process> processes_;
};

} // namespace coppice::test::worker_simulation
