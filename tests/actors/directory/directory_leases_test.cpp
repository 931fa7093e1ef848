// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/directory/lead_info.hpp"
#include "tests/actors/manager_fixture.hpp"

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

namespace {

uint32_t number(ec x) {
  return static_cast<uint32_t>(x);
}

/// A CLIENT_DESK that consists of its actor only.
struct fake_desk {
  std::vector<proto::LeaseTasksRequest> asked;
  int watches = 0;
  /// Leases that it gives to new requests.
  std::vector<std::string> leases;
  /// Leases that it gives to repeated requests.
  std::vector<std::string> given;
  std::optional<proto::Reply> refuses;
  /// Requests that wait for a lease.
  std::vector<caf::typed_response_promise<proto::Reply>> waiting;
  api_actor handle;

  /// Answers all waiting requests with no leases.
  void give_up() {
    proto::Reply nothing;
    nothing.mutable_lease_tasks();
    for (auto& x : std::exchange(waiting, {}))
      x.deliver(nothing);
  }
};

using desk_ptr = std::shared_ptr<fake_desk>;

api_actor::behavior_type serve(api_actor::pointer self, desk_ptr x) {
  return {
    [=](const proto::Request& request) -> caf::result<proto::Reply> {
      if (!request.has_lease_tasks()) { // The test ends the wait.
        x->give_up();
        return proto::Reply{};
      }
      auto& wanted = request.lease_tasks();
      x->asked.push_back(wanted);
      x->watches += request.is_watch() ? 1 : 0;
      if (x->refuses)
        return *x->refuses;
      proto::Reply reply;
      auto& out = *reply.mutable_lease_tasks();
      for (auto& id : wanted.kinds().empty() ? x->given : x->leases)
        out.add_leases()->set_id(id);
      if (out.leases_size() > 0 || wanted.kinds().empty()
          || to_milliseconds(wanted.wait()) == 0ms)
        return reply;
      auto promise = self->make_response_promise<proto::Reply>();
      x->waiting.push_back(promise);
      return promise;
    },
  };
}

/// A manager that leads two shards.
struct fixture : manager_fixture {
  fixture() {
    start();
    proto::Command second;
    second.mutable_shard()->set_number(1);
    second.mutable_shard()->add_founders(1);
    need(request<proto::Outcome>(cluster, second));
    for (uint32_t i = 0; i < 2; ++i) {
      desks[i] = std::make_shared<fake_desk>();
      desks[i]->handle = sys.spawn(serve, desks[i]);
      self->send(front, lead_info{shard_group(i),
                                  scheduler,
                                  tracker,
                                  {},
                                  replicator,
                                  nullptr,
                                  1,
                                  true,
                                  desks[i]->handle});
    }
    consume_messages();
  }

  ~fixture() override {
    for (auto& x : desks) {
      x->waiting.clear();
      end(x->handle);
    }
    consume_messages();
  }

  static proto::Request wish(std::chrono::milliseconds wait = 0ms,
                             const std::string& id = "") {
    proto::Request x;
    x.mutable_lease_tasks()->set_client("c1");
    x.mutable_lease_tasks()->add_kinds("noop");
    x.mutable_lease_tasks()->set_request_id(id);
    *x.mutable_lease_tasks()->mutable_wait() = to_proto(wait);
    return x;
  }

  desk_ptr desks[2];
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(directory_leases_tests, fixture)

CAF_TEST(requests begin with one shard after the other) {
  for (auto& x : desks)
    x->leases = {"1.1.1.1"};
  for (auto i = 0; i < 4; ++i)
    CAF_CHECK_EQUAL(ask(wish()).lease_tasks().leases_size(), 1);
  CAF_CHECK_EQUAL(desks[0]->asked.size(), 2u);
  CAF_CHECK_EQUAL(desks[1]->asked.size(), 2u);
}

CAF_TEST(all shards are asked before anybody waits for one) {
  desks[1]->leases = {"1.1.1.1"};
  CAF_CHECK_EQUAL(ask(wish(20s)).lease_tasks().leases_size(), 1);
  CAF_REQUIRE_EQUAL(desks[0]->asked.size(), 1u);
  CAF_CHECK(to_milliseconds(desks[0]->asked[0].wait()) == 0ms);
  CAF_CHECK_EQUAL(desks[1]->asked.size(), 1u);
}

CAF_TEST(all shards are watched and only the one that answers is visited) {
  auto said = request<proto::Reply>(front, wish(20s));
  for (auto& x : desks) {
    CAF_CHECK(x->waiting.size() == 1 && x->watches == 1);
    x->leases = {"1.1.1.1"};
  }
  need(request<proto::Reply>(desks[1]->handle, proto::Request{}));
  CAF_CHECK_EQUAL(need(said).lease_tasks().leases_size(), 1);
  CAF_CHECK(desks[0]->asked.size() == 2 && desks[1]->asked.size() == 3);
}

CAF_TEST(a shard whose task is gone is watched again until the time is over) {
  auto said = request<proto::Reply>(front, wish(2'500ms));
  need(request<proto::Reply>(desks[0]->handle, proto::Request{}));
  CAF_CHECK(desks[0]->watches == 2 && desks[1]->watches == 1);
  pass(2'400ms);
  CAF_CHECK(!said->value);
  pass(200ms);
  CAF_CHECK(!need(said).has_error());
  CAF_CHECK_EQUAL(need(said).lease_tasks().leases_size(), 0);
}

CAF_TEST(what a request has got before is asked for first) {
  for (auto& x : desks)
    x->leases = {"1.1.1.1"};
  desks[1]->given = {"1.1.2.1"};
  auto reply = ask(wish(20s, "r1"));
  CAF_REQUIRE_EQUAL(reply.lease_tasks().leases_size(), 1);
  CAF_CHECK_EQUAL(reply.lease_tasks().leases(0).id(), "1.1.2.1");
  CAF_CHECK_EQUAL(desks[0]->asked.size(), 1u);
  desks[1]->given.clear();
  reply = ask(wish(20s, "r2"));
  CAF_CHECK_EQUAL(reply.lease_tasks().leases(0).id(), "1.1.1.1");
  // A first request cannot have got anything before.
  auto asked = desks[0]->asked.size() + desks[1]->asked.size();
  auto first = wish(20s, "r3");
  first.set_is_first(true);
  CAF_CHECK_EQUAL(ask(first).lease_tasks().leases_size(), 1);
  CAF_CHECK_EQUAL(desks[0]->asked.size() + desks[1]->asked.size(), asked + 1);
}

CAF_TEST(a request that is recalled visits no other shard) {
  auto said = request<proto::Reply>(front, wish(20s, "r1"));
  pass(900ms);
  desks[1]->given = {"1.1.2.1"};
  auto recall = wish(0ms, "r1");
  recall.mutable_lease_tasks()->clear_kinds();
  CAF_CHECK_EQUAL(ask(recall).lease_tasks().leases_size(), 1);
  auto asked = desks[1]->asked.size();
  // This is what the waiting request does when it is recalled.
  need(request<proto::Reply>(desks[0]->handle, proto::Request{}));
  CAF_CHECK_EQUAL(need(said).lease_tasks().leases_size(), 0);
  CAF_CHECK_EQUAL(desks[1]->asked.size(), asked);
}

CAF_TEST(a shard that cannot be asked does not stop the others) {
  desks[0]->refuses = refusal(ec::not_leader, "they elect one");
  CAF_CHECK(!ask(wish()).has_error());
  desks[1]->leases = {"1.1.1.1"};
  for (auto i = 0; i < 2; ++i)
    CAF_CHECK_EQUAL(ask(wish(20s, "r")).lease_tasks().leases_size(), 1);
  desks[1]->refuses = desks[0]->refuses;
  CAF_CHECK_EQUAL(ask(wish(20s)).error().code(), number(ec::not_leader));
}

CAF_TEST(what can never be served is not asked) {
  auto x = wish();
  x.mutable_lease_tasks()->set_client("no name");
  CAF_CHECK_EQUAL(ask(x).error().code(), number(ec::invalid_argument));
  CAF_CHECK(desks[0]->asked.empty() && desks[1]->asked.empty());
}

CAF_TEST_FIXTURE_SCOPE_END()
