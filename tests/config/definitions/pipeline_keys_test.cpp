// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests `each`, `piece_name` and `reuse`, from a file to the spec of a piece.

#include "config/definitions/definition_changes.hpp"
#include "config/definitions/definition_file.hpp"
#include "runtime/flow/job_maker.hpp"
#include "runtime/flow/reuse_key.hpp"
#include "runtime/spec/piece_turns.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/text/strings.hpp"

#include <caf/test/unit_test.hpp>

#include <set>
#include <string>
#include <vector>

using namespace coppice;

namespace {

const std::string first_job = R"(flow = 'p/f'
[jobs.a]
split = ['{"s": "x"}', '{"s": "y"}']
piece_name = '{{item.s}}'
script = 'true'
output = 'o'
)";

/// Returns the error for a second job, from its key on; empty if there is none.
std::string refusal_of(const std::string& keys) {
  auto file = parse_definition_file(first_job + "[jobs.b]\n" + keys, "f");
  auto okay = file ? file.value().check() : file.error();
  return okay
           ? ""
           : okay.error().message.substr(okay.error().message.find(": ") + 2);
}

void check_refused(const std::string& keys, const std::string& beginning) {
  CAF_CHECK_EQUAL(refusal_of(keys).substr(0, beginning.size()), beginning);
}

proto::Flow parse_flow(const std::string& text) {
  auto file = parse_definition_file(text, "f");
  auto okay = file ? file.value().check() : file.error();
  CAF_REQUIRE_EQUAL(okay ? "" : okay.error().message, "");
  return file.value().change.put(0);
}

proto::TaskSpec make_job(const std::string& text, uint32_t place,
                         const job_end& earlier = {}) {
  size_t work = 0;
  job_maker maker{start_flow(parse_flow(text), {}, {}, {}).value(), "1.1.1",
                  1'000'000};
  return *maker.make(
                 place, [&](uint32_t, bool) { return earlier; }, work)
            .value();
}

/// Returns the variables of the second piece of a job, or of the job itself.
std::string variables_of(const std::string& keys, bool is_stored = false) {
  auto x = make_job(
    "flow = 'p/f'\n[parameters]\nP = '1'\n[jobs.a]\noutput = 'o'\n" + keys, 0);
  if (is_stored) {
    auto item = x.split().items(1);
    x.mutable_split()->clear_items();
    x.mutable_split()->set_count(2);
    x.mutable_split()->set_stored_items("list");
    x = split_spec{x}.piece(1);
    CAF_CHECK_EQUAL(piece_number(x), 1u);
    CAF_CHECK(give_item(x, item).has_value());
  } else if (x.has_split()) {
    x = split_spec{x}.piece(1);
  }
  std::set<std::string> names;
  for (auto& [name, value] : x.exec().env())
    names.insert(name.substr(name.find('_') + 1));
  return join(names, " ");
}

} // namespace

CAF_TEST(the default for reuse reaches only commands with outputs and no secret) {
  auto flow = parse_flow(R"(flow = 'p/f'
[defaults]
reuse = true
[jobs]
a = { command = 'x', output = 'o' }
b = { command = 'x' }
c = { command = 'x', output = 'o', secret = 'S' }
d = { command = 'x', output = 'o', reuse = false }
e = { kind = 'noop' }
f = { flow = 'p/g' }
)");
  for (auto& job : flow.jobs())
    CAF_CHECK_EQUAL(job.task().reuse() || job.options().reuse(),
                    job.name() == "a");
}

CAF_TEST(any other job with reuse is refused) {
  for (std::string keys : {"command = 'x'", "command = 'x'\nfolder = '/a'",
                           "kind = 'noop'", "flow = 'p/g'"})
    check_refused(keys + "\nreuse = true",
                  "jobs.b.reuse: is only for a command");
  check_refused("command = 'x'\noutput = 'o'\nsecret = 'S'\nreuse = true",
                "jobs.b.reuse: cannot be used with 'secret'");
}

CAF_TEST(only the jobs of flows have these keys) {
  auto job = make_job(first_job, 0);
  CAF_CHECK(!check_outside_flow(job));
  job.mutable_split()->clear_piece_name();
  CAF_CHECK(check_outside_flow(job).has_value());
  job.set_reuse(true);
  CAF_CHECK(!check_outside_flow(job));
  auto file = parse_definition_file(
    "[trigger.'p/t']\nevery = '1h'\ncommand = 'x'\noutput = 'o'\nreuse = true",
    "f");
  CAF_REQUIRE(!file);
  CAF_CHECK(file.error().message.contains("reuse"));
}

CAF_TEST(each needs jobs with the same pieces) {
  const std::string each = "command = 'x'\neach = 'a'\n";
  CAF_CHECK_EQUAL(refusal_of(each
                             + "input = 'a:{{item.s}}.bam'\n[jobs.c]\ncommand "
                               "= 'x'\neach = ['b', 'a']"),
                  "");
  check_refused("command = 'x'\neach = 'z'",
                "jobs.b.each: there is no job 'z'");
  check_refused("command = 'x'\neach = ['a', 'a']", "jobs.b.each: must name");
  check_refused("flow = 'p/g'\neach = 'a'",
                "jobs.b.each: a job that runs a flow");
  check_refused(each + "split = 2", "jobs.b.each: gives the job its pieces");
  check_refused(each + "piece_name = '{{piece}}'",
                "jobs.b.each: gives the job its pieces");
  check_refused(each + "run_if = 'always'", "jobs.b.each: cannot be used");
  check_refused(each + "after = '*'", "jobs.b.each: cannot be used");
  check_refused(each + "readonly_input = 'a:o'",
                "jobs.b.readonly_input: differs for each piece");
  check_refused("command = 'x'\n[jobs.c]\ncommand = 'x'\neach = 'b'",
                "jobs.c.each: the job 'b' has no pieces");
  const std::string both = "[jobs.c]\ncommand = 'x'\nsplit = "
                           "2\n[jobs.d]\ncommand = 'x'\neach = ['b', 'c']";
  CAF_CHECK_EQUAL(refusal_of("command = 'x'\nsplit = 2\n" + both), "");
  check_refused("command = 'x'\nsplit = 3\n" + both,
                "jobs.d.each: 'b' and 'c' do not have the same");
}

CAF_TEST(a job with each has no values of the jobs that still run) {
  check_refused("command = 'x {{a.result}}'\neach = 'a'",
                "jobs.b.command: '{{a.result}}' may have no value yet");
  const std::string second = "command = 'x'\neach = 'a'\nafter = "
                             "'z'\n[jobs.z]\ncommand = 'x'\n[jobs.c]\n";
  check_refused(second + "command = 'x {{a.state}}'\neach = 'b'",
                "jobs.c.command: '{{a.state}}' may have no value yet");
  CAF_CHECK_EQUAL(refusal_of(second + "command = 'x {{z.result}}'\neach = 'b'"),
                  "");
  CAF_CHECK_EQUAL(
    refusal_of(second + "command = 'x {{a.result}}'\nafter = 'b'"), "");
}

CAF_TEST(names of pieces must be usable and different) {
  for (auto [keys, why] :
       {std::pair{"piece_name = '{{piece}}'", "needs 'table'"},
        {"split = 2\npiece_name = 'n'", "two pieces"},
        {"split = '{{a.result}}'\nafter = 'a'\npiece_name = 'n'",
         "is the same"},
        {"split = 2\npiece_name = '{{piece}}{{run}}'", "has '{{run}}'"},
        {"split = ['a', 'a']\npiece_name = '{{item}}'", "two pieces"},
        {"split = ['a']\npiece_name = '{{item.s}}'", "the item is not a row"},
        {"split = ['a/b']\npiece_name = '{{item}}'", "'a/b' cannot name"}})
    check_refused(std::string{"command = 'x'\n"} + keys,
                  std::string{"jobs.b.piece_name: "} + why);
  for (auto* name : {"007", "S_1.a-b+c", "Größe"})
    CAF_CHECK(check_piece_name(name).has_value());
  for (auto* name :
       {"", "..", ".a", "-a", "a b", "a,b", "a:b", "a*", "a\n", "\xff"})
    CAF_CHECK(!check_piece_name(name));
  CAF_CHECK(check_piece_name(std::string(128, 'a')).has_value());
  CAF_CHECK(!check_piece_name(std::string(129, 'a')));
}

CAF_TEST(a job with each copies the split that its first job got) {
  auto text = first_job
              + "max_failed = 1\n[jobs.b]\ncommand = 'x {{item}}'\neach = "
                "'a'\ninput = 'a:o'";
  auto split = make_job(text, 0).split();
  CAF_CHECK(split.is_followed());
  split.add_items("made at run time");
  auto job
    = make_job(text, 1, {.id = "1.1.2", .read_split = [&] { return split; }});
  CAF_CHECK(has_piece_turns(job) && !job.split().is_followed());
  CAF_CHECK_EQUAL(job.split().items_size(), 3);
  CAF_CHECK_EQUAL(job.split().piece_name(), "{{item.s}}");
  CAF_CHECK_EQUAL(job.split().max_failed(), "");
  CAF_CHECK_EQUAL(join(job.split().each(), " "), "a");
  CAF_CHECK(job.exec().files().inputs(0).is_each());
}

CAF_TEST(a job with reuse gets only the variables that identify it
         or that it names) {
  CAF_CHECK_EQUAL(variables_of("script = 'x'\nsplit = ['a', 'b']"),
                  "DATE ITEM P PIECE PIECES RUN TIME");
  const std::string plain = "reuse = true\nscript = 'x'\n";
  CAF_CHECK_EQUAL(variables_of(plain), "P");
  CAF_CHECK_EQUAL(variables_of(plain + "split = 2"), "P PIECE");
  CAF_CHECK_EQUAL(variables_of(plain + "split = ['a', 'b']"), "ITEM P");
  CAF_CHECK_EQUAL(variables_of("reuse = true\nscript = 'x ${COPPICE_DATE}'"),
                  "DATE P");
  CAF_CHECK_EQUAL(
    variables_of("reuse = true\ncommand = ['sh', '-c', 'x $COPPICE_TASK_ID']"),
    "RUN");
  const std::string rows = "reuse = true\nsplit = ['{\"s\": 1}', '{\"s\": "
                           "2}']\npiece_name = '{{item.s}}'\n";
  for (auto is_stored : {false, true}) {
    CAF_CHECK_EQUAL(variables_of(rows + "script = 'x'", is_stored), "P");
    CAF_CHECK_EQUAL(
      variables_of(rows + "script = 'x $COPPICE_PIECES $COPPICE_ITEM'",
                   is_stored),
      "ITEM P PIECES");
  }
}

CAF_TEST(a job awaits the jobs whose files and results it does not take) {
  auto flow = start_flow(parse_flow(first_job + R"([jobs]
files = { command = 'x', output = 'o' }
value = { command = 'x' }
tested = { command = 'x' }
plain = { command = 'x' }
last = { command = 'x {{value.result}} {{plain.state}}', after = '*', input = 'files:o', when = '{{tested.result}} == 1' }
)"),
                         {}, {}, {})
                .value()
                .flow()
                .flow();
  auto names = join(awaited_jobs(flow, 5), " ", [&](uint32_t i) {
    return flow.jobs(static_cast<int>(i)).name();
  });
  CAF_CHECK_EQUAL(names, "a plain tested");
}

CAF_TEST(a comparison of flows names these keys) {
  auto old = parse_flow(first_job);
  auto flow = old;
  auto& job = *flow.mutable_jobs(0);
  job.add_each("z");
  job.mutable_task()->set_reuse(true);
  job.mutable_task()->mutable_split()->set_piece_name("{{piece}}");
  job.mutable_task()->mutable_split()->set_stored_items("list");
  CAF_CHECK_EQUAL(join(describe_changes(old, flow), "; "),
                  "job a changes each, piece_name, reuse, table");
}
