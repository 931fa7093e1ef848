// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/status/survey.hpp"

#include <caf/test/unit_test.hpp>

#include <functional>

using namespace coppice;

namespace {

/// Answers all questions, and returns how many there were.
int answer(survey& x,
           const std::function<proto::Reply(const proto::Request&)>& f) {
  auto n = 0;
  for (auto open = x.questions(); !open.empty(); open = x.questions())
    for (auto& question : open) {
      x.take(question, f(question));
      ++n;
    }
  return n;
}

/// Answers for a cluster with one worker, a task that nothing can run, and two
/// pages of triggers.
proto::Reply say(const proto::Request& x) {
  proto::Reply out;
  if (x.has_shards()) {
    out.mutable_shards()->add_shards()->set_leader("a");
  } else if (x.has_nodes()) {
    auto& node = *out.mutable_nodes()->add_nodes();
    node.set_worker(true);
    node.set_state("healthy");
  } else if (x.has_counts()) {
    auto& item = *out.mutable_counts()->add_items();
    item.add_first("1.1.1");
    item.add_first("1.1.2");
  } else if (x.has_explain()) {
    out.mutable_explain()->set_stuck(x.explain().id() == "1.1.1");
    out.mutable_explain()->add_lines("no node has gpu=yes");
  } else if (x.has_triggers()) {
    auto& y = *out.mutable_triggers();
    auto is_first = x.triggers().after().empty();
    y.add_triggers()->set_next_ms(is_first ? 2'000 : 1'000);
    y.set_next(is_first ? "p/t" : "");
  } else if (x.has_managers()) {
    out.mutable_managers();
  } else if (x.has_services()) {
    out.mutable_services();
  } else {
    out.mutable_regenerations();
  }
  return out;
}

} // namespace

CAF_TEST(one look has what is wrong and what comes next) {
  survey x{1'000};
  CAF_CHECK_EQUAL(answer(x, say), 12);
  auto status = x.status();
  CAF_REQUIRE_EQUAL(status.concerns_size(), 1);
  CAF_CHECK_EQUAL(status.concerns(0).about(), "/v1/tasks/1.1.1");
  CAF_REQUIRE_EQUAL(status.next_size(), 2);
  CAF_CHECK_EQUAL(status.next(0).due_ms(), 1'000);
  survey without{1'000, false};
  CAF_CHECK_EQUAL(answer(without, say), 11);
}

CAF_TEST(where nobody leads nobody is waited for) {
  survey x{1'000};
  auto n = answer(x, [](const proto::Request& question) {
    auto reply = say(question);
    if (reply.has_shards())
      reply.mutable_shards()->mutable_shards(0)->clear_leader();
    return reply;
  });
  CAF_CHECK_EQUAL(n, 2);
  CAF_CHECK_EQUAL(x.status().concerns(0).weight(), proto::Concern::TROUBLE);
}

CAF_TEST(what cannot be had is told and the rest as well) {
  survey x{1'000};
  answer(x, [](const proto::Request& question) {
    if (!question.has_services() && !question.has_explain())
      return say(question);
    proto::Reply refused;
    refused.mutable_error()->set_message("not at this time");
    return refused;
  });
  CAF_REQUIRE_EQUAL(x.refusals().size(), 1u);
  auto status = x.status();
  CAF_REQUIRE_EQUAL(status.concerns_size(), 1);
  CAF_CHECK_EQUAL(status.concerns(0).text(), "not at this time");
  CAF_CHECK_EQUAL(status.work_size(), 1);
}
