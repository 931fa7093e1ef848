// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/request/conversation.hpp"

#include <caf/test/unit_test.hpp>

#include <memory>
#include <stdexcept>
#include <string>

using namespace coppice;

namespace {

proto::Request get(const std::string& id) {
  proto::Request x;
  x.mutable_get()->add_ids(id);
  return x;
}

proto::Reply saying(const std::string& text) {
  proto::Reply x;
  x.set_incomplete(text);
  return x;
}

conversation<result<std::string>> ask(std::string id, std::shared_ptr<int>) {
  auto& reply = co_await granted{get(id)};
  if (reply.incomplete() == "throw")
    throw std::runtime_error{"thrown"};
  co_return reply.incomplete();
}

conversation<proto::Reply> ask_often(int times, std::shared_ptr<int> held) {
  std::string all;
  for (auto i = 0; i < times; ++i)
    all += co_await co_await ask(std::to_string(i), held);
  co_return saying(all);
}

} // namespace

CAF_TEST(inner conversations ask in turn) {
  auto steps = ask_often(2, nullptr);
  CAF_CHECK_EQUAL(steps.next().get().ids(0), "0");
  steps.on_reply(saying("a"));
  CAF_CHECK_EQUAL(steps.next().get().ids(0), "1");
  steps.on_reply(saying("b"));
  CAF_REQUIRE(steps.is_done());
  CAF_CHECK_EQUAL(steps.answer().incomplete(), "ab");
  CAF_CHECK(ask_often(0, nullptr).is_done());
}

CAF_TEST(a refusal ends all levels) {
  auto steps = ask_often(2, nullptr);
  steps.on_reply(refusal(ec::forbidden, "no"));
  CAF_REQUIRE(steps.is_done());
  CAF_CHECK_EQUAL(steps.answer().error().message(), "no");
}

CAF_TEST(destroying the outermost conversation frees all) {
  auto held = std::make_shared<int>();
  for (auto is_refused : {false, true}) {
    auto steps = ask_often(2, held);
    steps.on_reply(is_refused ? refusal(ec::forbidden, "no") : saying("a"));
    CAF_CHECK(held.use_count() > 1);
  }
  CAF_CHECK_EQUAL(held.use_count(), 1);
}

CAF_TEST(an exception reaches the owner) {
  auto steps = ask_often(2, nullptr);
  steps.on_reply(saying("throw"));
  CAF_REQUIRE(steps.is_done());
  try {
    steps.answer();
    CAF_ERROR("nothing was thrown");
  } catch (const std::runtime_error& x) {
    CAF_CHECK_EQUAL(std::string{x.what()}, "thrown");
  }
}

CAF_TEST(a long conversation needs no deep stack) {
  auto steps = ask_often(50'000, nullptr);
  while (!steps.is_done())
    steps.on_reply(saying("a"));
  CAF_CHECK_EQUAL(steps.answer().incomplete().size(), 50'000u);
}
