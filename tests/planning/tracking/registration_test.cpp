// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/tracking/registration.hpp"

#include "runtime/spec/label_rules.hpp"
#include "tests/planning/tracking/tracking_fixture.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

struct fixture : test::tracking_fixture {
  void read(const std::function<void(const table_view&)>& f) {
    aut.read([&](const table_view& view) {
      f(view);
      return 0;
    });
  }

  /// Returns a hello that holds and offers the command.
  registration hello(uint64_t incarnation) const {
    proto::Hello out;
    out.set_node("n1");
    out.set_incarnation(incarnation);
    out.add_abilities(std::string{needs_node_label});
    assign_ref(*out.add_holds(), key);
    auto& offer = *out.add_offers();
    *offer.mutable_id() = id;
    offer.set_attempt(1);
    offer.set_has_command(true);
    return registration{out};
  }

  void lose() {
    auto end = test::machine::ending(id, 1, proto::FAILED, "");
    end.set_reason(proto::LEASE_EXPIRED);
    aut.finish(end);
    book.erase(key);
    aut.now_ms += 60'000;
    aut.wake(id);
  }

  proto::LeaseOutcome commit(const registration& x) {
    proto::Command command;
    *command.mutable_register_() = x.command();
    return run(command).register_().offers();
  }

  proto::Welcome welcome() {
    auto x = hello(1);
    read([&](auto& view) { x.choose_offers(view, book, {}); });
    auto outcome = commit(x);
    proto::Welcome out;
    read([&](auto& view) {
      x.accept_offers(view, outcome, out);
      x.reconcile(view, book, out);
    });
    return out;
  }

  attempt_key key = lease_command();
  proto::TaskRef id = test::machine::ref(key.task);
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(registration_tests, fixture)

CAF_TEST(a new incarnation adopts what it holds) {
  auto x = hello(2);
  read([&](auto& view) { x.adopt(view, book, now); });
  CAF_CHECK(x.command().adopted_size() == 1
            && book.find(key)->worker == x.worker());
}

CAF_TEST(the welcome has the current limits and the missing attempts) {
  lease_command();
  change(id, R"({"timeouts": {"attempt": "9s"}})");
  auto out = welcome();
  CAF_CHECK(out.missing_size() == 1 && out.limits().at(0).limit_ms() == 9'000);
}

CAF_TEST(the welcome has the current excludes) {
  change(id, R"({"exec": {"files": {"excludes": ["scratch"]}}})");
  auto out = welcome();
  CAF_CHECK_EQUAL(out.limits().at(0).files().excludes().at(0), "scratch");
}

CAF_TEST(an offer survives a change that applies at once) {
  lose();
  change(id, R"({"priority": 1})");
  auto out = welcome();
  CAF_CHECK(out.accepted_size() == 1 && out.obsolete().empty());
}

CAF_TEST(a command from before a change is obsolete) {
  lose();
  change(id, R"({"exec": {"env": {"A": "b"}}})");
  auto out = welcome();
  CAF_CHECK(out.accepted().empty() && out.obsolete_size() == 1);
}

CAF_TEST(a lease that overtakes an offer repeats the registration once) {
  lose();
  auto x = hello(1);
  read([&](auto& view) { x.choose_offers(view, book, {}); });
  CAF_REQUIRE(lease(id));
  auto outcome = commit(x);
  read([&](auto& view) {
    CAF_CHECK(x.must_repeat(view, outcome) && !x.must_repeat(view, outcome));
    CAF_CHECK(x.choose_offers(view, book, {}).items_size() == 1);
  });
}

CAF_TEST(an offer survives a change of class that overtakes it) {
  lose();
  auto x = hello(1);
  read([&](auto& view) { x.choose_offers(view, book, {}); });
  change(id, R"({"timeouts": {"attempt": "9s"}})");
  auto outcome = commit(x);
  read([&](auto& view) {
    CAF_CHECK(!outcome.items(0).granted() && x.must_repeat(view, outcome));
    x.choose_offers(view, book, {});
  });
  CAF_CHECK(commit(x).items(0).granted());
}

CAF_TEST(an offer survives a lease that expires during the registration) {
  auto x = hello(1);
  read([&](auto& view) { x.choose_offers(view, book, {}); });
  auto outcome = commit(x);
  lose();
  read([&](auto& view) {
    CAF_CHECK(!outcome.items(0).granted() && x.must_repeat(view, outcome));
    x.choose_offers(view, book, {});
  });
  CAF_CHECK(commit(x).items(0).granted());
}

CAF_TEST(a command that keeps its lease needs one registration) {
  auto x = hello(1);
  read([&](auto& view) { x.choose_offers(view, book, {}); });
  auto outcome = commit(x);
  read([&](auto& view) { CAF_CHECK(!x.must_repeat(view, outcome)); });
}

CAF_TEST_FIXTURE_SCOPE_END()
