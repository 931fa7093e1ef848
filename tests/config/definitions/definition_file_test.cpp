// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/definitions/definition_file.hpp"

#include "runtime/flow/flow_plan.hpp"
#include "runtime/text/user_text.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <random>
#include <string>

using namespace coppice;

namespace {

constexpr auto nightly = R"(flow = "bank/nightly"
result = "{{report.result}}"

[parameters]
day = "{{date}}"
limit = 5

[defaults]
attempts = 3
timeout = "2h"

[jobs.extract]
command = "extract --day '{{day}}'"

[jobs.post]
after = "extract"
split = "{{extract.result}}"
max_failed = "0.1%"
pool = ["ledger:50"]
command = "post --part {{piece}}"

[jobs.refund]
after = ["extract"]
when = "{{limit}} > 3"
flow = "bank/refund"
with = { day = "{{day}}" }

[jobs.report]
after = "*"
run_if = "always"
attempts = 1
env = { A = "1" }
command = "report {{run}}"
)";

/// Returns the error of a file in which *to* replaces *from*.
std::string complaint(const std::string& from, const std::string& to,
                      std::string text = nightly,
                      const std::string& name = "nightly.toml") {
  auto at = text.find(from);
  CAF_REQUIRE(at != std::string::npos);
  text.replace(at, from.size(), to);
  auto file = parse_definition_file(text, name);
  auto okay = file ? file.value().check() : result<>{file.error()};
  return okay ? "" : okay.error().message;
}

} // namespace

CAF_TEST(a file has a flow with its jobs in their order) {
  auto file = parse_definition_file(nightly, "nightly.toml");
  CAF_REQUIRE(file);
  auto& flow = file.value().change.put(0);
  CAF_CHECK_EQUAL(flow.name(), "bank/nightly");
  CAF_CHECK_EQUAL(flow.parameters().at("limit"), "5");
  CAF_REQUIRE_EQUAL(flow.jobs_size(), 4);
  CAF_CHECK_EQUAL(flow.jobs(0).name(), "extract");
  CAF_CHECK_EQUAL(flow.jobs(0).task().exec().argv(2), "{{day}}");
  CAF_CHECK_EQUAL(flow.jobs(1).task().retry().attempts(), 3u);
  CAF_CHECK_EQUAL(flow.jobs(1).task().pools(0), "ledger:50");
  CAF_CHECK_EQUAL(flow.jobs(1).task().timeouts().total().seconds(), 7'200);
  CAF_CHECK(!flow.jobs(2).has_task());
  CAF_CHECK_EQUAL(flow.jobs(2).with().at("day"), "{{day}}");
  CAF_CHECK_EQUAL(flow.jobs(3).run_if(), proto::ALWAYS);
  CAF_CHECK_EQUAL(flow.jobs(3).task().retry().attempts(), 1u);
  CAF_CHECK(plan_flow(flow));
}

CAF_TEST(what is wrong is named with file line and key) {
  CAF_CHECK_EQUAL(
    complaint("after = \"extract\"", "after = \"extrakt\""),
    "nightly.toml:16: jobs.post.after: there is no job 'extrakt'; "
    "did you mean 'extract'?");
  CAF_CHECK_EQUAL(complaint("max_failed", "maxfailed"),
                  "nightly.toml:18: jobs.post.maxfailed: is not known; did you "
                  "mean 'max_failed'?");
  CAF_CHECK_EQUAL(complaint("attempts = 3", "attempts = \"many\""),
                  "nightly.toml:9: defaults.attempts: 'many' is not a whole "
                  "number from 1 to 1000");
  CAF_CHECK_EQUAL(complaint("run_if = \"always\"", "run_if = \"allways\""),
                  "nightly.toml:30: jobs.report.run_if: 'allways' is not a "
                  "rule; use one of all-succeeded, none-failed, any-succeeded, "
                  "any-failed, all-ended, always");
  auto said = complaint("[jobs.post]", "[jobs.post");
  CAF_CHECK(said.starts_with("nightly.toml:15: is not valid TOML: "));
  CAF_CHECK(said.find('\n') == std::string::npos);
  CAF_MESSAGE(said);
}

CAF_TEST(a file may be saved by any editor) {
  std::string text = "\xEF\xBB\xBF";
  for (auto c : std::string{nightly})
    text += c == '\n' ? "\r\n" : std::string{c};
  auto file
    = parse_definition_file(read_user_text(text, "").value(), "nightly.toml");
  CAF_REQUIRE(file);
  CAF_CHECK_EQUAL(file.value().change.put(0).jobs_size(), 4);
  CAF_CHECK_EQUAL(file.value().change.put(0).jobs(0).task().exec().argv_size(),
                  3);
}

CAF_TEST(a damaged file is refused or read but breaks nothing) {
  const std::string whole = R"(flow = "p/f"
[parameters]
day = "{{date}}"
[defaults]
attempts = 3
[jobs.a]
command = "x --day {{day}}"
when = ["1 < 2", "{{day}} != 'x'"]
[jobs.b]
after = ["a", "*"]
split = [1, "two", 3.5]
memory_growth = 2.5
not_before = "06:00"
with = { day = "1" }
)";
  for (auto seed : test::seeds(3'000)) {
    std::minstd_rand rng{seed};
    auto text = whole;
    for (auto n = 1 + rng() % 4; n > 0; --n) {
      auto at = rng() % text.size();
      switch (rng() % 4) {
        case 0:
          text[at] = static_cast<char>(rng() % 256);
          break;
        case 1:
          text.erase(at, 1 + rng() % 20);
          break;
        case 2:
          text.insert(at, text.substr(rng() % text.size(), rng() % 30));
          break;
        default:
          text.insert(at, 1, "{}[]\"'=.,\n#\\"[rng() % 13]);
      }
      if (text.empty())
        break;
    }
    auto parsed = parse_definition_file(text, "f.toml");
    if (!parsed)
      CAF_CHECK(parsed.error().message.starts_with("f.toml:"));
    else if (auto plan = plan_flow(parsed.value().change.put(0)); !plan)
      CAF_CHECK(!parsed.value().locate(plan.error()).message.empty());
  }
}

namespace {

constexpr auto triggers = R"([trigger."ops/rotate"]
cron = ["@daily", "0 12 * * MON-FRI"]
zone = "Europe/Berlin"
except = "holidays"
missed = "all"
within = "2h"
overlap = "replace"
jitter = "5m"
command = "logrotate '/etc/log rotate.conf'"
attempts = 1

[trigger."ops/nightly"]
every = "15m"
flow = "bank/nightly"
with = { day = "{{date}}" }

[calendar.holidays]
dates = ["2026-12-25", 2027-01-01]
)";

/// Returns the error of triggers in which *to* replaces *from*.
std::string complaint_of_triggers(const std::string& from,
                                  const std::string& to) {
  return complaint(from, to, triggers, "t.toml");
}

} // namespace

CAF_TEST(a file may have triggers and calendars) {
  auto file = parse_definition_file(triggers, "t.toml");
  CAF_REQUIRE(file);
  CAF_CHECK(file.value().check());
  auto& x = file.value().change;
  CAF_CHECK_EQUAL(x.put_size(), 0);
  CAF_REQUIRE_EQUAL(x.put_triggers_size(), 2);
  auto& first = x.put_triggers(0);
  CAF_CHECK_EQUAL(first.name(), "ops/rotate");
  CAF_CHECK_EQUAL(first.schedule().cron_size(), 2);
  CAF_CHECK_EQUAL(first.schedule().within().seconds(), 7'200);
  CAF_CHECK_EQUAL(first.schedule().missed(), proto::MISSED_ALL);
  CAF_CHECK_EQUAL(first.schedule().overlap(), proto::OVERLAP_REPLACE);
  CAF_CHECK_EQUAL(first.task().exec().argv(1), "/etc/log rotate.conf");
  auto& second = x.put_triggers(1);
  CAF_CHECK_EQUAL(second.flow(), "bank/nightly");
  CAF_CHECK(!second.has_task());
  CAF_REQUIRE_EQUAL(x.put_calendars_size(), 1);
  CAF_CHECK_EQUAL(x.put_calendars(0).dates(1), "2027-01-01");
}

CAF_TEST(a flow may have a trigger of its own) {
  auto text = std::string{nightly} + R"(
[trigger]
cron = "30 2 * * *"
zone = "Europe/Berln"
)";
  auto file = parse_definition_file(text, "nightly.toml");
  CAF_REQUIRE(file);
  auto& flow = file.value().change.put(0);
  CAF_CHECK_EQUAL(flow.trigger().cron(0), "30 2 * * *");
  auto okay = file.value().check();
  CAF_REQUIRE(!okay);
  CAF_CHECK_EQUAL(okay.error().message,
                  "nightly.toml:37: trigger.zone: there is no time zone"
                  " 'Europe/Berln'; did you mean 'Europe/Berlin'?");
}

CAF_TEST(a trigger may wait for events and start on nodes) {
  constexpr auto text = R"([trigger."ops/warm"]
on = ["service-moved", "ended:ops/rotate"]
when = "{{event.service}} == cache"
where = "every-node"
label = "disk=local"
needs = "quorum"
complete = "any"
request = "POST /s/cache/warm"
body = "{{event}}"
)";
  auto file = parse_definition_file(text, "t.toml");
  CAF_REQUIRE(file);
  auto okay = file.value().check();
  CAF_CHECK_EQUAL(okay ? "" : okay.error().message, "");
  auto& x = file.value().change.put_triggers(0);
  CAF_CHECK_EQUAL(x.schedule().on(1), "ended:ops/rotate");
  CAF_CHECK_EQUAL(x.schedule().needs(), proto::NODES_QUORUM);
  CAF_CHECK_EQUAL(x.task().labels(0), "disk=local");
  CAF_CHECK_EQUAL(x.task().request().path(), "/s/cache/warm");
  auto said = [&](const std::string& from, const std::string& to) {
    return complaint(from, to, text, "t.toml");
  };
  CAF_CHECK_EQUAL(said("service-moved", "service-moves"),
                  "t.toml:2: trigger.ops/warm.on: there is no event"
                  " 'service-moves'; did you mean 'service-moved'?");
  CAF_CHECK_EQUAL(said("{{event.service}}", "{{evnt.service}}"),
                  "t.toml:3: trigger.ops/warm.when: '{{evnt.service}}' has no"
                  " value here; write {{event.NAME}}");
  CAF_CHECK(said("/s/cache", "/cache")
              .starts_with("t.toml:8: trigger.ops/warm.request: "));
  CAF_CHECK_EQUAL(said("every-node", "all-nodes"),
                  "t.toml:4: trigger.ops/warm.where: 'all-nodes' is not valid; "
                  "use any-node, every-node or resource:SERVICE");
  CAF_CHECK_EQUAL(said("POST /s", "/s"),
                  "t.toml:8: trigger.ops/warm.request: '/s/cache/warm' is not "
                  "a method and a path, such as POST /s/cache/warm");
}

CAF_TEST(what is wrong with triggers is named with its line) {
  CAF_CHECK_EQUAL(complaint_of_triggers("0 12 * *", "0 25 * *"),
                  "t.toml:2: trigger.ops/rotate.cron: '0 25 * * MON-FRI': the"
                  " hour is 0 to 23, not 25");
  CAF_CHECK_EQUAL(complaint_of_triggers("\"all\"", "\"some\""),
                  "t.toml:5: trigger.ops/rotate.missed: 'some' is not a rule; "
                  "use one of once, skip, all");
  CAF_CHECK_EQUAL(complaint_of_triggers("2026-12-25", "2026-13-25"),
                  "t.toml:18: calendar.holidays.dates: '2026-13-25' is not a "
                  "date; write it as 2026-12-25");
  CAF_CHECK(complaint_of_triggers("ops/rotate", "rotate")
              .starts_with("t.toml:1: trigger.rotate: "));
}

CAF_TEST(defaults cannot multiply beyond a limit) {
  auto text = "defaults.label = '" + std::string(1 << 20, 'x') + "'\n";
  for (auto i = 0; i < 200; ++i)
    text += "[jobs.j" + std::to_string(i) + "]\n";
  auto file = parse_definition_file(text, "f.toml");
  CAF_REQUIRE(!file);
  CAF_CHECK(file.error().message.starts_with("f.toml:1: defaults.label: with"));
}
