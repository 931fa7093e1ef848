// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/runs/run_ends.hpp"
#include "runtime/event/event_data.hpp"
#include "runtime/lease/attempt_end.hpp"
#include "runtime/trigger/firing.hpp"
#include "storage/old_formats.hpp"
#include "storage/tables/formats.hpp"
#include "tests/planning/run_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;
using namespace coppice::test;

namespace {

struct loss_fixture : run_fixture {
  explicit loss_fixture(uint32_t format = tables_format)
    : run_fixture(format) {}

  /// Leases a task and reports its success with a result of *bytes* bytes.
  void report(const proto::TaskRef& id, size_t bytes) {
    demand(lease(id), "the task waits");
    proto::Command x;
    auto& item = *x.mutable_finish()->add_items();
    item = machine::ending(id, aut.row(id).attempt(), proto::SUCCEEDED);
    item.MergeFrom(succeeded(std::string(bytes, 'x')));
    run(x);
  }

  proto::Attempt attempt_of(const proto::TaskRef& id) const {
    auto number = aut.row(id).attempt();
    return aut.read([&](const table_view& view) {
      return get_attempt(view, machine::key(id), number)
        .value_or(proto::Attempt{});
    });
  }

  /// Runs a job with *count* pieces. The first *silent* pieces report no
  /// result, and the others a result of *bytes* bytes.
  /// @returns The error of a later job that uses these results.
  std::string use_pieces(uint32_t count, uint32_t silent, size_t bytes) {
    auto x = flow();
    add(x, "a").set_split(std::to_string(count));
    add(x, "b", {"a"}).add_when("{{a.result}} == x");
    auto id = start(x);
    auto pieces = parts_of(machine::key(job(id, 0)), aut.row(job(id, 0)));
    for (uint32_t i = 0; i < count; ++i)
      report(machine::ref(pieces.at(i)), i < silent ? 0 : bytes);
    settle();
    CAF_CHECK(state(job(id, 0)) == proto::SUCCEEDED);
    split_job_attempt = attempt_of(job(id, 0));
    return attempt_of(job(id, 1)).error().message();
  }

  proto::Attempt split_job_attempt;
};

std::string result_in_event(const proto::RunEnd& x) {
  auto data = data_of_end(x, "p/f");
  CAF_CHECK(check_event_data(data));
  auto value = event_placeholder(data, "event.result");
  return value ? value.value() : value.error().message;
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(lost_result_tests, loss_fixture)

CAF_TEST(a lost result fails only what uses it) {
  for (std::string text : {"{{a.state}}", "{{a.result}}"}) {
    auto x = flow();
    add(x, "a");
    x.set_result(text);
    auto id = start(x);
    report(job(id, 0), 20'000);
    settle();
    auto is_used = text == "{{a.result}}";
    CAF_CHECK(state(job(id, 0)) == proto::SUCCEEDED);
    CAF_CHECK(state(id) == (is_used ? proto::FAILED : proto::SUCCEEDED));
    CAF_CHECK(is_used
              == attempt_of(id).error().message().starts_with(
                "result: '{{a.result}}' is lost: it has more than 16 KiB"));
  }
}

CAF_TEST(the results of pieces are lost together) {
  CAF_CHECK(use_pieces(16, 0, 1'000).empty());
  CAF_CHECK(
    use_pieces(17, 0, 1'000).ends_with("together have more than 16 KiB"));
  CAF_CHECK(!split_job_attempt.result_lost().empty());
  CAF_CHECK(use_pieces(3, 2, 20'000).find("is lost: piece 2: ")
            != std::string::npos);
}

CAF_TEST(many pieces lose a result only if they gave one) {
  CAF_CHECK(use_pieces(5'500, 5'500, 1).empty());
  CAF_CHECK(!use_pieces(5'500, 5'499, 1).empty());
}

CAF_TEST(tables of an older format record no loss) {
  loss_fixture old{backlog_format};
  CAF_CHECK(!old.use_pieces(17, 0, 1'000).empty());
  CAF_CHECK(old.split_job_attempt.result_lost().empty());
  auto id = old.aut.submit().id();
  old.report(id, 20'000);
  CAF_CHECK(old.attempt_of(id).result_lost().empty());
}

CAF_TEST(the task of a trigger succeeds and passes the loss on) {
  proto::Trigger x;
  x.set_name("p/t");
  x.mutable_task()->set_kind("noop");
  auto id = submit(unwrap(make_firing(x, 0, nullptr)));
  report(job(id, 0), 20'000);
  auto plan = next_plan();
  carry_out(plan);
  CAF_CHECK(state(id) == proto::SUCCEEDED);
  CAF_CHECK(!attempt_of(id).result_lost().empty());
  CAF_CHECK(result_in_event(plan.ended.at(0)).find("is lost: it has more")
            != std::string::npos);
}

CAF_TEST(a result is lost if it does not fit into an event or a note) {
  auto through_note = [](const proto::RunEnd& x) {
    proto::RunEnd out;
    set_result_from_note(out, note_of_end(x));
    return result_in_event(out);
  };
  proto::RunEnd x;
  x.set_result(std::string(1'000, 'x'));
  CAF_CHECK(through_note(x) == x.result());
  x.set_result(std::string(1'001, 'x'));
  CAF_CHECK(result_in_event(x) == x.result());
  CAF_CHECK(through_note(x).starts_with("'{{event.result}}' is lost: a node"));
  x.set_result(std::string(16'384, 'x'));
  CAF_CHECK(result_in_event(x).ends_with("16 KiB of an event"));
}

CAF_TEST_FIXTURE_SCOPE_END()
