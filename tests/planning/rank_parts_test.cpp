// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests which parts of ranks form a set, and what becomes of the merged tree.

#include "runtime/files/file_object.hpp"
#include "storage/query/file_query.hpp"
#include "storage/rows/file_rows.hpp"
#include "tests/planning/gang_fixture.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using proto::RankPart;

namespace {

struct parts_fixture : test::gang_fixture {
  parts_fixture() {
    begin();
    launch();
  }

  proto::Command attaching(uint32_t number, uint64_t round,
                           RankPart::Ending ending) {
    proto::Command out;
    auto& x = *out.mutable_attach_files();
    x.set_id(to_string(test::machine::key(rank(number))));
    x.set_attempt(1);
    x.set_is_checkpoint(true);
    x.mutable_tree()->set_id(
      make_object(object_kind::tree, std::to_string(round)).id());
    x.mutable_part()->set_tree(x.tree().id());
    x.mutable_part()->set_round(round);
    x.mutable_part()->set_ending(ending);
    return out;
  }

  /// Attaches a part, and returns whether it has completed its set.
  bool completes(uint32_t number, uint64_t round,
                 RankPart::Ending ending = RankPart::RUNNING) {
    return run(attaching(number, round, ending)).files().stored().parts_size()
           == 3;
  }

  /// Attaches a merged tree, and returns whether the gang then has that one.
  bool merges(uint32_t number, uint64_t round) {
    auto x = attaching(number, round, RankPart::RUNNING);
    x.mutable_attach_files()->set_is_merged(true);
    run(x);
    return aut.read([&](auto& view) {
      return get_task_files(view, test::machine::key(id)).checkpoint();
    }) == x.attach_files().tree().id();
  }

  int marked_trees() {
    return aut.read(
      [](auto& view) { return list_marks(view, {}).trees_size(); });
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(rank_parts_tests, parts_fixture)

CAF_TEST(parts of different rounds are no set) {
  CAF_CHECK(!completes(0, 1) && !completes(1, 2) && !completes(2, 2));
  CAF_CHECK(completes(0, 2));
}

CAF_TEST(the last part of a rank stands only for later rounds) {
  CAF_CHECK(!completes(1, 1, RankPart::FOLLOWED));
  CAF_CHECK(!completes(0, 1) && !completes(2, 1));
  CAF_CHECK(!completes(0, 2) && completes(2, 2));
}

CAF_TEST(last parts form a set only with each other) {
  CAF_CHECK(!completes(0, 1) && !completes(1, 0, RankPart::STOPPED));
  CAF_CHECK(!completes(2, 0, RankPart::STOPPED));
  CAF_CHECK(completes(0, 1, RankPart::FAILED));
}

CAF_TEST(a late merged tree does not replace a newer one) {
  completes(2, 1);
  CAF_CHECK(merges(2, 1));
  completes(2, 2);
  CAF_CHECK(merges(2, 2));
  CAF_CHECK(!merges(2, 1));
}

CAF_TEST(the collector keeps parts until the attempt ends) {
  completes(1, 1);
  end_rank(1, proto::SUCCEEDED);
  end_rank(0, proto::SUCCEEDED);
  CAF_CHECK_EQUAL(marked_trees(), 1);
  end_rank(2, proto::SUCCEEDED);
  CAF_CHECK_EQUAL(marked_trees(), 0);
}

CAF_TEST(the first failure decides even if its upload ends last) {
  proto::FinishCommand::Item end;
  for (auto number : {0u, 2u, 1u}) {
    end.set_exit_age_ms(number == 2 ? 500 : 5);
    end_rank(number, proto::FAILED, proto::ATTEMPT_FAILED, end);
  }
  auto attempt = aut.read(
    [&](auto& view) { return get_attempt(view, test::machine::key(id), 1); });
  CAF_CHECK(attempt && attempt->deciding_rank() == 2);
}

CAF_TEST_FIXTURE_SCOPE_END()
