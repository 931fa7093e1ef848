// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/private_queue.hpp"

#include "runtime/access/people.hpp"
#include "runtime/lease/lease_rules.hpp"
#include "runtime/spec/spec_check.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

namespace {

proto::LeaseTasksRequest queue_request() {
  proto::LeaseTasksRequest x;
  x.set_client("c");
  x.set_queue("q");
  x.add_kinds("private-queue");
  return x;
}

std::string label_of_client(const std::string& owner) {
  auto x = queue_request();
  bind_to_queue(owner, x);
  return x.labels(0);
}

} // namespace

CAF_TEST(a task matches only the clients of its true owner) {
  proto::TaskSpec spec;
  spec.set_kind("private-queue");
  spec.set_queue("q");
  spec.mutable_run_as()->set_owner("victim");
  proto::PersonRow owner;
  owner.set_name("forger");
  auto bytes = spec.SerializeAsString();
  CAF_REQUIRE(adapt_to_owner(owner, bytes) && spec.ParseFromString(bytes));
  CAF_CHECK(label_rules_of(spec) == std::vector{label_of_client("forger")});
  CAF_CHECK(label_of_client("forger") != label_of_client("victim"));
}

CAF_TEST(a client cannot bring the label of a queue) {
  auto x = queue_request();
  CAF_CHECK(check_lease_request(x).has_value());
  x.add_labels(label_of_client("victim"));
  CAF_CHECK(!check_lease_request(x));
  x.clear_queue();
  CAF_CHECK(!check_lease_request(x));
}

CAF_TEST(the stored label depends on the product and never changes) {
  CAF_CHECK(label_of_queue({"a", "", "q"})
            == "@queue=2a71f292f6ecd2fcfba999a9c749a8b7");
  CAF_CHECK(label_of_queue({"a", "p", "q"}) != label_of_queue({"a", "", "q"}));
}
