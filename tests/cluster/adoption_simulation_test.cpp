// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// A node crashes at any step of an adoption, while leaders change and messages
// are lost, duplicated or delayed. The log, the state machine, the lease book
// and the reconciliation are the real code; the actors around them are
// simulated.

#include "runtime/lease/hello_order.hpp"
#include "runtime/lease/judgement.hpp"
#include "runtime/lease/lease_book.hpp"
#include "runtime/lease/reconcile.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "storage/query/task_query.hpp"
#include "tests/cluster/lots.hpp"
#include "tests/cluster/simulated_group.hpp"
#include "tests/storage/machine.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

using namespace coppice;
using namespace coppice::test;

namespace {

constexpr uint32_t simulated_commands = 6;

class adoption_world {
public:
  /// @param keeps_leases If true, leases never expire and the launcher never
  ///                     dies, so each command must start exactly once.
  adoption_world(uint32_t seed, bool keeps_leases)
    : random_(seed ^ 0xAD0B),
      keeps_leases_(keeps_leases),
      limits_{milliseconds{keeps_leases ? 600'000 : 700}, milliseconds{15}},
      book_(limits_),
      group_(1, seed, 3, options(), 0,
             {&ledger_, [this](letter x) { answers_.push_back(std::move(x)); },
              [this](uint64_t at, milliseconds pause) {
                group_.aut.crash(group_.at(at), pause);
              }}) {
    // nop
  }

  /// Runs the simulation, and returns how many leases were adopted.
  size_t run() {
    auto faults_end = now() + milliseconds{5'000};
    while (now() < faults_end + milliseconds{120'000}) {
      group_.aut.run_for(random_.between(milliseconds{1}, milliseconds{15}));
      if (std::exchange(has_faults_, now() < faults_end) && !has_faults_)
        group_.aut.heal();
      if (has_faults_)
        inject_fault();
      step_node();
      if (!follow_leader())
        continue;
      step_leader();
      if (!has_faults_ && launcher_.empty() && is_done())
        return moved_leases_;
    }
    throw violation{"a lease is left that nobody holds, or a task waits"};
  }

private:
  using step = std::function<void()>;

  static replica_options options() {
    replica_options x;
    x.election_timeout = milliseconds{200};
    x.heartbeat = milliseconds{20};
    return x;
  }

  time_point now() const {
    return group_.aut.now;
  }

  template <class F>
  auto read(F f) {
    return group_.state(leader_).read(f);
  }

  void inject_fault() {
    auto roll = random_.below(1'000);
    auto* leader = group_.aut.ready_leader();
    if (roll < 8)
      cut(group_.aut.network, draw_split(random_, 3));
    else if (roll < 40)
      group_.aut.network.heal();
    else if (roll < 48 && leader)
      group_.aut.crash(*leader,
                       random_.between(milliseconds{0}, milliseconds{500}));
    else if (roll < 54)
      cut_off_until_ = now() + milliseconds{random_.below(1'000)};
    else if (roll < (is_welcome_ ? 90 : 150))
      crash_node();
    else if (roll < 170)
      lose_connection();
  }

  /// Sends a message between the node and the leader.
  void send(step x) {
    if (now() < cut_off_until_ && has_faults_)
      return;
    for (auto copies = has_faults_ ? random_.below(3) : 1; copies > 0; --copies)
      in_transit_.emplace(
        now() + milliseconds{random_.below(random_.permille(50) ? 600 : 60)},
        x);
  }

  // -- the node ---------------------------------------------------------------

  /// Replies on the lost connection are ignored, as in the real EXECUTOR.
  void lose_connection() {
    is_welcome_ = false;
    ++connection_;
  }

  void crash_node() {
    ++node_.incarnation;
    is_welcome_ = false;
    next_send_ = now() + milliseconds{random_.below(100)};
    if (!keeps_leases_ && random_.permille(100))
      launcher_.clear();
  }

  void step_node() {
    for (auto& [key, has_ended] : launcher_)
      has_ended = has_ended || random_.permille(has_faults_ ? 4 : 100);
    if (now() < next_send_)
      return;
    next_send_ = now() + milliseconds{80};
    std::set<attempt_key> held;
    for (auto& [key, has_ended] : launcher_)
      if (has_ended || !is_welcome_)
        held.insert(key);
    if (is_welcome_)
      return send([this, who = node_, held] { on_report(who, held); });
    send(
      [this, who = node_, n = ++connection_, held] { on_hello(who, n, held); });
  }

  void on_welcome(const worker_key& who, uint64_t connection,
                  const reconciliation& x) {
    if (who != node_ || connection != connection_)
      return;
    is_welcome_ = true;
    for (auto& key : x.obsolete)
      launcher_.erase(key);
  }

  // -- the leader -------------------------------------------------------------

  /// Returns whether there is a leader. If it is a new one, discards the
  /// previous leader's in-memory state and rebuilds the lease book.
  bool follow_leader() {
    auto* leader = group_.aut.ready_leader();
    if (!leader)
      return false;
    leader_ = leader->id();
    if (std::exchange(term_, leader->aut->term()) == leader->aut->term())
      return true;
    waiting_.clear();
    in_transit_.clear();
    is_welcome_ = false;
    welcomed_node_ = {};
    hellos_ = {};
    book_ = lease_book{limits_};
    for (auto& x : read(get_leases))
      book_.adopt({x.task, x.attempt}, x.worker, {}, {}, now());
    return true;
  }

  /// Proposes *x* to the leader, which calls *f* with the outcome.
  void propose(proto::Command x, std::function<void(proto::Outcome&)> f = {}) {
    letter out;
    out.to = leader_;
    out.number = ++proposals_;
    out.question = std::move(x);
    if (f)
      waiting_[out.number] = std::move(f);
    group_.take(std::move(out));
  }

  void step_leader() {
    for (auto& x : std::exchange(answers_, {}))
      if (auto f = waiting_.extract(x.number); f && !x.answer.has_error())
        f.mapped()(x.answer);
    while (!in_transit_.empty() && in_transit_.begin()->first <= now())
      in_transit_.extract(in_transit_.begin()).mapped()();
    for (auto& x : book_.tick(now()))
      end(judgement(x.key, *book_.find(x.key), x.reason, {}));
    if (waiting_.empty())
      schedule();
  }

  /// Commits the end of an attempt, then calls *then*.
  void end(const proto::FinishCommand::Item& item, step then = {}) {
    proto::Command x;
    *x.mutable_finish()->add_items() = item;
    auto key = to_attempt_key(item.id(), item.attempt());
    propose(std::move(x), [this, key, then](proto::Outcome& reply) {
      if (!reply.finish().items(0).fenced())
        book_.erase(key);
      if (then)
        then();
    });
  }

  void on_hello(const worker_key& who, uint64_t connection,
                const std::set<attempt_key>& held) {
    if (!hellos_.admit(who, 1, connection))
      return;
    proto::Command x;
    auto& command = *x.mutable_register_();
    command.set_node(who.node);
    command.set_incarnation(who.incarnation);
    command.add_kinds()->set_name("noop");
    for (auto& key : held)
      if (book_.hand_over(key, who, now())) {
        auto& item = *command.add_adopted();
        assign_ref(*item.mutable_id(), key.task);
        item.set_attempt(key.attempt);
      }
    propose(x, [this, who, connection, held](proto::Outcome& reply) {
      if (!reply.register_().has_error())
        welcome(who, connection, held);
    });
  }

  /// Completes the registration of a worker that runs the attempts *held*.
  void welcome(const worker_key& who, uint64_t connection,
               const std::set<attempt_key>& held) {
    leased_attempts leased;
    for (auto& x : read(get_leases)) {
      leased[{x.task, x.attempt}] = false;
      if (x.worker < who)
        throw violation{"a lease stays with an incarnation that is gone"};
      if (x.worker != who)
        return; // A later incarnation has registered since.
    }
    if (who != welcomed_node_)
      moved_leases_ += leased.size();
    for (uint64_t i = 1; i < who.incarnation; ++i)
      book_.node_gone({who.node, i});
    welcomed_node_ = who;
    auto reply = reconcile(held, leased);
    for (auto& key : reply.missing)
      end(judge_missing(key, book_.find(key)));
    send(
      [this, who, connection, reply] { on_welcome(who, connection, reply); });
  }

  void on_report(const worker_key& who, const std::set<attempt_key>& ended) {
    if (who != welcomed_node_)
      return;
    book_.heard(who, now());
    for (auto& key : ended)
      end(
        machine::ending(machine::ref(key.task), key.attempt, proto::SUCCEEDED),
        [this, who, key] {
          send([this, who, key] {
            if (who == node_)
              launcher_.erase(key);
          });
        });
  }

  /// Submits, wakes or leases one task.
  void schedule() {
    proto::Command x;
    read([&](const table_view& view) {
      for (uint32_t i = 0; i < simulated_commands; ++i)
        if (!find_key(view, 1, std::to_string(i)) && !x.has_submit())
          *x.mutable_submit()->add_items() = retrying_task(std::to_string(i));
      for (auto& y : get_due(view, get_time(view).state_ms + 600'000, 1))
        *x.mutable_wake()->add_ids() = machine::ref(y.id);
      for (auto& queue : get_queues(view))
        for (auto& y : get_queued(view, queue, 1))
          if (is_welcome_ && welcomed_node_ == node_)
            add_lease(y, x);
      return 0;
    });
    if (x.kind_case() != proto::Command::KIND_NOT_SET)
      propose(x, [this, x](proto::Outcome& reply) { on_scheduled(x, reply); });
  }

  /// Returns a task to submit that may be retried.
  static proto::SubmitCommand::Item retrying_task(const std::string& key) {
    auto x = machine::item(key);
    proto::TaskSpec spec;
    spec.ParseFromString(x.spec());
    spec.mutable_retry()->set_attempts(1'000);
    x.set_spec(spec.SerializeAsString());
    return x;
  }

  void add_lease(const queued_task& x, proto::Command& to) const {
    auto& item = *to.mutable_lease()->add_items();
    *item.mutable_id() = machine::ref(x.id);
    item.set_attempt(x.attempt + 1);
    item.set_node(welcomed_node_.node);
    item.set_incarnation(welcomed_node_.incarnation);
  }

  void on_scheduled(const proto::Command& x, const proto::Outcome& reply) {
    if (!x.has_lease() || !reply.lease().items(0).granted())
      return;
    auto& item = x.lease().items(0);
    auto key = to_attempt_key(item.id(), item.attempt());
    worker_key who{item.node(), item.incarnation()};
    book_.grant(key, who, {}, {}, now());
    if (who != node_ || !is_welcome_)
      return;
    launcher_[key] = false;
    if (++starts_[key.task] > 1 && keeps_leases_)
      throw violation{"task " + to_string(key.task) + " has started again"};
  }

  bool is_done() {
    return read([](const table_view& view) {
      uint32_t done = 0;
      for_each_task(view, {}, 0, [&](const task_id& id, auto& row) {
        auto ends = std::ranges::count(get_attempts(view, id), proto::SUCCEEDED,
                                       &proto::Attempt::outcome);
        if (ends > 1)
          throw violation{"two ends of " + to_string(id) + " were accepted"};
        done += row.state() == proto::SUCCEEDED ? 1 : 0;
        return true;
      });
      return done == simulated_commands && get_all_live(view).empty();
    });
  }

  dice random_;
  /// Whether leases survive, so that no command may start twice.
  bool keeps_leases_;
  bool has_faults_ = false;
  std::multimap<time_point, step> in_transit_;
  /// Until this time, messages between the node and the leader are dropped.
  time_point cut_off_until_{};

  worker_key node_{"n1", 1};
  uint64_t connection_ = 0;
  /// Whether the leader has answered the node's hello on this connection.
  bool is_welcome_ = false;
  /// When the node sends its next hello or report.
  time_point next_send_{};
  /// The commands in the simulated launcher, and whether each has ended.
  std::map<attempt_key, bool> launcher_;
  /// How often each task has started.
  std::map<task_id, int> starts_;

  lease_limits limits_;
  lease_book book_;
  uint64_t leader_ = 0;
  uint64_t term_ = 0;
  /// The incarnation whose hello the current leader accepted last.
  worker_key welcomed_node_;
  hello_order hellos_;
  uint64_t proposals_ = 0;
  /// Callbacks of pending proposals, by proposal number.
  std::map<uint64_t, std::function<void(proto::Outcome&)>> waiting_;
  /// The replies of the group that have not been handled yet.
  std::vector<letter> answers_;
  /// How many leases have passed to a new incarnation of the node.
  size_t moved_leases_ = 0;

  task_ledger ledger_;
  simulated_group group_;
};

} // namespace

CAF_TEST(each command ends once and no lease is left whatever happens) {
  size_t moved = 0;
  for (auto seed : test::slow_seeds(400)) {
    try {
      moved += adoption_world{seed, seed % 2 == 0}.run();
    } catch (const violation& x) {
      CAF_ERROR("COPPICE_SEED=" << seed << ": " << x.what);
    }
  }
  CAF_MESSAGE(moved << " leases have moved");
  CAF_CHECK(moved > 0);
}
