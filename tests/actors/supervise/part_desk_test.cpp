// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/supervise/part_desk.hpp"

#include "actors/observed.hpp"
#include "actors/state_report.hpp"
#include "actors/supervise/supervisor.hpp"

#include <caf/test/dsl.hpp>

#include <string>
#include <vector>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

using counter_actor = api_actor::extend<caf::reacts_to<int>>;

struct counter_state {
  static constexpr const char* name = "counter";
  int sum = 0;
};

counter_actor::behavior_type
watched_counter(observed_pointer<counter_actor, counter_state> self, int from) {
  self->state.sum = from;
  self->tell
    = [self] { return "it has counted to " + std::to_string(self->state.sum); };
  self->stake = [self] {
    return self->state.sum > 1'000 ? "a long count is lost" : std::string{};
  };
  return {
    [self](const proto::Request& x) {
      proto::Reply reply;
      reply.mutable_stop()->set_node(x.stop_node().node());
      self->state.sum += 100;
      return reply;
    },
    [self](int x) { self->state.sum += x; },
  };
}

/// A SUPERVISOR with one part, which counts.
struct fixture : test_coordinator_fixture<> {
  fixture() {
    supervisor_options options;
    options.name = "s";
    options.limits = {restart_strategy::one_for_one, 2, 10s};
    supervised_child child;
    child.spec.name = "counter";
    child.start = [this]() -> result<caf::actor> {
      ++starts;
      counter = sys.spawn(watched_counter, 0);
      return caf::actor_cast<caf::actor>(counter);
    };
    top = sys.spawn(supervisor, std::move(options),
                    std::vector<supervised_child>{child});
    consume_messages();
  }

  ~fixture() override {
    self->send_exit(top, caf::exit_reason::kill);
    consume_messages();
    counter = nullptr;
  }

  proto::Reply ask(const std::vector<std::string>& path,
                   const std::function<void(proto::PartRequest&)>& what) {
    proto::Request x;
    x.mutable_part()->mutable_path()->Add(path.begin(), path.end());
    what(*x.mutable_part());
    proto::Reply out;
    auto sent = self->request(top, caf::infinite, std::move(x));
    consume_messages();
    sent.receive([&](proto::Reply& reply) { out = std::move(reply); },
                 [&](const caf::error& why) { CAF_FAIL(sys.render(why)); });
    return out;
  }

  static void inspect(proto::PartRequest& x) {
    x.set_inspect(true);
  }

  static void restart(proto::PartRequest& x) {
    x.set_restart(true);
  }

  supervisor_actor top;
  counter_actor counter;
  int starts = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(part_desk_tests, fixture)

CAF_TEST(a part says how it is) {
  self->send(counter, 3);
  self->send(counter, 4);
  consume_messages();
  auto said = ask({"counter"}, inspect).part().lines();
  CAF_REQUIRE_EQUAL(said.size(), 2);
  CAF_CHECK(said[0].find("2 messages handled") != std::string::npos
            || said[0].find("3 messages handled") != std::string::npos);
  CAF_CHECK_EQUAL(said[1], "it has counted to 7");
}

CAF_TEST(who asks for a part that is not there hears which are) {
  auto reply = ask({"counted"}, inspect);
  CAF_CHECK_EQUAL(reply.error().message(),
                  "there is no part 'counted' here; there are counter");
  reply = ask({"counter", "below"}, inspect);
  CAF_CHECK_EQUAL(reply.error().message(), "'counter' has no parts");
}

CAF_TEST(a part is started again without a failure) {
  for (auto i = 1; i < 10; ++i) {
    auto reply = ask({"counter"}, restart);
    CAF_CHECK_EQUAL(reply.part().lines(0), "is started again");
    CAF_CHECK_EQUAL(starts, i + 1);
  }
}

CAF_TEST(a part that is at work is started again only by force) {
  self->send(counter, 2'000);
  consume_messages();
  auto refused = ask({"counter"}, restart);
  CAF_CHECK_EQUAL(refused.part().would_stop(), "a long count is lost");
  CAF_CHECK_EQUAL(starts, 1);
  auto forced = ask({"counter"}, [](proto::PartRequest& x) {
    x.set_restart(true);
    x.set_force(true);
  });
  CAF_CHECK_EQUAL(forced.part().lines(0), "is started again");
  CAF_CHECK_EQUAL(starts, 2);
}

CAF_TEST(a request is handed over and its reply comes back) {
  auto reply = ask({"counter"}, [](proto::PartRequest& x) {
    x.mutable_send()->mutable_stop_node()->set_node("n");
  });
  CAF_CHECK_EQUAL(reply.part().reply().stop().node(), "n");
}

CAF_TEST(a trace has types and sizes of messages) {
  auto trace = [](proto::PartRequest& x) { x.mutable_trace(); };
  CAF_CHECK(ask({"counter"}, trace).part().messages().empty());
  proto::Request x;
  x.mutable_submit()->add_specs("a");
  x.mutable_submit()->add_specs("b");
  self->send(counter, x);
  consume_messages();
  auto reply = ask({"counter"}, trace);
  auto& seen = reply.part().messages();
  CAF_REQUIRE_EQUAL(seen.size(), 1);
  CAF_CHECK_EQUAL(seen[0].text(), "submit, 2 specs");
  CAF_CHECK_EQUAL(seen[0].to(), "counter");
  CAF_CHECK(!seen[0].sent());
}

CAF_TEST(a level that does not exist is refused) {
  auto reply = ask({}, [](proto::PartRequest& y) {
    y.mutable_log_level()->set_level("loud");
  });
  CAF_CHECK(reply.has_error());
}

CAF_TEST(a trace can follow one task through all parts) {
  auto trace
    = [](proto::PartRequest& x) { x.mutable_trace()->set_task("1.1.7"); };
  CAF_CHECK(ask({}, trace).part().filters());
  for (auto* id : {"1.1.7", "1.1.77"}) {
    proto::Request x;
    x.mutable_cancel()->add_ids(id);
    self->send(counter, x);
  }
  consume_messages();
  CAF_CHECK(ask({}, trace).part().messages_size() == 1);
}

CAF_TEST(a report of state is bounded) {
  state_report out;
  out.list("lines", std::vector<std::string>(1'000, std::string(1'000, 'x')),
           std::identity{});
  CAF_CHECK(out.text().starts_with("lines: 1000\n"));
  CAF_CHECK(out.text().ends_with("and 980 more\n"));
  CAF_CHECK(out.text().size() < 10'000);
}

CAF_TEST_FIXTURE_SCOPE_END()
