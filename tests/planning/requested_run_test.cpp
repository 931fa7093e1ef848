// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/requested_run.hpp"

#include "planning/run_owners.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/share/owner.hpp"
#include "runtime/trigger/run_renewal.hpp"
#include "tests/storage/machine.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

namespace {

/// The member anna has stored lab/f. Its job a has a table, b follows a, and
/// both take the input "ref".
struct fixture {
  fixture() {
    auto& row = *known.add_flows()->mutable_definition();
    row.set_owner("anna");
    row.set_is_by_member(true);
    *row.mutable_flow() = flow_with("old");
    asked.set_by(author_for("ben"));
    asked.set_role(proto::MEMBER);
    *start().mutable_flow() = flow_with("new");
  }

  static std::string tree(const std::string& text) {
    return make_object(object_kind::tree, text).id();
  }

  static proto::FileInput& add_input(proto::FlowJob& to,
                                     const std::string& path,
                                     const std::string& version) {
    auto& x = *to.mutable_task()->mutable_exec()->mutable_files()->add_inputs();
    x.set_path(path);
    x.set_tree(tree(version + to.name() + path));
    x.set_is_row(path.starts_with("{{"));
    return x;
  }

  static proto::FlowJob& add_job(proto::Flow& to, const std::string& name,
                                 const std::string& version) {
    auto& x = *to.add_jobs();
    x.set_name(name);
    x.mutable_task()->set_kind("exec");
    x.mutable_task()->mutable_exec()->set_script("echo " + version);
    add_input(x, "ref", version);
    add_input(x, "{{item.reads}}", version);
    return x;
  }

  static proto::Flow flow_with(const std::string& version) {
    proto::Flow out;
    out.set_name("lab/f");
    add_job(out, "a", version)
      .set_split(R"(["{\"reads\":\")" + version + R"(\"}"])");
    auto& next = add_job(out, "b", version);
    next.add_each("a");
    next.add_after("a");
    return out;
  }

  static std::string tree_at(const proto::TaskSpec& x, int job, int input) {
    auto& task = x.flow().flow().jobs(job).task();
    return task.exec().files().inputs(input).tree();
  }

  proto::StartFlowRequest& start() {
    return *asked.mutable_start_flow();
  }

  proto::Flow& stored() {
    return *known.mutable_flows(0)->mutable_definition()->mutable_flow();
  }

  proto::TaskSpec run() {
    auto out = make_requested_run(start(), known, 1'000);
    CAF_REQUIRE_EQUAL(out ? "" : out.error().message, "");
    return out.value();
  }

  bool is_refused(const std::string& why) {
    auto out = make_requested_run(start(), known, 1'000);
    return !out && out.error().message.contains(why);
  }

  definition_list latest() const {
    definition_list out;
    *out.Add() = known.flows(0).definition();
    return out;
  }

  /// Returns for whom the run is submitted, or why it is not.
  std::string owner() {
    auto spec = run();
    auto flows = authors_in_run(asked, spec.flow(), known);
    auto refusal = tables.read([&](const table_view& view) {
      auto x = check_parameter_rights(view, asked, flows.front(), spec.flow());
      return x ? std::string{} : x.error().message;
    });
    if (!refusal.empty())
      return refusal;
    auto out = submit_by_hand(asked, flows.front(), flows, spec);
    return out ? owner_named_by(out.value().by()) : out.error().message;
  }

  proto::FlowsReply known;
  proto::Request asked;
  test::machine tables;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(requested_run_tests, fixture)

CAF_TEST(a flow that is not stored runs as the caller with the defaults) {
  auto x = run().flow();
  CAF_CHECK(x.is_from_file());
  CAF_CHECK(x.flow().has_timeout());
  CAF_CHECK(x.flow().jobs(0).task().retry().once_by_default());
  CAF_CHECK_EQUAL(x.flow().jobs(0).task().exec().script(), "echo new");
  CAF_CHECK_EQUAL(owner(), "ben");
}

CAF_TEST(such a flow cannot contain the flow of another member) {
  auto& flow = *start().mutable_flow();
  flow.set_name("lab/g");
  auto& job = *flow.add_jobs();
  job.set_name("inner");
  job.set_flow("lab/f");
  CAF_CHECK(owner().starts_with("lab/f belongs to the member anna"));
  job.set_flow("lab/none");
  CAF_CHECK(is_refused("lab/none"));
}

CAF_TEST(a table replaces the rows and their files and nothing else) {
  start().mutable_replaced()->add_tables("a");
  auto x = run();
  CAF_CHECK(!x.flow().is_from_file());
  CAF_CHECK(x.flow().flow().jobs(0).split().contains("new"));
  CAF_CHECK_EQUAL(x.flow().flow().jobs(0).task().exec().script(), "echo old");
  CAF_CHECK_EQUAL(tree_at(x, 0, 0), tree("oldaref"));
  CAF_CHECK_EQUAL(tree_at(x, 0, 1), tree("newa{{item.reads}}"));
  CAF_CHECK_EQUAL(tree_at(x, 1, 1), tree("newb{{item.reads}}"));
}

CAF_TEST(what the stored flow does not have cannot be replaced) {
  start().mutable_replaced()->add_inputs("/ref");
  CAF_CHECK(is_refused("has no input '/ref'"));
  start().mutable_replaced()->add_tables("b");
  CAF_CHECK(is_refused("has no job 'b' with a table"));
}

CAF_TEST(only its author and admins replace parts of the flow of a member) {
  start().mutable_replaced();
  start().set_fresh(true);
  CAF_CHECK_EQUAL(owner(), "anna");
  start().mutable_replaced()->add_inputs("ref");
  for (auto role : {proto::MEMBER, proto::OPERATOR}) {
    asked.set_role(role);
    CAF_CHECK(owner().starts_with("lab/f runs as the member anna, so only"));
  }
  asked.set_role(proto::ADMIN);
  CAF_CHECK_EQUAL(owner(), "anna");
  asked.set_role(proto::MEMBER);
  known.mutable_flows(0)->mutable_definition()->set_is_by_member(false);
  CAF_CHECK_EQUAL(owner(), "ben");
}

CAF_TEST(a retry with the latest flow keeps the replacements) {
  start().mutable_replaced()->add_tables("a");
  start().mutable_replaced()->add_inputs("./ref");
  // Only the latest flow gives the input to the second job.
  for (auto* flow : {&stored(), start().mutable_flow()})
    flow->mutable_jobs(1)->mutable_task()->mutable_exec()->clear_files();
  auto before = run();
  proto::RunOrigin origin;
  origin.set_flow("lab/f");
  origin.set_digest(digest_of(before.flow()));
  CAF_CHECK_EQUAL(warn_of_change(origin, latest()), "");
  add_input(*stored().mutable_jobs(1), "ref", "latest");
  CAF_CHECK_NOT_EQUAL(warn_of_change(origin, latest()), "");
  auto after = renew_run(before, latest());
  CAF_REQUIRE(after);
  CAF_CHECK(after.value().flow().flow().jobs(0).split().contains("new"));
  CAF_CHECK_EQUAL(tree_at(after.value(), 1, 0), tree("newaref"));
  origin.set_digest(digest_of(after.value().flow()));
  CAF_CHECK_EQUAL(warn_of_change(origin, latest()), "");
  // The files of the stored table belong to other rows.
  add_input(*stored().mutable_jobs(1), "{{item.reads}}", "latest");
  after = renew_run(before, latest());
  CAF_CHECK(!after && after.error().message.contains("were not sent"));
}

CAF_TEST_FIXTURE_SCOPE_END()
