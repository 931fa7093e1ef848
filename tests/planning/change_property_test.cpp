// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests changes of task options that race with leases, attempt results, retries
// and leader changes.

#include "tests/planning/change_fixture.hpp"
#include "tests/storage/table_laws.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <deque>
#include <map>
#include <random>
#include <string>
#include <vector>

using namespace coppice;
using test::demand;
using test::machine;

namespace {

class world : public test::change_fixture {
public:
  explicit world(uint32_t seed) : rng_(seed), has_run_(seed % 2 == 0) {
    for (auto* json : {"{}", R"({"split": {"count": 4, "maxFailed": "1"}})"})
      for (auto n = 1 + below(2); n > 0; --n)
        submit_task(json);
    if (has_run_)
      start_run();
  }

  /// Runs random steps, then checks that every task ends.
  void play() {
    for (auto i = 0; i < 150; ++i)
      step();
    pending_.clear();
    change_leader();
    for (auto i = 0; i < 100 && advance(); ++i)
      ;
    for (auto& [id, row] : rows())
      demand(has_ended(row.state()), "each task ends");
  }

  /// Number of changes that were applied.
  size_t accepted = 0;

private:
  using task_rows = std::vector<std::pair<task_id, proto::TaskRow>>;

  /// A command that the leader has proposed and that may not have been applied
  /// yet.
  struct proposal {
    proto::Command command;
    /// For a change command: the value that it sets for the environment
    /// variable V.
    std::string value{};
  };

  /// Returns a random number below *n*.
  uint32_t below(size_t n) {
    return static_cast<uint32_t>(rng_() % n);
  }

  static proto::TaskSpec task_spec(const std::string& json) {
    auto out = command(json);
    out.mutable_retry()->set_attempts(3);
    return out;
  }

  void submit_task(const std::string& json) {
    proto::Command x;
    *x.mutable_submit()->add_items() = item_of(task_spec(json));
    apply({x});
  }

  void start_run() {
    auto x = flow();
    *add(x, "a").mutable_task() = task_spec("{}");
    auto& sweep = add(x, "b", {"a"});
    *sweep.mutable_task() = task_spec("{}");
    sweep.set_split("3");
    *add(x, "c", {"b"}).mutable_task() = task_spec("{}");
    run_ = start(x);
  }

  task_rows rows() const {
    return aut.read([](const table_view& view) {
      task_rows out;
      for_each_task(view, {}, 0, [&](const task_id& id, auto& row) {
        if (row.parent() == 0 || get_parent(view, id, row))
          out.emplace_back(id, row);
        return true;
      });
      return out;
    });
  }

  std::string random_options(const std::string& value) {
    auto number = [&](uint32_t n) { return std::to_string(below(n)); };
    const std::string options[]
      = {R"("priority": )" + number(3),
         R"("labels": ["a=)" + number(2) + R"("])",
         R"("weight": )" + number(3),
         R"("pools": ["db:)" + std::to_string(1 + below(2)) + R"("])",
         R"("pools": [])",
         R"("retry": {"attempts": )" + number(4) + "}",
         R"("delay": "5s")"};
    const std::string ram[]
      = {"", "", R"(, "resources": {"ramBytes": 33554432})",
         R"(, "resources": {"ramBytes": 16777216, "ramMaxBytes": 67108864})"};
    return "{" + options[below(std::size(options))]
           + R"(, "exec": {"env": {"V": ")" + value + "\"}"
           + ram[below(std::size(ram))] + "}}";
  }

  void plan_random_change(const proto::TaskRef& id, bool is_run) {
    auto value = is_run ? "" : std::to_string(++last_value_);
    auto made
      = plan(id,
             is_run ? R"({"priority": )" + std::to_string(below(3)) + "}"
                    : random_options(value),
             static_cast<change_mode>(below(3)));
    if (made && made.value().command.has_change())
      pending_.push_back({made.value().command, value});
  }

  proto::Command random_end(const task_id& id, const proto::TaskRow& row) {
    proto::Command out;
    auto& x = *out.mutable_finish()->add_items();
    x = machine::ending(machine::ref(id), row.attempt(),
                        below(5) == 0 ? proto::SUCCEEDED : proto::FAILED,
                        row.node() == 1 ? "n1" : "n2");
    if (x.outcome() == proto::SUCCEEDED)
      return out;
    x.set_avoid_ms(60'000);
    x.set_has_crashed_node(below(4) == 0);
    x.set_out_of_memory(below(4) == 0);
    x.set_is_disk_full(below(8) == 0);
    if (x.out_of_memory())
      x.mutable_error()->set_code("out_of_memory");
    if (below(4) == 0) {
      x.set_reason(proto::PREEMPTED);
      x.set_started(below(2) == 0);
    }
    return out;
  }

  /// Proposes a random command that fits the current state of a random task.
  void decide_something() {
    auto all = rows();
    auto& [id, row] = all[below(all.size())];
    auto ref = machine::ref(id);
    proto::Command x;
    auto dice = below(16);
    if (dice < 4)
      return plan_random_change(ref, row.job().flow());
    if (dice == 4 && has_run_)
      return plan_random_change(job(run_, below(3)), false);
    if (dice == 5 && below(4) == 0) {
      *x.mutable_cancel()->add_ids() = ref;
    } else if (dice == 6) {
      auto& item = *x.mutable_lift_rules()->add_items();
      *item.mutable_id() = ref;
      item.set_attempt(row.attempt());
    } else if (has_ended(row.state())) {
      *x.mutable_retry()->add_ids() = ref;
    } else if (row.due_ms() != 0) {
      *x.mutable_wake()->add_ids() = ref;
    } else if (row.state() == proto::WAITING) {
      x = pick(ref, below(3) == 0 ? "n2" : "n1");
    } else {
      x = random_end(id, row);
    }
    if (!x.has_finish() || !row.has_job())
      pending_.push_back({x});
  }

  void step() {
    aut.now_ms += below(3'000);
    decide_something();
    if (below(3) == 0)
      run_plans_.push_back(next_plan());
    if (!run_plans_.empty() && below(2) == 0) {
      carry_out(run_plans_.front());
      run_plans_.pop_front();
    }
    // A proposed command may be applied late, twice, or never.
    while (!pending_.empty() && below(4) > 0) {
      auto at = pending_.begin() + below(pending_.size());
      apply(*at);
      if (below(10) > 0)
        pending_.erase(at);
    }
    if (below(40) == 0) {
      pending_.resize(std::min<size_t>(pending_.size(), 1));
      run_plans_.clear();
      change_leader();
    }
  }

  /// Moves each task one step towards success.
  /// @returns Whether any task had not ended.
  bool advance() {
    aut.now_ms += 600'000;
    settle();
    auto is_open = false;
    for (auto& [id, row] : rows()) {
      is_open |= !has_ended(row.state());
      proto::Command x;
      if (row.due_ms() != 0)
        *x.mutable_wake()->add_ids() = machine::ref(id);
      else if (row.state() == proto::WAITING)
        x = pick(machine::ref(id));
      else if (row.state() == proto::LEASED && !row.has_job())
        *x.mutable_finish()->add_items()
          = machine::ending(machine::ref(id), row.attempt(), proto::SUCCEEDED,
                            row.node() == 1 ? "n1" : "n2");
      if (x.kind_case() != proto::Command::KIND_NOT_SET)
        apply({x});
    }
    return is_open;
  }

  void apply(const proposal& x) {
    auto outcome = run(x.command);
    proto::Entry entry;
    *entry.add_commands() = x.command;
    if (has_run_)
      laws_.look_at_bookings(aut);
    else
      laws_.look(aut, entry, {outcome});
    if (auto& change_outcome = outcome.change(); outcome.has_change()
                                                 && !change_outcome.is_stale()
                                                 && !change_outcome.has_error())
      record(machine::key(x.command.change().items(0).id()), x.value);
    if (outcome.has_lease() && outcome.lease().items(0).granted()) {
      auto& item = x.command.lease().items(0);
      demand(item.task_class() == aut.row(item.id()).task_class(),
             "a node gets a task of the class that it was picked for");
      check_class(item.id(), aut.row(item.id()));
    }
    for (auto& [id, row] : rows())
      check_spec_of(id, row);
  }

  /// Records an accepted change, and checks that it was not applied before.
  void record(const task_id& id, const std::string& value) {
    demand(value.empty() || apply_order_.emplace(value, accepted).second,
           "a change applies once");
    if (!value.empty())
      last_values_[id] = value;
    ++accepted;
  }

  void check_spec_of(const task_id& id, const proto::TaskRow& row) {
    if (row.has_job() || row.state() == proto::SUCCEEDED
        || row.state() == proto::SKIPPED)
      return;
    auto value = last_values_[id];
    // A piece has the value of its own change or of its job's change, whichever
    // was applied later.
    if (auto of_job = is_piece(row) ? last_values_[job_of(id, row)] : "";
        !of_job.empty()
        && (value.empty() || apply_order_.at(of_job) > apply_order_.at(value)))
      value = of_job;
    auto spec = spec_of(machine::ref(id));
    auto& env = spec.exec().env();
    demand((env.contains("V") ? env.at("V") : "") == value,
           "a task has its last change");
    if (row.state() == proto::WAITING)
      check_class(machine::ref(id), row);
  }

  /// Checks that the priority and requirements of a task match its spec.
  void check_class(const proto::TaskRef& id, const proto::TaskRow& row) const {
    auto wanted = item_of(spec_of(id));
    auto has = needs(row.has_node_rule() ? row.node_rule().usual_class()
                                         : row.task_class());
    auto places = [](auto& xs) { return xs.empty() ? 0 : xs[0].places(); };
    demand(row.priority() == wanted.priority(), "the priority of its spec");
    demand(has.weight() == wanted.weight()
             && std::ranges::is_permutation(has.labels(), wanted.labels())
             && places(has.pools()) == places(wanted.pools()),
           "the class of its spec");
    demand(has.ram_mib() == std::max(wanted.ram_mib(), row.ram_bytes() >> 20)
             && has.ram_mib() <= 64,
           "the memory of its spec, or what that has grown to");
  }

  std::minstd_rand rng_;
  bool has_run_;
  proto::TaskRef run_;
  std::deque<proposal> pending_;
  std::deque<run_plan> run_plans_;
  /// Checks the invariants of the tables.
  test::table_laws laws_;
  uint32_t last_value_ = 0;
  /// The latest value of the variable V for each task.
  std::map<task_id, std::string> last_values_;
  /// For each value of V, the position of its change among all applied changes.
  std::map<std::string, size_t> apply_order_;
};

} // namespace

CAF_TEST(changes keep queues and bookings right in any order of events) {
  size_t accepted = 0;
  for (auto seed : test::slow_seeds(20)) {
    try {
      world x{seed};
      x.play();
      accepted += x.accepted;
    } catch (std::exception& e) {
      CAF_FAIL("COPPICE_SEED=" << seed << ": " << e.what());
    }
  }
  CAF_CHECK(accepted > 100 || test::replays() || test::is_sanitized);
}
