// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/news_desk.hpp"

#include <caf/test/dsl.hpp>

#include <limits>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

struct cluster {
  bool answers = true;
  bool is_cut_off = false;
  int asked = 0;
};

/// Answers with the starts of a node that crashes again and again.
void add_crashes(const proto::EventsRequest& x, proto::EventsReply& out) {
  for (auto number = x.after() + 1; number <= 5; ++number) {
    auto& event = *out.add_events();
    event.set_number(number);
    event.set_kind(proto::Event::REGISTERED);
    event.set_node("n1");
    event.set_incarnation(number);
    event.set_at_ms(std::numeric_limits<int64_t>::max());
  }
}

api_actor::behavior_type fake_cluster(api_actor::pointer,
                                      const std::shared_ptr<cluster>& x) {
  return {
    [x](const proto::Request& request) {
      ++x->asked;
      proto::Reply out;
      if (!x->answers)
        out.mutable_error()->set_message("nobody leads");
      else if (request.has_shards())
        out.mutable_shards()->add_shards()->set_leader("a");
      else if (request.has_nodes())
        out.mutable_nodes()->add_nodes()->set_name("n1");
      else if (request.has_events())
        add_crashes(request.events(), *out.mutable_events());
      else
        out.mutable_managers();
      out.set_is_cut_off(request.has_nodes() && x->is_cut_off);
      return out;
    },
  };
}

/// A reader that receives everything at once.
struct page : http::exchange {
  explicit page(std::string& to) : text(to) {}

  void respond(http::response) override {}

  void open(http::response x) override {
    text += std::to_string(x.status) + "\n";
  }

  void send(std::string part, listener done) override {
    text += part;
    done(true);
  }

  void close() override {
    text += "closed";
  }

  bool is_open() const override {
    return true;
  }

  std::string& text;
};

struct fixture : test_coordinator_fixture<> {
  fixture() {
    to = sys.spawn(fake_cluster, known);
    news_desk_options options;
    options.cluster = to;
    desk = sys.spawn(news_desk, options);
  }

  ~fixture() override {
    self->send_exit(desk, caf::exit_reason::kill);
    self->send_exit(to, caf::exit_reason::kill);
    consume_messages();
  }

  void follow(std::string& text, std::function<bool()> may_go_on) {
    self->send(desk, std::make_shared<news_reader>(
                       news_reader{std::make_shared<page>(text),
                                   std::move(may_go_on), "followChanges"}));
    consume_messages();
  }

  /// Returns what has arrived since the last call.
  std::string wait(std::string& text) {
    text.clear();
    advance_time(1s);
    consume_messages();
    return text;
  }

  std::shared_ptr<cluster> known = std::make_shared<cluster>();
  api_actor to;
  news_desk_actor desk;
};

const auto always = [] { return true; };

} // namespace

CAF_TEST_FIXTURE_SCOPE(news_desk_tests, fixture)

CAF_TEST(an incomplete list of nodes is a separate event) {
  known->is_cut_off = true;
  std::string text;
  follow(text, always);
  CAF_CHECK(text.find("event: staleNodes\ndata: {") != text.npos);
  CAF_CHECK(text.find("event: nodes") == text.npos);
  known->is_cut_off = false;
  wait(text);
  CAF_CHECK(text.find("event: staleNodes\ndata: null") != text.npos);
  CAF_CHECK(text.find("event: nodes") != text.npos);
}

CAF_TEST(however many look the cluster is asked once) {
  std::string first;
  std::string second;
  follow(first, always);
  CAF_CHECK(first.starts_with("200\n"));
  wait(first);
  auto alone = known->asked;
  follow(second, always);
  CAF_CHECK(second.find("event: nodes\ndata: {\"nodes\":[{\"name\":\"n1\",")
            != std::string::npos);
  CAF_CHECK_EQUAL(known->asked, alone);
  wait(first);
  auto once = known->asked - alone;
  wait(first);
  CAF_CHECK_EQUAL(known->asked, alone + 2 * once);
  CAF_CHECK_EQUAL(wait(second), "event: tick\ndata: {\"ageMs\":0}\n\n");
}

CAF_TEST(events are news and tell which nodes crash) {
  std::string text;
  follow(text, always);
  CAF_CHECK(text.find("has crashed 4 times") != std::string::npos);
  // The second look knows the events as well, but they are no news.
  CAF_CHECK_EQUAL(wait(text), "event: tick\ndata: {\"ageMs\":0}\n\n");
}

CAF_TEST(while nobody answers what was known stays and grows old) {
  std::string text;
  follow(text, always);
  wait(text);
  known->answers = false;
  wait(text);
  CAF_CHECK_EQUAL(wait(text), "event: tick\ndata: {\"ageMs\":2000}\n\n");
}

CAF_TEST(who may not look any more is told nothing and nobody looks then) {
  std::string text;
  auto may = std::make_shared<bool>(true);
  follow(text, [may] { return *may; });
  wait(text);
  *may = false;
  CAF_CHECK_EQUAL(wait(text), "closed");
  wait(text);
  auto before = known->asked;
  wait(text);
  CAF_CHECK_EQUAL(known->asked, before);
}

CAF_TEST_FIXTURE_SCOPE_END()
