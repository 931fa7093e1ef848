// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/reuse_query.hpp"

#include "tests/storage/turns_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

namespace {

struct reuse_query_fixture : test::turns_fixture {
  std::string explanation(const ref& id) const {
    return machine.read(
      [&](auto& view) { return explain_reuse(view, test::machine::key(id)); });
  }

  proto::FindWorkReply::Item found(const std::string& key,
                                   const std::string& owner = "") const {
    proto::FindWorkRequest x;
    x.set_product(test::machine::item().product());
    x.set_owner(owner);
    x.add_keys(key);
    return machine.read(
      [&](auto& view) { return test::unwrap(find_work(view, x)).items(0); });
  }

  ref job = begin_job(0, 2);
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(reuse_query_tests, reuse_query_fixture)

CAF_TEST(only its owner finds work that has succeeded) {
  CAF_REQUIRE(decide(job, {turn(0, "k")}));
  CAF_CHECK(!found("k").has_origin());
  succeed(piece(job, 0));
  CAF_CHECK(found("k").origin().task().sequence() == piece(job, 0).sequence());
  CAF_CHECK(found("k").outputs().id() == tree('a'));
  CAF_CHECK(found("k").result() == "r");
  CAF_CHECK(found("k", "somebody").ByteSizeLong() == 0);
  for (auto& key : {std::string{}, std::string(1'000, 'k')})
    CAF_CHECK(!found(key).has_origin());
}

CAF_TEST(a reused piece names its origin and a forced one says so) {
  auto forced = turn(1, "k");
  forced.mutable_work()->set_is_forced(true);
  CAF_REQUIRE(decide(job, {forced}));
  CAF_CHECK(explanation(piece(job, 1)).starts_with("runs because it was forc"));
  succeed(piece(job, 1));
  CAF_REQUIRE(decide(job, {reusing(turn(0, "k"), piece(job, 1))}));
  CAF_CHECK(explanation(piece(job, 0)).ends_with("/s1"));
  CAF_CHECK(explanation(job).starts_with("its piece s1 ran because it was"));
  CAF_CHECK_EQUAL(explanation(run), "");
}

CAF_TEST(a retried piece names the parts of its key that have changed) {
  CAF_REQUIRE(decide(job, {turn(0, "k"), turn(1, "l")}));
  finish(piece(job, 0), proto::FAILED);
  CAF_CHECK(explanation(piece(job, 0)).contains("has not succeeded before"));
  end_job(job);
  next_round();
  job = begin_job(0, 2);
  auto changed = turn(0, "other");
  changed.mutable_work()->mutable_key()->set_command("c");
  changed.mutable_work()->mutable_key()->set_inputs("i");
  CAF_REQUIRE(decide(job, {changed}));
  CAF_CHECK_EQUAL(explanation(piece(job, 0)),
                  "runs because its command and inputs differ from those in "
                  "this run before its retry");
}

CAF_TEST_FIXTURE_SCOPE_END()
