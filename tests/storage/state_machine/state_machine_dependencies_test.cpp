// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/submit_item.hpp"
#include "storage/rows/dependency_rows.hpp"
#include "tests/storage/table_laws.hpp"

#include <caf/test/unit_test.hpp>

#include <random>
#include <vector>

using namespace coppice;

namespace {

struct fixture : test::machine {
  fixture() {
    enrol("n1", 1);
  }

  proto::SubmitOutcome::Item submit_spec(proto::TaskSpec spec) {
    spec.set_kind("noop");
    spec.mutable_retry()->set_attempts(1);
    auto x = item();
    x.set_spec(spec.SerializeAsString());
    describe_spec(spec, x);
    return submit(x);
  }

  static void add(proto::TaskSpec& spec, const proto::TaskRef& id,
                  proto::RunIf needs) {
    auto* ids = needs == proto::ALL_SUCCEEDED ? spec.mutable_after()
                : needs == proto::ALL_ENDED   ? spec.mutable_after_any()
                                              : spec.mutable_after_failure();
    ids->Add(to_string(key(id)));
  }

  /// Submits a task that depends on *id* with the condition *needs*.
  proto::TaskRef after(const proto::TaskRef& id, proto::RunIf needs) {
    proto::TaskSpec spec;
    add(spec, id, needs);
    return submit_spec(spec).id();
  }

  void end(const proto::TaskRef& id, proto::TaskState state) {
    if (state == proto::CANCELLED) {
      cancel(id);
      return;
    }
    lease(id, row(id).attempt() + 1);
    finish(id, row(id).attempt(), state);
  }

  /// Pauses the task, or resumes it if *resumes* is set.
  void hold(const proto::TaskRef& id, bool resumes) {
    proto::Command command;
    *command.mutable_hold()->add_ids() = id;
    command.mutable_hold()->set_resume(resumes);
    run(command);
  }

  /// Returns whether the tables hold any dependency.
  bool has_edges() {
    return read([](auto& view) { return has_any_dependency(view); });
  }
};

/// Every condition that a dependency can have.
constexpr proto::RunIf all_needs[]
  = {proto::ALL_SUCCEEDED, proto::ALL_ENDED, proto::ANY_FAILED};

constexpr proto::TaskState all_ends[]
  = {proto::SUCCEEDED, proto::FAILED, proto::CANCELLED};

/// Returns whether a dependency in *state* meets the condition *needs*.
bool allows(proto::TaskState state, proto::RunIf needs) {
  return state == proto::SUCCEEDED
           ? needs != proto::ANY_FAILED
           : has_ended(state) && needs != proto::ALL_SUCCEEDED;
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(dependency_tests, fixture)

CAF_TEST(a task is queued by the right end whether it comes earlier or later) {
  for (auto needs : all_needs)
    for (auto state : all_ends) {
      auto first = submit_spec({}).id();
      auto early = after(first, needs);
      CAF_CHECK(!queued(early));
      end(first, state);
      auto late = after(first, needs);
      CAF_CHECK(queued(early) == allows(state, needs));
      CAF_CHECK(queued(late) == allows(state, needs));
    }
}

CAF_TEST(a retry of a failed task still releases its dependants) {
  auto first = submit_spec({}).id();
  auto second = after(first, proto::ALL_SUCCEEDED);
  end(first, proto::FAILED);
  retry(first);
  CAF_CHECK(!queued(second));
  end(first, proto::SUCCEEDED);
  CAF_CHECK(queued(second) && !has_edges());
}

CAF_TEST(neither a resume nor a retry skips a dependency) {
  auto first = submit_spec({}).id();
  auto second = after(first, proto::ALL_SUCCEEDED);
  hold(second, false);
  hold(second, true);
  CAF_CHECK(!queued(second));
  cancel(second);
  retry(second);
  CAF_CHECK(!queued(second));
  hold(second, false);
  end(first, proto::SUCCEEDED);
  CAF_CHECK(!queued(second));
  hold(second, true);
  CAF_CHECK(queued(second));
}

CAF_TEST(an unknown task and one of another product are refused) {
  item_of("p"); // Registers "p" first, as product number 1.
  auto foreign = item_of("q");
  for (auto& id : {ref({1, 1, 99}), submit(foreign).id()}) {
    proto::TaskSpec spec;
    add(spec, id, proto::ALL_ENDED);
    CAF_CHECK(submit_spec(spec).has_error());
  }
  CAF_CHECK(!has_edges());
}

CAF_TEST(a task that leaves the history takes its dependencies along) {
  auto second = after(submit_spec({}).id(), proto::ALL_SUCCEEDED);
  cancel(second);
  now_ms += 10;
  forget({second}, 1);
  CAF_CHECK(!has_edges());
}

CAF_TEST(in a random graph exactly the tasks with satisfied needs are queued) {
  std::mt19937 random{1};
  std::vector<proto::TaskRef> ids;
  std::vector<std::vector<std::pair<size_t, proto::RunIf>>> edges;
  for (auto step = 0; step < 120; ++step) {
    if (ids.empty() || random() % 2 == 0) {
      proto::TaskSpec spec;
      auto& own = edges.emplace_back();
      for (auto n = ids.empty() ? 0 : random() % 3; n > 0; --n) {
        own.emplace_back(random() % ids.size(), all_needs[random() % 3]);
        add(spec, ids[own.back().first], own.back().second);
      }
      ids.push_back(submit_spec(spec).id());
    } else if (auto id = ids[random() % ids.size()]; queued(id)) {
      end(id, all_ends[random() % 3]);
    }
    for (size_t i = 0; i < ids.size(); ++i) {
      auto is_ready = std::ranges::all_of(edges[i], [&](auto& x) {
        return allows(row(ids[x.first]).state(), x.second);
      });
      test::demand(queued(ids[i])
                     == (is_ready && !has_ended(row(ids[i]).state())),
                   "a task is queued once it is ready");
    }
    test::table_laws{}.look_at_bookings(*this);
  }
  CAF_CHECK(has_edges());
}

CAF_TEST_FIXTURE_SCOPE_END()
