// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/metrics_desk.hpp"

#include <caf/test/dsl.hpp>

#include <functional>
#include <string>
#include <utility>
#include <vector>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

using pending_replies = std::vector<caf::typed_response_promise<proto::Reply>>;

/// A fake cluster that holds each request until the test replies to it.
api_actor::behavior_type slow_cluster(api_actor::pointer self,
                                      pending_replies* open,
                                      std::function<void()>* next_action) {
  return {
    [=](const proto::Request&) -> caf::result<proto::Reply> {
      // Only the actor that made a promise may deliver it, so the test passes
      // the delivery in as a function.
      if (auto f = std::exchange(*next_action, nullptr)) {
        f();
        return proto::Reply{};
      }
      return open->emplace_back(self->make_response_promise<proto::Reply>());
    },
  };
}

struct scraper : http::exchange {
  void respond(http::response x) override {
    page = std::move(x.body);
  }

  void open(http::response) override {}

  void send(std::string, listener) override {}

  void close() override {}

  bool is_open() const override {
    return true;
  }

  /// Returns whether the page begins with the gateway's part and has *line*.
  bool got(const std::string& line) const {
    return page.starts_with("own\n")
           && page.find('\n' + line + '\n') != page.npos;
  }

  std::string page;
};

struct fixture : test_coordinator_fixture<> {
  fixture() {
    cluster = sys.spawn(slow_cluster, &open, &next_action);
    handler = sys.spawn(metrics_desk, metrics_desk_options{cluster});
  }

  ~fixture() override {
    open.clear();
    self->send_exit(handler, caf::exit_reason::kill);
    self->send_exit(cluster, caf::exit_reason::kill);
    consume_messages();
  }

  /// Starts a scrape, and returns the object that receives its page.
  std::shared_ptr<scraper> ask() {
    auto x = std::make_shared<scraper>();
    self->send(handler,
               std::make_shared<scrape>(scrape{x, {200, {}, {}, "own\n"}}));
    consume_messages();
    return x;
  }

  void pass(std::chrono::milliseconds time) {
    advance_time(time);
    consume_messages();
  }

  /// Replies to a pending query for the consensus groups, naming *leader* as
  /// the leader of the cluster group.
  void reply_with_leader(size_t query_index, const std::string& leader) {
    proto::Reply x;
    auto& group = *x.mutable_shards()->add_shards();
    group.set_group("cluster");
    group.set_leader(leader);
    next_action = [&] { open.at(query_index).deliver(std::move(x)); };
    caf::anon_send(cluster, proto::Request{});
    consume_messages();
  }

  /// The requests that the cluster has not answered yet.
  pending_replies open;
  std::function<void()> next_action;
  api_actor cluster;
  metrics_desk_actor handler;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(metrics_desk_tests, fixture)

CAF_TEST(scrapes share one reading which ends at once without a leader) {
  auto first = ask();
  auto second = ask();
  CAF_REQUIRE(open.size() == 1);
  reply_with_leader(0, "");
  CAF_CHECK(first->got("coppice_group_has_leader{group=\"cluster\"} 0"));
  CAF_CHECK(first->got("coppice_cluster_up 0"));
  CAF_CHECK_EQUAL(first->page, second->page);
}

CAF_TEST(all questions together have one deadline) {
  auto x = ask();
  pass(1'500ms);
  reply_with_leader(0, "a");
  pass(499ms);
  CAF_CHECK(x->page.empty());
  pass(1ms);
  CAF_CHECK(x->got("coppice_group_has_leader{group=\"cluster\"} 1"));
  CAF_CHECK(x->got("coppice_cluster_up 0"));
}

CAF_TEST(a late answer is not taken for that of the next scrape) {
  auto first = ask();
  pass(2s);
  CAF_CHECK(first->got("coppice_cluster_up 0"));
  auto second = ask();
  reply_with_leader(0, "");
  CAF_CHECK(second->page.empty());
  reply_with_leader(1, "");
  CAF_CHECK(second->got("coppice_cluster_up 0"));
}

CAF_TEST_FIXTURE_SCOPE_END()
