// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/task_index.hpp"

#include "storage/old_formats.hpp"
#include "storage/query/task_query.hpp"
#include "storage/tables/formats.hpp"
#include "tests/storage/machine.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <map>
#include <random>
#include <string>
#include <vector>

using namespace coppice;
using namespace coppice::test;

namespace {

struct index_fixture {
  struct known_task {
    std::string owner;
    std::string name;
  };

  explicit index_fixture(uint32_t format = tables_format) : m(format) {
    m.enrol("n1", 1);
  }

  /// Submits *count* identical tasks, and returns the id of the last one.
  task_id submit(const std::string& product, const known_task& x,
                 uint32_t count = 1) {
    proto::TaskSpec spec;
    spec.set_kind("noop");
    spec.set_name(x.name);
    auto item = m.item_of(product);
    item.set_spec(spec.SerializeAsString());
    proto::Command command;
    command.set_by(x.owner);
    for (uint32_t i = 0; i < count; ++i)
      *command.mutable_submit()->add_items() = item;
    ++m.now_ms;
    auto outcome = m.run(command);
    for (auto& y : outcome.submit().items())
      tasks[machine::key(y.id())] = x;
    return machine::key(outcome.submit().items().rbegin()->id());
  }

  /// Reads all pages of a listing, and returns the task ids in ascending order.
  std::vector<task_id> list(const proto::ListRequest& what, bool is_newest) {
    std::vector<task_id> out;
    submission after;
    for (pages = 1;; ++pages) {
      proto::ListReply page;
      m.read([&](const table_view& view) {
        auto amend = [](auto&, auto&) {};
        is_newest ? list_newest_tasks(view, what, after, 0, amend, page)
                  : list_tasks(view, what, after.id, amend, page);
        return 0;
      });
      for (auto& x : page.tasks())
        out.push_back(unwrap(parse_task_id(x.id())));
      if (page.next().empty())
        break;
      after = {page.next_ms(), unwrap(parse_task_id(page.next()))};
    }
    if (is_newest)
      std::sort(out.begin(), out.end());
    return out;
  }

  /// Returns the ids that *what* should list, by a scan that uses no index.
  std::vector<task_id> expected(const proto::ListRequest& what) const {
    std::vector<task_id> out;
    for (auto& [id, x] : tasks)
      if ((what.owner().empty() || what.owner() == x.owner)
          && (what.name().empty() || what.name() == x.name)
          && (what.states().empty()
              || std::ranges::count(what.states(),
                                    m.row(machine::ref(id)).state())
                   > 0))
        out.push_back(id);
    return out;
  }

  void change_state(const task_id& id, uint32_t dice) {
    auto ref = machine::ref(id);
    auto row = m.row(ref);
    if (row.state() == proto::LEASED)
      m.finish(ref, row.attempt(), proto::SUCCEEDED);
    else if (row.state() == proto::WAITING && dice == 0)
      m.cancel(ref);
    else if (row.state() == proto::WAITING)
      m.lease(ref, row.attempt() + 1);
    else if (dice == 0)
      m.retry(ref);
    else if (++m.now_ms, m.forget({ref}, 0).forgotten() == 1)
      tasks.erase(id);
  }

  std::optional<uint64_t> total() const {
    return m.read([](const table_view& x) { return count_all_tasks(x); });
  }

  machine m;
  std::map<task_id, known_task> tasks;

  /// The number of pages that the last call of `list` read.
  int pages = 0;
};

} // namespace

CAF_TEST(filters find what a scan finds among old and new tasks) {
  for (auto seed : seeds(3)) {
    CAF_MESSAGE("seed " << seed);
    index_fixture x{changes_format};
    std::mt19937 random{seed};
    auto below = [&](size_t n) { return static_cast<uint32_t>(random() % n); };
    auto word = [&] { return std::string(below(4), 'a'); };
    for (auto step = 0; step < 300; ++step) {
      if (step == 100)
        x.m.raise_format(tables_format);
      if (step % 10 == 0 || x.tasks.empty())
        x.submit(below(2) ? "p" : "q", {word(), word()},
                 below(3) ? 1 : 1 + below(100));
      x.change_state(std::next(x.tasks.begin(), below(x.tasks.size()))->first,
                     below(3));
      if (step % 10 != 0)
        continue;
      proto::ListRequest what;
      what.set_limit(1 + below(80));
      what.set_owner(below(2) ? word() : "");
      what.set_name(below(2) ? word() : "");
      for (auto state :
           {proto::WAITING, proto::LEASED, proto::SUCCEEDED, proto::CANCELLED})
        if (below(3) == 0)
          what.add_states(state);
      for (auto is_newest : {false, true})
        CAF_REQUIRE(x.list(what, is_newest) == x.expected(what));
    }
  }
}

CAF_TEST_FIXTURE_SCOPE(task_index_tests, index_fixture)

CAF_TEST(the first page has a task that lies between thousands of others) {
  submit("p", {"bo", "filler"}, 5'500);
  auto id = submit("p", {"ana", "train"});
  submit("p", {"bo", "filler"}, 5'500);
  m.lease(machine::ref(id), 1);
  std::vector<proto::ListRequest> filters(3);
  filters[0].set_owner("ana");
  filters[1].set_name("train");
  filters[2].add_states(proto::LEASED);
  for (auto& what : filters)
    for (auto is_newest : {false, true}) {
      CAF_CHECK(list(what, is_newest) == std::vector{id});
      CAF_CHECK_EQUAL(pages, 1);
    }
  CAF_CHECK(total() == 11'001u);
}

CAF_TEST(the total is unknown until the older tasks are gone) {
  m.start_over(changes_format);
  auto older = submit("p", {"ana", "a"});
  m.raise_format(index_format);
  auto newer = submit("p", {"ana", "a"});
  CAF_CHECK(!total());
  for (auto& id : {older, newer}) {
    change_state(id, 0);
    change_state(id, 1);
    CAF_CHECK(total() == tasks.size());
  }
  CAF_CHECK(std::ranges::none_of(dump(m.store()), [](auto& x) {
    return x.first.starts_with("task_index/");
  }));
}

CAF_TEST_FIXTURE_SCOPE_END()
