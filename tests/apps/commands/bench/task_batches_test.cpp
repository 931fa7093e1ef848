// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/bench/task_batches.hpp"

#include "tests/apps/commands/client_commands_fixture.hpp"

using namespace coppice;
using namespace std::chrono_literals;

namespace {

struct fixture : test::client_commands_fixture {
  client_options connection() const {
    client_options how;
    how.address = {"127.0.0.1", port};
    how.patience = 60s;
    return how;
  }

  context user{connection(), out, err};
  bench_session session{user, 1s};
  task_batches tasks{session, {}};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(task_batches_tests, fixture)

CAF_TEST(a batch counts only if its tasks have succeeded) {
  CAF_REQUIRE(tasks.submit(3) && tasks.submit(1));
  store.end_all(proto::SUCCEEDED);
  CAF_CHECK(tasks.await_oldest(false).value().items_size() == 3);
  store.end_all(proto::CANCELLED);
  CAF_CHECK(tasks.await_oldest(false).error().message
            == "task 1.1.4 was cancelled");
}

CAF_TEST(a refused task fails the submit) {
  proto::TaskSpec spec;
  spec.set_kind("large");
  task_batches refused{session, spec};
  CAF_CHECK(refused.submit(2).error().code == ec::storage_failure);
}

CAF_TEST(a submit with an unknown outcome is repeated to cancel its tasks) {
  proto::TaskSpec spec;
  spec.set_kind("large");
  store.large_code = ec::unreachable;
  task_batches unknown{session, spec};
  CAF_CHECK(!unknown.submit(2));
  unknown.cancel_rest();
  CAF_CHECK(store.submits == 2);
  CAF_CHECK(complains("could not cancel"));
}

CAF_TEST_FIXTURE_SCOPE_END()
