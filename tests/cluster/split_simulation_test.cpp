// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/cluster/lots.hpp"
#include "tests/cluster/simulated_group.hpp"
#include "tests/storage/machine.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

using namespace coppice;
using namespace coppice::test;

namespace {

/// Outcomes of a job's tasks, however they came about: state and result, by
/// position after the job.
using fates = std::map<uint64_t, std::string>;

/// A distributed job in a shard of three managers. The leader gives its pieces
/// to a node and ends them, and users interfere.
class split_world {
public:
  /// @param has_faults Whether leaders and the network fail and users
  ///                   interfere.
  split_world(uint32_t seed, bool has_faults)
    : chance_(seed ^ 0x5EED),
      pieces_(1 + chance_.below(40)),
      has_faults_(has_faults),
      group_(1, seed, 3, options(), 0,
             {&ledger_, [](const letter&) {},
              [this](uint64_t machine, milliseconds pause) {
                group_.aut.crash(group_.at(machine), pause);
              }}) {
    // nop
  }

  fates run() {
    auto trouble_ends = group_.aut.now + milliseconds{has_faults_ ? 4'000 : 0};
    auto patience = trouble_ends + milliseconds{120'000};
    while (group_.aut.now < patience) {
      group_.aut.run_for(chance_.between(milliseconds{1}, milliseconds{15}));
      if (std::exchange(in_trouble_, group_.aut.now < trouble_ends)
          && !in_trouble_)
        group_.aut.heal();
      if (in_trouble_)
        go_wrong();
      if (auto* leader = group_.aut.ready_leader()) {
        lead(leader->id());
        if (!in_trouble_ && is_done(leader->id()))
          return read_fates(leader->id());
      }
    }
    throw violation{"the job does not end"};
  }

private:
  static replica_options options() {
    replica_options x;
    x.election_timeout = milliseconds{200};
    x.heartbeat = milliseconds{20};
    return x;
  }

  void go_wrong() {
    auto lot = chance_.below(1'000);
    auto& anybody = group_.aut.anybody();
    if (lot < 10) {
      group_.aut.network.set(draw_weather(chance_));
      group_.aut.trouble = draw_mishaps(chance_);
    } else if (lot < 30) {
      cut(group_.aut.network, draw_split(chance_, 3));
    } else if (lot < 80) {
      group_.aut.network.heal();
    } else if (lot < 140) {
      auto* leader = group_.aut.ready_leader();
      group_.aut.crash(leader ? *leader : anybody,
                       chance_.between(milliseconds{0}, milliseconds{800}));
    } else if (lot < 300 && anybody.alive()) {
      group_.aut.flush(anybody);
    }
  }

  void ask(uint64_t machine, proto::Command what) {
    letter x;
    x.to = machine;
    x.question = std::move(what);
    group_.take(std::move(x));
  }

  void lead(uint64_t machine) {
    auto found = group_.state(machine).read([](const table_view& view) {
      return std::pair{find_node(view, "n1").has_value(),
                       find_key(view, 1, "job")};
    });
    if (!found.first)
      return enrol(machine);
    if (!found.second)
      return submit(machine);
    job_ = *found.second;
    if (in_trouble_ && chance_.permille(60))
      interfere(machine);
    if (!in_trouble_)
      set_right(machine);
    work(machine);
  }

  void enrol(uint64_t machine) {
    proto::Command x;
    x.mutable_register_()->set_node("n1");
    x.mutable_register_()->set_incarnation(1);
    x.mutable_register_()->add_kinds()->set_name("noop");
    ask(machine, std::move(x));
  }

  void submit(uint64_t machine) {
    proto::Command x;
    auto& item = *x.mutable_submit()->add_items();
    item = machine::item("job");
    item.set_pieces(pieces_);
    auto& pool = *item.add_pools();
    pool.set_name("db");
    pool.set_places(5);
    ask(machine, std::move(x));
  }

  /// Cancels, pauses or retries tasks, or moves the product, as users do.
  void interfere(uint64_t machine) {
    auto id = job_;
    if (chance_.permille(600))
      id.sequence += 1 + chance_.below(pieces_);
    proto::Command x;
    switch (chance_.below(6)) {
      case 0:
        *x.mutable_cancel()->add_ids() = machine::ref(id);
        break;
      case 1:
        *x.mutable_retry()->add_ids() = machine::ref(id);
        break;
      case 2:
        *x.mutable_submit()->add_items() = machine::item("later");
        x.mutable_submit()->mutable_items(0)->set_newest_binding(2);
        break;
      default:
        x.mutable_hold()->set_resume(chance_.permille(700));
        *x.mutable_hold()->add_ids() = machine::ref(id);
    }
    ask(machine, std::move(x));
  }

  /// Resumes what was paused, and retries what did not succeed.
  void set_right(uint64_t machine) {
    proto::Command resume;
    proto::Command retry;
    resume.mutable_hold()->set_resume(true);
    retry.mutable_retry();
    group_.state(machine).read([&](const table_view& view) {
      for_each_task(view, {}, 0, [&](const task_id& id, auto& row) {
        if (row.paused() && resume.hold().ids_size() < 8)
          *resume.mutable_hold()->add_ids() = machine::ref(id);
        if (id == job_ && has_ended(row.state())
            && row.state() != proto::SUCCEEDED)
          *retry.mutable_retry()->add_ids() = machine::ref(id);
        return true;
      });
      return 0;
    });
    if (resume.hold().ids_size() > 0)
      ask(machine, std::move(resume));
    if (retry.retry().ids_size() > 0)
      ask(machine, std::move(retry));
  }

  /// Leases, ends and wakes some pieces.
  void work(uint64_t machine) {
    proto::Command lease;
    proto::Command finish;
    proto::Command wake;
    group_.state(machine).read([&](const table_view& view) {
      for (auto& queue : get_queues(view))
        for (auto& x : get_queued(view, queue, 1 + chance_.below(6)))
          add_lease(x, *lease.mutable_lease());
      for (auto& x : get_all_live(view))
        if (chance_.permille(300) && finish.finish().items_size() < 6)
          add_end(x, *finish.mutable_finish());
      for (auto& x : get_due(view, get_time(view).state_ms + 60'000, 8))
        *wake.mutable_wake()->add_ids() = machine::ref(x.id);
      return 0;
    });
    if (lease.lease().items_size() > 0)
      ask(machine, std::move(lease));
    if (finish.finish().items_size() > 0)
      ask(machine, std::move(finish));
    if (wake.wake().ids_size() > 0)
      ask(machine, std::move(wake));
  }

  static void add_lease(const queued_task& x, proto::LeaseCommand& to) {
    auto& item = *to.add_items();
    *item.mutable_id() = machine::ref(x.id);
    item.set_attempt(x.attempt + 1);
    item.set_node("n1");
    item.set_incarnation(1);
  }

  void add_end(const live_attempt& x, proto::FinishCommand& to) {
    auto fails = in_trouble_ && chance_.permille(200);
    auto& item = *to.add_items();
    item = machine::ending(machine::ref(x.id), x.attempt,
                           fails ? proto::FAILED : proto::SUCCEEDED);
    item.set_result(std::to_string(x.id.sequence - job_.sequence));
  }

  bool is_done(uint64_t machine) {
    return group_.state(machine).read([&](const table_view& view) {
      auto row = get_task(view, job_);
      return row && row->state() == proto::SUCCEEDED;
    });
  }

  fates read_fates(uint64_t machine) {
    return group_.state(machine).read([&](const table_view& view) {
      fates out;
      for_each_task(view, {}, 0, [&](const task_id& id, auto& row) {
        if (id != job_ && job_of(id, row) != job_)
          return true; // It belongs to a later submit.
        auto attempts = get_attempts(view, id);
        auto successes
          = std::count_if(attempts.begin(), attempts.end(), [](auto& x) {
              return x.outcome() == proto::SUCCEEDED;
            });
        out[id.sequence - job_.sequence]
          = proto::TaskState_Name(row.state()) + ", "
            + std::to_string(successes) + " successes: "
            + (attempts.empty() ? "" : attempts.back().result());
        return true;
      });
      return out;
    });
  }

  dice chance_;
  uint32_t pieces_;
  bool has_faults_;
  bool in_trouble_ = false;
  task_ledger ledger_;
  simulated_group group_;
  task_id job_;
};

} // namespace

CAF_TEST(a job ends as if nothing had happened whatever happens) {
  for (auto seed : test::slow_seeds(400)) {
    try {
      auto quiet = split_world{seed, false}.run();
      auto wild = split_world{seed, true}.run();
      CAF_REQUIRE(!quiet.empty());
      if (quiet != wild)
        CAF_ERROR("COPPICE_SEED=" << seed
                                  << ": other rows than without faults");
    } catch (const violation& x) {
      CAF_ERROR("COPPICE_SEED=" << seed << ": " << x.what);
    }
  }
}
