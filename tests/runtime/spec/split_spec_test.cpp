// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/split_spec.hpp"

#include "runtime/spec/pool_rule.hpp"
#include "runtime/spec/spec_check.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

namespace {

constexpr size_t max_payload = size_t{1} << 20;

proto::TaskSpec job() {
  proto::TaskSpec x;
  x.set_kind("exec");
  x.set_idempotency_key("k");
  x.mutable_delay()->set_seconds(5);
  x.mutable_exec()->add_argv("import");
  x.mutable_exec()->add_argv("{{item}}/{{piece}} of {{pieces}}");
  (*x.mutable_exec()->mutable_env())["PART"] = "p{{piece}}";
  x.mutable_split()->add_items("a b");
  x.mutable_split()->add_items("c");
  return x;
}

std::string complaint(const proto::TaskSpec& x, size_t most = max_payload) {
  auto checked = check_split(x, most);
  return checked ? "" : checked.error().message;
}

bool complains(const proto::TaskSpec& x, const std::string& about) {
  auto said = complaint(x);
  CAF_MESSAGE(said);
  return said.find(about) != std::string::npos;
}

uint32_t may_fail(const std::string& text, uint32_t pieces) {
  proto::Split x;
  x.set_count(pieces);
  x.set_max_failed(text);
  return count_may_fail(x);
}

} // namespace

CAF_TEST(an empty list may use its items anywhere) {
  proto::TaskSpec x;
  x.set_kind("exec");
  x.mutable_exec()->add_argv("{{item}}");
  x.mutable_split();
  CAF_CHECK(check_split(x, 1'000));
}

CAF_TEST(a piece keeps a date form that was stored as text) {
  proto::TaskSpec x;
  x.set_text("{{ date:%Y }} {{item}}");
  x.mutable_split()->add_items("a");
  CAF_CHECK(split_spec{x}.piece(0).text() == "{{ date:%Y }} a");
}

CAF_TEST(a piece has a spec like any other task) {
  auto x = split_spec{job()}.piece(1);
  CAF_CHECK(!x.has_split() && !x.has_delay() && x.idempotency_key().empty());
  CAF_CHECK_EQUAL(x.exec().argv(1), "c/1 of 2");
  auto& env = x.exec().env();
  CAF_CHECK_EQUAL(env.at("PART"), "p1");
  CAF_CHECK_EQUAL(env.at("COPPICE_PIECE"), "1");
  CAF_CHECK_EQUAL(env.at("COPPICE_PIECES"), "2");
  CAF_CHECK_EQUAL(env.at("COPPICE_ITEM"), "c");
}

CAF_TEST(some pieces may fail or a share of them) {
  CAF_CHECK_EQUAL(may_fail("", 100), 0u);
  CAF_CHECK_EQUAL(may_fail("3", 100), 3u);
  CAF_CHECK_EQUAL(may_fail("29%", 100), 29u);
  CAF_CHECK_EQUAL(may_fail("0.1 %", 1'000), 1u);
  CAF_CHECK_EQUAL(may_fail("0.1%", 999), 0u);
}

CAF_TEST(what makes no sense is refused with its name) {
  CAF_CHECK_EQUAL(complaint(job()), "");
  auto x = job();
  x.mutable_exec()->add_argv("{{itme}}");
  CAF_CHECK(complains(x, "exec.argv has '{{itme}}', which is not known"));
  x = job();
  x.mutable_exec()->add_argv("{{item:-x}}");
  CAF_CHECK(complains(x, "exec.argv has '{{item:-x}}', which is not known"));
  x = job();
  x.mutable_split()->clear_items();
  x.mutable_split()->set_count(3);
  CAF_CHECK(complains(x, "split has no items"));
  x = job();
  x.mutable_split()->set_count(3);
  CAF_CHECK(complains(x, "cannot both be given"));
  x = job();
  for (auto* text : {"-1", "1.5", "101%", "few", "nan", "1e99"}) {
    x.mutable_split()->set_max_failed(text);
    CAF_CHECK(complains(x, "split.max_failed"));
  }
  x = job();
  x.mutable_split()->add_items(std::string(20'000, 'x'));
  CAF_CHECK(complains(x, "split.items[2] is longer than 16 KiB"));
}

CAF_TEST(no piece becomes larger than a task may be) {
  auto x = job();
  x.mutable_split()->add_items(std::string(10'000, 'x'));
  for (auto i = 0; i < 20; ++i)
    x.mutable_exec()->add_argv("{{item}}");
  CAF_CHECK(complains(x, "") && complaint(x).empty());
  CAF_CHECK(!complaint(x, 100'000).empty());
}

CAF_TEST(a pool is a name and a number) {
  auto pool = parse_pool("db:5");
  CAF_REQUIRE(pool);
  CAF_CHECK_EQUAL(pool.value().name(), "db");
  CAF_CHECK_EQUAL(pool.value().places(), 5u);
  for (auto* text : {"", "db", "db:", "db:0", ":5", "db:x", "db:-1", "d b:5",
                     "db:5 ", "db:1000001", "db:99999999999"})
    CAF_CHECK(!parse_pool(text));
  proto::TaskSpec x;
  x.add_pools("db:5");
  x.add_pools("disk:1");
  CAF_CHECK(check_pools(x));
  x.add_pools("db:7");
  CAF_CHECK(!check_pools(x));
}

CAF_TEST(the rules of a spec are read without the rest) {
  auto x = job();
  x.mutable_retry()->set_attempts(7);
  x.mutable_timeouts()->mutable_total()->set_seconds(9);
  auto rules = peek_rules(x.SerializeAsString()).value();
  CAF_CHECK_EQUAL(rules.kind(), "exec");
  CAF_CHECK_EQUAL(rules.retry().attempts(), 7u);
  CAF_CHECK_EQUAL(rules.timeouts().total().seconds(), 9);
  CAF_CHECK(!rules.has_split() && !rules.has_exec());
  CAF_CHECK(!peek_rules(x.SerializeAsString() + "\x12\x7F"));
}
