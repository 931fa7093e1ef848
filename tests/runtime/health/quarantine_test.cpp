// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/quarantine.hpp"

#include <caf/test/unit_test.hpp>

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

using standing = quarantine::standing;

struct fixture {
  fixture() {
    for (auto i = 0; i < 10; ++i)
      able.insert("n" + std::to_string(i));
  }

  /// Fails a task, and returns whether that has quarantined its node.
  bool fail_alone(const task_id& task, const std::string& node = "n1",
                  std::chrono::milliseconds ran_for = 100ms) {
    auto was_closed = aut.contains(node);
    aut.failed({node, task, ran_for, "exit code 127", able,
                [this](auto& name) { return running[name]; }},
               now);
    aut.update(now);
    return !was_closed && aut.contains(node);
  }

  /// Does the same while the product succeeds on n0.
  bool fail(uint64_t task, const std::string& node = "n1",
            std::chrono::milliseconds ran_for = 100ms) {
    succeed("n0");
    return fail_alone({1, 1, task}, node, ran_for);
  }

  bool succeed(const std::string& node, const task_id& task = {1, 1, 999}) {
    return aut.succeeded(node, task, now);
  }

  void close(std::chrono::milliseconds ran_for = 100ms) {
    for (uint64_t task = 1; task < 5; ++task)
      CAF_CHECK(!fail(task, "n1", ran_for));
    CAF_CHECK(fail(5, "n1", ran_for));
  }

  /// Fails five new tasks on *node*.
  standing fail_five(const std::string& node = "n1") {
    for (auto i = 0; i < 5; ++i)
      fail_alone({1, 1, ++last_task}, node);
    return aut.judge(node, now);
  }

  standing pass(std::chrono::milliseconds time) {
    now += time;
    aut.update(now);
    return judge();
  }

  standing judge() {
    return aut.judge("n1", now);
  }

  quarantine aut{quarantine_limits{5s, 5, 30s, 100s, 30}};
  quarantine::time_point now{1'000h};
  std::set<std::string> able;
  std::map<std::string, std::vector<failure_evidence::running_attempt>> running;
  uint64_t last_task = 100;
  task_id witness{1, 1, 99};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(quarantine_tests, fixture)

CAF_TEST(different tasks that fail one after the other close a node) {
  close();
  CAF_CHECK(aut.withheld() == std::set<std::string>{"n1"});
  CAF_CHECK(pass(29s) == standing::closed);
  CAF_CHECK(pass(1s) == standing::trial_due);
}

CAF_TEST(one task that fails again and again does not) {
  for (auto i = 0; i < 100; ++i)
    CAF_CHECK(!fail(1));
  CAF_CHECK(judge() == standing::open);
}

CAF_TEST(only current work of the same product on a comparable node counts) {
  succeed("n0");
  pass(1s);
  succeed("n2", {2, 1, 1});
  succeed("unable");
  CAF_CHECK(fail_five() == standing::suspected);
  CAF_CHECK(pass(5s) == standing::open);
  pass(1h);
  succeed("n0");
  CAF_CHECK(!fail_alone({1, 1, 1}));
}

CAF_TEST(work that has reached only one node is sent to the others) {
  CAF_CHECK(fail_five() == standing::suspected);
  CAF_CHECK(fail_five("n2") == standing::open);
  CAF_CHECK(judge() == standing::open);
}

CAF_TEST(failures of different products add up) {
  for (uint32_t product = 1; product <= 5; ++product) {
    succeed("n0", {product, 1, 1});
    CAF_CHECK_EQUAL(fail_alone({product, 1, 2}), product == 5);
  }
}

CAF_TEST(a node waits for a young witness and is closed once that outlasts) {
  running["n2"] = {{witness, now}};
  CAF_CHECK(fail_five() == standing::suspected);
  CAF_CHECK(pass(1s) == standing::suspected);
  CAF_CHECK(pass(200ms) == standing::closed);
  // It had only taken longer to fail.
  running.clear();
  fail_alone(witness, "n2", 1'200ms);
  CAF_CHECK(judge() == standing::open);
}

CAF_TEST(a witness that is cancelled shows nothing) {
  running["n2"] = {{witness, now}};
  fail_five();
  aut.ended("n2", witness, now);
  CAF_CHECK(pass(2s) == standing::open);
}

CAF_TEST(a node waits only briefly for a witness of slow failures) {
  running["n2"] = {{witness, now}};
  for (uint64_t task = 1; task <= 5; ++task)
    fail_alone({1, 1, task}, "n1", 1h);
  CAF_CHECK(pass(5s) == standing::open);
  succeed("n2", witness);
  CAF_CHECK(pass(0s) == standing::closed);
}

CAF_TEST(earlier work counts only while no other node fails) {
  running["n0"] = {{witness, now - 200ms, true}};
  CAF_CHECK(fail_five() == standing::closed);
  CAF_CHECK(fail_five("n2") == standing::open);
  CAF_CHECK(fail_five() == standing::open);
}

CAF_TEST(an attempt that outlasts the failures on their own node clears it) {
  running["n2"] = {{witness, now}};
  running["n1"] = {{{1, 1, 98}, now}};
  fail_five();
  CAF_CHECK(pass(2s) == standing::open);
  // From now on it is older than the failures.
  CAF_CHECK(fail_five() == standing::closed);
}

CAF_TEST(an outage that reaches the witness releases the node) {
  close();
  CAF_CHECK(fail_five("n0") == standing::open);
  CAF_CHECK(judge() == standing::open);
}

CAF_TEST(a success between wipes the slate) {
  for (uint64_t task = 1; task < 5; ++task)
    fail(task);
  CAF_CHECK(succeed("n1"));
  // A product that sometimes fails needs a longer streak.
  for (uint64_t task = 5; task < 10; ++task)
    CAF_CHECK(!fail(task));
  CAF_CHECK(fail(10));
}

CAF_TEST(a trial that succeeds releases) {
  close();
  now += 30s;
  CAF_CHECK(judge() == standing::trial_due);
  aut.begin_trial("n1", {1, 1, 50}, now);
  CAF_CHECK(judge() == standing::on_trial);
  CAF_CHECK(succeed("n1"));
  CAF_CHECK(judge() == standing::open);
  CAF_CHECK(aut.explain("n1", now).empty());
}

CAF_TEST(a trial that fails doubles the pause up to a limit) {
  close();
  for (auto pause : {30s, 60s, 100s, 100s}) {
    now += pause - 1s;
    CAF_CHECK(judge() == standing::closed);
    now += 1s;
    CAF_CHECK(judge() == standing::trial_due);
    aut.begin_trial("n1", {1, 1, 50}, now);
    CAF_CHECK(!fail(50));
  }
  CAF_CHECK(judge() == standing::closed);
}

CAF_TEST(a trial that proves nothing is followed by another one) {
  close();
  now += 30s;
  aut.begin_trial("n1", {1, 1, 50}, now);
  aut.ended("n1", {1, 1, 49}, now);
  CAF_CHECK(judge() == standing::on_trial);
  aut.ended("n1", {1, 1, 50}, now);
  CAF_CHECK(judge() == standing::trial_due);
}

CAF_TEST(a trial that outlasts the failures releases its node) {
  for (auto [ran_for, needed] : {std::pair{1s, 5s}, {60s, 120s}}) {
    aut = quarantine{quarantine_limits{}};
    close(ran_for);
    pass(30s);
    aut.begin_trial("n1", {1, 1, 50}, now);
    CAF_CHECK(pass(needed) == standing::on_trial);
    CAF_CHECK(pass(1s) == standing::open);
  }
}

CAF_TEST(tasks that fail on three nodes close none) {
  for (uint64_t task = 1; task < 20; ++task)
    for (auto* node : {"n2", "n3", "n1"})
      CAF_CHECK(!fail(task, node));
}

CAF_TEST(what was begun before the quarantine does not prolong it) {
  close();
  CAF_CHECK(!fail(6));
  CAF_CHECK(!fail(7));
  CAF_CHECK(pass(30s) == standing::trial_due);
}

CAF_TEST(without a number of failures nothing is quarantined) {
  aut = quarantine{quarantine_limits{5s, 0, 30s, 100s, 30}};
  for (uint64_t task = 1; task < 100; ++task)
    CAF_CHECK(!fail(task));
  CAF_CHECK(judge() == standing::open);
}

CAF_TEST(people can release a node) {
  CAF_CHECK(!aut.release("n1"));
  close();
  CAF_CHECK(aut.release("n1"));
  CAF_CHECK(judge() == standing::open);
  CAF_CHECK(!fail(10));
}

CAF_TEST(a task that fails on two nodes is to blame itself) {
  for (uint64_t task = 1; task < 5; ++task)
    fail(task);
  CAF_CHECK(!fail(4, "n2"));
  CAF_CHECK(!fail(5));
  CAF_CHECK(fail(6));
  // This holds even if the second failure comes after the quarantine.
  CAF_CHECK(!fail(6, "n2"));
  CAF_CHECK(judge() == standing::open);
}

CAF_TEST(never more than a share of the workers are quarantined) {
  uint64_t task = 0;
  auto close = [&](const std::string& node, size_t workers) {
    able = {node};
    for (size_t i = 0; able.size() < workers; ++i)
      able.insert("n" + std::to_string(i));
    for (auto i = 0; i < 5; ++i)
      fail(++task, node);
    return aut.contains(node);
  };
  CAF_CHECK(!close("n1", 1));
  CAF_CHECK(close("n1", 2));
  CAF_CHECK(!close("n2", 6));
  CAF_CHECK_EQUAL(aut.explain("n2", now).size(), 2u);
  CAF_CHECK(close("n2", 7));
  CAF_CHECK(!close("n3", 7));
  CAF_CHECK_EQUAL(aut.withheld().size(), 2u);
}

CAF_TEST(people are told why) {
  fail(1);
  CAF_CHECK(aut.explain("n1", now).empty());
  close();
  now += 10s;
  auto lines = aut.explain("n1", now);
  CAF_REQUIRE_EQUAL(lines.size(), 3u);
  CAF_CHECK_EQUAL(lines[0],
                  "n1 is quarantined: 5 different tasks in a row failed on it "
                  "while their product's work ran or succeeded on n0; the last "
                  "one: exit code 127.");
  CAF_CHECK_EQUAL(lines[1], "It gets one attempt as a trial in 20s.");
  CAF_CHECK_EQUAL(lines[2], "A success or \"coppice release n1\" releases it.");
  now += 20s;
  lines = aut.explain("n1", now);
  CAF_CHECK_EQUAL(lines[1], "It gets one attempt as a trial.");
}

CAF_TEST(a gang that needs all nodes blames none of them) {
  for (auto nodes : {able.size(), able.size() - 1}) {
    for (auto i = 0; i < 5; ++i) {
      succeed("n0");
      aut.failed({"n1",
                  {1, 1, ++last_task},
                  100ms,
                  "exit code 127",
                  able,
                  [this](auto& name) { return running[name]; },
                  nodes},
                 now);
    }
    aut.update(now);
    CAF_CHECK_EQUAL(aut.contains("n1"), nodes < able.size());
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
