// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/links/cluster_link.hpp"

#include "actors/replies.hpp"
#include "tests/actors/fake_finder.hpp"
#include "tests/actors/later_answer.hpp"

#include <caf/actor_cast.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/test/dsl.hpp>

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

namespace {

/// A DIRECTORY: what it was asked, and what it answers.
struct manager {
  std::vector<proto::Request> asked;
  /// Answers in turn. The last one is repeated; without any it stays silent.
  std::vector<proto::Reply> says;
  api_actor handle;
};

using manager_ptr = std::shared_ptr<manager>;

api_actor::behavior_type fake_directory(api_actor::pointer self,
                                        const manager_ptr& x) {
  return {
    [=](const proto::Request& request) -> caf::result<proto::Reply> {
      auto promise = self->make_response_promise<proto::Reply>();
      auto n = x->asked.size();
      x->asked.push_back(request);
      if (!x->says.empty())
        promise.deliver(x->says[std::min(n, x->says.size() - 1)]);
      return promise;
    },
  };
}

struct fixture : test_coordinator_fixture<> {
  ~fixture() override {
    end(link);
    end(finder);
    for (auto& x : all)
      end(x->handle);
    consume_messages();
  }

  template <class Handle>
  void end(Handle& x) {
    if (x)
      self->send_exit(x, caf::exit_reason::kill);
    x = nullptr;
  }

  manager_ptr make_manager(std::vector<proto::Reply> says = {}) {
    auto x = std::make_shared<manager>();
    x->says = std::move(says);
    x->handle = sys.spawn(fake_directory, x);
    all.push_back(x);
    return x;
  }

  /// Starts a link on the node of a manager.
  manager_ptr start_local(std::vector<proto::Reply> says = {}) {
    auto x = make_manager(std::move(says));
    start_remote({x});
    return x;
  }

  /// Starts a link on a node that has to look for managers.
  void start_remote(const std::vector<manager_ptr>& xs = {}) {
    for (auto& x : xs)
      reach(x);
    finder = sys.spawn(fake_finder, reachable);
    cluster_link_options options;
    options.finder = finder;
    link = sys.spawn(cluster_link, options);
    consume_messages();
  }

  /// Makes a manager available to the finder.
  void reach(const manager_ptr& x) {
    reachable->push_back(caf::actor_cast<directory_actor>(x->handle));
  }

  later_reply ask(const proto::Request& x) {
    auto result = ask_for_later(sys, link, x);
    consume_messages();
    return result;
  }

  void pass(std::chrono::milliseconds time) {
    while (time.count() > 0) {
      auto step = std::min<std::chrono::milliseconds>(time, 25ms);
      time -= step;
      sched.advance_time(step);
      consume_messages();
    }
  }

  static proto::Request read() {
    proto::Request x;
    x.mutable_products();
    return x;
  }

  static proto::Request submit(const char* product) {
    proto::TaskSpec spec;
    spec.set_product(product);
    proto::Request x;
    x.mutable_submit()->add_specs(spec.SerializeAsString());
    return x;
  }

  static proto::Request append() {
    proto::Request x;
    x.mutable_journal()->mutable_change()->mutable_append();
    return x;
  }

  /// Returns a request that must not be repeated.
  static proto::Request retry() {
    proto::Request x;
    x.mutable_retry();
    return x;
  }

  static proto::Request lease(const char* id) {
    auto x = recall(id);
    x.mutable_lease_tasks()->add_kinds("noop");
    return x;
  }

  static proto::Request recall(const char* id) {
    proto::Request x;
    x.mutable_lease_tasks()->set_client("c1");
    x.mutable_lease_tasks()->set_request_id(id);
    return x;
  }

  static proto::Reply products() {
    proto::Reply x;
    x.mutable_products();
    return x;
  }

  static proto::Reply journal() {
    proto::Reply x;
    x.mutable_journal();
    return x;
  }

  /// Returns whether there is exactly one answer, a refusal with that code.
  static bool refused(const later_reply& x, ec code) {
    return x->size() == 1
           && x->front().error().code() == static_cast<uint32_t>(code);
  }

  static bool answered(const later_reply& x) {
    return x->size() == 1 && !x->front().has_error();
  }

  managers_ptr reachable = std::make_shared<std::vector<directory_actor>>();
  std::vector<manager_ptr> all;
  manager_finder finder;
  cluster_link_impl link;
};

const auto no_leader = refusal(ec::not_leader, "they elect one");

const auto lost = refusal(ec::deadline_exceeded, "nobody knows");

} // namespace

CAF_TEST_FIXTURE_SCOPE(cluster_link_tests, fixture)

CAF_TEST(an answer of the cluster is the answer) {
  auto m = start_local({products()});
  auto x = ask(read());
  CAF_REQUIRE_EQUAL(x->size(), 1u);
  CAF_CHECK(x->front().has_products());
  CAF_CHECK_EQUAL(m->asked.size(), 1u);
}

CAF_TEST(a refusal that does not pass is the answer) {
  auto m = start_local({refusal(ec::fenced, "another one owns it")});
  auto x = ask(append());
  CAF_CHECK(refused(x, ec::fenced));
  CAF_CHECK_EQUAL(m->asked.size(), 1u);
}

CAF_TEST(many requests without a leader are each repeated at their own pace) {
  auto m = start_local({no_leader});
  std::vector<later_reply> xs;
  for (auto i = 0; i < 20; ++i)
    xs.push_back(ask(read()));
  pass(4s);
  // Five times a second, and a little more often at first.
  CAF_CHECK_LESS(m->asked.size(), 25 * xs.size());
  CAF_CHECK(xs.front()->empty());
}

CAF_TEST(while managers elect a leader they are asked again) {
  auto m = start_local({no_leader, no_leader, products()});
  auto x = ask(read());
  CAF_CHECK(x->empty());
  pass(100ms);
  CAF_CHECK(answered(x));
  CAF_CHECK_EQUAL(m->asked.size(), 3u);
}

CAF_TEST(a change of a journal is asked again while nobody leads) {
  auto m = start_local({no_leader, journal()});
  auto x = ask(append());
  pass(100ms);
  CAF_CHECK(answered(x));
  CAF_CHECK_EQUAL(m->asked.size(), 2u);
}

CAF_TEST(an election that takes too long is the answer) {
  auto m = start_local({no_leader});
  auto x = ask(read());
  pass(4s);
  CAF_CHECK(x->empty());
  pass(2s);
  CAF_CHECK(refused(x, ec::not_leader));
  CAF_CHECK(m->asked.size() < 30u);
}

CAF_TEST(a request for tasks that is recalled is not asked again) {
  auto m = start_local({no_leader});
  auto x = ask(lease("r1"));
  auto y = ask(lease("r2"));
  ask(recall("r1"));
  CAF_CHECK(answered(x));
  CAF_CHECK(y->empty());
}

CAF_TEST(a recalled request is not asked again if its manager is lost) {
  auto first = make_manager();
  auto second = make_manager();
  start_remote({first, second});
  auto x = ask(lease("r1"));
  auto y = ask(lease("r2"));
  ask(recall("r1"));
  CAF_CHECK(x->empty());
  end(first->handle);
  pass(100ms);
  CAF_CHECK_EQUAL(x->size(), 1u);
  CAF_CHECK(y->empty());
  auto asks_for = [&](const char* id) {
    return std::any_of(second->asked.begin(), second->asked.end(),
                       [&](auto& z) {
                         return z.lease_tasks().request_id() == id
                                && z.lease_tasks().kinds_size() > 0;
                       });
  };
  CAF_CHECK(!asks_for("r1"));
  CAF_CHECK(asks_for("r2"));
}

CAF_TEST(a recall reaches the manager that has the request) {
  auto first = make_manager();
  auto second = make_manager({products()});
  start_remote({first, second});
  ask(lease("r1"));
  // After a slow answer, the link asks another manager.
  proto::Request poll;
  poll.mutable_services()->set_wait_ms(0);
  ask(poll);
  pass(4s);
  ask(read());
  CAF_REQUIRE_EQUAL(second->asked.size(), 1u);
  ask(recall("r1"));
  for (auto& x : {first, second}) {
    auto& last = x->asked.back().lease_tasks();
    CAF_CHECK_EQUAL(last.request_id(), "r1");
    CAF_CHECK(last.kinds().empty());
  }
}

CAF_TEST(what must not happen twice reaches a leader once) {
  auto m = start_local({no_leader, lost, products()});
  auto x = ask(retry());
  pass(1s);
  CAF_CHECK(refused(x, ec::deadline_exceeded));
  CAF_CHECK_EQUAL(m->asked.size(), 2u);
}

CAF_TEST(the owner of a journal hears that nobody knows of an append) {
  auto m = start_local({lost, journal()});
  auto x = ask(append());
  pass(1s);
  CAF_CHECK(refused(x, ec::deadline_exceeded));
  CAF_CHECK_EQUAL(m->asked.size(), 1u);
}

CAF_TEST(a cluster that says nothing is given up) {
  auto m = start_local();
  auto x = ask(read());
  pass(27s);
  CAF_CHECK(x->empty());
  pass(2s);
  CAF_CHECK(refused(x, ec::deadline_exceeded));
  CAF_CHECK_EQUAL(m->asked.size(), 1u);
}

CAF_TEST(who waits for news of services is not kept by a manager that is stuck) {
  auto a = make_manager();
  auto b = make_manager({products()});
  start_remote({a, b});
  proto::Request poll;
  poll.mutable_services()->set_wait_ms(2'000);
  auto x = ask(poll);
  pass(4900ms);
  CAF_CHECK(x->empty());
  pass(200ms);
  CAF_CHECK(refused(x, ec::deadline_exceeded));
  // The next request goes to another manager.
  CAF_CHECK(answered(ask(read())));
  CAF_CHECK_EQUAL(b->asked.size(), 1u);
}

CAF_TEST(a manager is looked for until there is one) {
  start_remote();
  auto x = ask(retry());
  pass(1s);
  CAF_CHECK(x->empty());
  auto m = make_manager({products()});
  reach(m);
  pass(300ms);
  CAF_CHECK(answered(x));
  CAF_CHECK_EQUAL(m->asked.size(), 1u);
}

CAF_TEST(without a manager the answer comes after its patience) {
  start_remote();
  auto first = ask(read());
  pass(3s);
  auto second = ask(append());
  pass(2100ms);
  CAF_CHECK(refused(first, ec::unreachable));
  // Each request has its own patience.
  CAF_CHECK(second->empty());
  pass(3s);
  CAF_CHECK(refused(second, ec::unreachable));
}

CAF_TEST(another manager is asked when one knows no leader) {
  auto a = make_manager({no_leader});
  auto b = make_manager({products()});
  start_remote({a, b});
  auto x = ask(read());
  pass(100ms);
  CAF_CHECK(answered(x));
  CAF_CHECK_EQUAL(a->asked.size(), 1u);
}

CAF_TEST(what was asked at a manager that went down is answered) {
  auto a = make_manager();
  auto b = make_manager({products()});
  start_remote({a, b});
  auto question = ask(read());
  auto change = ask(retry());
  CAF_REQUIRE_EQUAL(a->asked.size(), 2u);
  end(a->handle);
  pass(100ms);
  CAF_CHECK(answered(question));
  CAF_CHECK(refused(change, ec::deadline_exceeded));
  CAF_REQUIRE_EQUAL(b->asked.size(), 1u);
  CAF_CHECK(b->asked[0].has_products());
}

CAF_TEST(what was asked at the last manager is answered after its patience) {
  auto a = make_manager();
  start_remote({a});
  auto question = ask(read());
  reachable->clear();
  end(a->handle);
  pass(4s);
  CAF_CHECK(question->empty());
  pass(2s);
  CAF_CHECK(refused(question, ec::unreachable));
}

CAF_TEST(a manager that goes down after the patience answers at once) {
  auto a = make_manager();
  start_remote({a});
  auto question = ask(read());
  auto change = ask(append());
  pass(10s);
  end(a->handle);
  consume_messages();
  CAF_CHECK(refused(question, ec::unreachable));
  // The change may have happened.
  CAF_CHECK(refused(change, ec::deadline_exceeded));
}

CAF_TEST(a manager that lost the lead may still answer what it was asked) {
  auto a = make_manager();
  start_remote({a});
  auto change = ask(retry());
  a->says = {no_leader, no_leader, products()};
  auto question = ask(read());
  pass(200ms);
  CAF_CHECK(answered(question));
  // The earlier request was not lost, so it still waits for its answer.
  CAF_CHECK(change->empty());
  pass(30s);
  CAF_CHECK(refused(change, ec::deadline_exceeded));
}

CAF_TEST(submits that come together share a request but not its outcome) {
  auto x = start_local();
  ask(submit("p")); // Stays unanswered.
  auto& items = *x->says.emplace_back().mutable_submit()->mutable_items();
  *items.Add()->mutable_error() = no_leader.error();
  items.Add()->set_id("1.1.2");
  auto first = ask(submit("p"));
  auto second = ask(submit("p"));
  pass(2ms);
  CAF_REQUIRE(x->asked.size() == 2 && first->empty() && answered(second));
  CAF_CHECK(x->asked[1].submit().specs_size() == 2);
  CAF_CHECK(second->front().submit().items(0).id() == "1.1.2");
  x->says[0].Clear();
  x->says[0].mutable_submit()->add_items()->set_id("1.1.3");
  pass(25ms);
  CAF_REQUIRE(x->asked.size() == 3 && answered(first));
  CAF_CHECK(x->asked[2].submit().specs_size() == 1);
  CAF_CHECK(first->front().submit().items(0).id() == "1.1.3");
}

CAF_TEST(a later refusal of a submit does not hide its accepted tasks) {
  proto::Reply half;
  half.mutable_submit()->add_items()->set_id("1.1.1");
  *half.mutable_submit()->add_items()->mutable_error() = no_leader.error();
  start_local({half, no_leader});
  auto both = submit("p");
  both.MergeFrom(submit("q"));
  auto reply = ask(both);
  pass(6s);
  CAF_REQUIRE(answered(reply));
  CAF_CHECK(reply->front().SerializeAsString() == half.SerializeAsString());
}

CAF_TEST(shared submits keep to one product and to their limit) {
  auto x = start_local();
  std::vector<later_reply> replies{ask(submit("q")), ask(submit("q"))};
  for (auto i = 0; i < 201; ++i)
    replies.push_back(ask(submit("p")));
  pass(2ms);
  std::string sizes;
  for (auto& request : x->asked)
    sizes += std::to_string(request.submit().specs_size()) + ' ';
  CAF_CHECK_EQUAL(sizes, "1 200 1 1 ");
  replies.push_back(ask(submit("p")));
  reachable->clear();
  end(x->handle);
  pass(30s);
  for (auto& reply : replies)
    CAF_CHECK(reply->size() == 1 && reply->front().has_error());
}

CAF_TEST_FIXTURE_SCOPE_END()
