// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// A node crashes at any step of an adoption, while leaders change and messages
// are lost, repeated or late. The log, the state machine, the lease book and
// the reconciliation are the product's; the actors around them are imitated.

#include "runtime/lease/hello_order.hpp"
#include "runtime/lease/judgement.hpp"
#include "runtime/lease/lease_book.hpp"
#include "runtime/lease/reconcile.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "storage/query/task_query.hpp"
#include "tests/cluster/lots.hpp"
#include "tests/cluster/seed_count.hpp"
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
  /// @param keeps_leases Whether leases are too long to end by silence, and the
  ///                     launcher lives. Then each command must start once.
  adoption_world(uint32_t seed, bool keeps_leases)
    : chance_(seed ^ 0xAD0B),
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

  /// Returns the number of leases that moved.
  size_t run() {
    auto trouble_ends = now() + milliseconds{5'000};
    while (now() < trouble_ends + milliseconds{120'000}) {
      group_.aut.run_for(chance_.between(milliseconds{1}, milliseconds{15}));
      if (std::exchange(in_trouble_, now() < trouble_ends) && !in_trouble_)
        group_.aut.heal();
      if (in_trouble_)
        go_wrong();
      work();
      if (!follow_leader())
        continue;
      lead();
      if (!in_trouble_ && launcher_.empty() && is_done())
        return moved_;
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

  void go_wrong() {
    auto lot = chance_.below(1'000);
    auto* leader = group_.aut.ready_leader();
    if (lot < 8)
      cut(group_.aut.network, draw_split(chance_, 3));
    else if (lot < 40)
      group_.aut.network.heal();
    else if (lot < 48 && leader)
      group_.aut.crash(*leader,
                       chance_.between(milliseconds{0}, milliseconds{500}));
    else if (lot < 54)
      cut_off_until_ = now() + milliseconds{chance_.below(1'000)};
    else if (lot < (is_welcome_ ? 90 : 150))
      crash_node();
    else if (lot < 170)
      lose_connection();
  }

  /// Sends a message between the node and the leader.
  void send(step x) {
    if (now() < cut_off_until_ && in_trouble_)
      return;
    for (auto copies = in_trouble_ ? chance_.below(3) : 1; copies > 0; --copies)
      in_transit_.emplace(
        now() + milliseconds{chance_.below(chance_.permille(50) ? 600 : 60)},
        x);
  }

  // -- the node ---------------------------------------------------------------

  /// Answers on the lost connection are ignored, as an EXECUTOR does.
  void lose_connection() {
    is_welcome_ = false;
    ++connection_;
  }

  void crash_node() {
    ++node_.incarnation;
    is_welcome_ = false;
    next_word_ = now() + milliseconds{chance_.below(100)};
    if (!keeps_leases_ && chance_.permille(100))
      launcher_.clear();
  }

  void work() {
    for (auto& [key, has_ended] : launcher_)
      has_ended = has_ended || chance_.permille(in_trouble_ ? 4 : 100);
    if (now() < next_word_)
      return;
    next_word_ = now() + milliseconds{80};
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

  /// Starts a new lease book for a new leader; returns whether there is one.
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
    known_ = {};
    hellos_ = {};
    book_ = lease_book{limits_};
    for (auto& x : read(get_leases))
      book_.adopt({x.task, x.attempt}, x.worker, {}, {}, now());
    return true;
  }

  void propose(proto::Command x, std::function<void(proto::Outcome&)> f = {}) {
    letter out;
    out.to = leader_;
    out.number = ++proposals_;
    out.question = std::move(x);
    if (f)
      waiting_[out.number] = std::move(f);
    group_.take(std::move(out));
  }

  void lead() {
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

  void end(const proto::FinishCommand::Item& item, step then = {}) {
    proto::Command x;
    *x.mutable_finish()->add_items() = item;
    auto key = to_attempt_key(item.id(), item.attempt());
    propose(std::move(x), [this, key, then](proto::Outcome& said) {
      if (!said.finish().items(0).fenced())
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
    propose(x, [this, who, connection, held](proto::Outcome& said) {
      if (!said.register_().has_error())
        welcome(who, connection, held);
    });
  }

  void welcome(const worker_key& who, uint64_t connection,
               const std::set<attempt_key>& held) {
    leased_attempts leased;
    for (auto& x : read(get_leases)) {
      leased[{x.task, x.attempt}] = false;
      if (x.worker < who)
        throw violation{"a lease stays with an incarnation that is gone"};
      if (x.worker != who)
        return; // A later one has registered since.
    }
    if (who != known_)
      moved_ += leased.size();
    for (uint64_t i = 1; i < who.incarnation; ++i)
      book_.node_gone({who.node, i});
    known_ = who;
    auto said = reconcile(held, leased);
    for (auto& key : said.missing)
      end(judge_missing(key, book_.find(key)));
    send([this, who, connection, said] { on_welcome(who, connection, said); });
  }

  void on_report(const worker_key& who, const std::set<attempt_key>& ended) {
    if (who != known_)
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
          *x.mutable_submit()->add_items() = endless(std::to_string(i));
      for (auto& y : get_due(view, get_time(view).state_ms + 600'000, 1))
        *x.mutable_wake()->add_ids() = machine::ref(y.id);
      for (auto& queue : get_queues(view))
        for (auto& y : get_queued(view, queue, 1))
          if (is_welcome_ && known_ == node_)
            add_lease(y, x);
      return 0;
    });
    if (x.kind_case() != proto::Command::KIND_NOT_SET)
      propose(x, [this, x](proto::Outcome& said) { on_scheduled(x, said); });
  }

  static proto::SubmitCommand::Item endless(const std::string& key) {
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
    item.set_node(known_.node);
    item.set_incarnation(known_.incarnation);
  }

  void on_scheduled(const proto::Command& x, const proto::Outcome& said) {
    if (!x.has_lease() || !said.lease().items(0).granted())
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

  dice chance_;
  bool keeps_leases_;
  bool in_trouble_ = false;
  std::multimap<time_point, step> in_transit_;
  time_point cut_off_until_{};

  worker_key node_{"n1", 1};
  uint64_t connection_ = 0;
  bool is_welcome_ = false;
  time_point next_word_{};
  /// Commands, and whether they have ended.
  std::map<attempt_key, bool> launcher_;
  std::map<task_id, int> starts_;

  lease_limits limits_;
  lease_book book_;
  uint64_t leader_ = 0;
  uint64_t term_ = 0;
  /// The incarnation that this leader has welcomed last.
  worker_key known_;
  hello_order hellos_;
  uint64_t proposals_ = 0;
  std::map<uint64_t, std::function<void(proto::Outcome&)>> waiting_;
  std::vector<letter> answers_;
  size_t moved_ = 0;

  task_ledger ledger_;
  simulated_group group_;
};

} // namespace

CAF_TEST(each command ends once and no lease is left whatever happens) {
  size_t moved = 0;
  for (auto seed : test::seeds(test::seed_count(400))) {
    try {
      moved += adoption_world{seed, seed % 2 == 0}.run();
    } catch (const violation& x) {
      CAF_ERROR("COPPICE_SEED=" << seed << ": " << x.what);
    }
  }
  CAF_MESSAGE(moved << " leases have moved");
  CAF_CHECK(moved > 0);
}
