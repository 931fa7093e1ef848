// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests the errors and warnings of `apply` for definition files.

#include "config/definitions/definition_file.hpp"
#include "runtime/flow/job_maker.hpp"
#include "runtime/spec/script.hpp"
#include "runtime/trigger/definition_review.hpp"

#include <caf/test/unit_test.hpp>

#include <string>
#include <vector>

using namespace coppice;

namespace {

using list = std::vector<std::string>;

const std::string flow_header
  = "flow = 'p/f'\n[parameters]\nbank-day = 'x'\n[jobs.a]\n";

/// Returns the error for a definition file, or its warnings if it is valid.
std::string diagnostics_of(const std::string& text) {
  auto file = parse_definition_file(text, "f");
  auto okay = file ? file.value().check() : file.error();
  if (!okay)
    return "error " + okay.error().message;
  std::string out;
  for (auto& x : file.value().warnings)
    out += x + "\n";
  return out;
}

/// Checks that the diagnostics for a job with *keys* start with *beginning*, or
/// that there are none if it is empty.
void check_job(const std::string& keys, const std::string& beginning) {
  auto diagnostics = diagnostics_of(flow_header + keys);
  CAF_CHECK_EQUAL(beginning.empty() ? diagnostics
                                    : diagnostics.substr(0, beginning.size()),
                  beginning);
}

proto::Flow flow_in(const std::string& text) {
  auto file = parse_definition_file(text, "f");
  CAF_REQUIRE_EQUAL(file ? "" : file.error().message, "");
  return file.value().change.put(0);
}

/// Returns the task spec that a run submits for its first job.
proto::TaskSpec first_job(const proto::TaskSpec& run) {
  size_t work = 0;
  return *job_maker{run, "1.1.1", 1'000'000}.make(0, {}, work).value();
}

list to_list(const google::protobuf::RepeatedPtrField<std::string>& xs) {
  return {xs.begin(), xs.end()};
}

} // namespace

CAF_TEST(a job that can never start is refused) {
  check_job("command = 'x'\npool = 'db'",
            "error f:6: jobs.a.pool: is 'db'; write NAME:N");
  check_job("command = 'x'\n[defaults]\npool = 'db'",
            "error f:7: jobs.a.pool: is 'db'");
  check_job("command = 'x'\nlabel = 'gpu'",
            "error f:6: jobs.a.label: is 'gpu'");
  check_job("flow = 'p/g'\nlabel = 'gpu'", "error f:6: jobs.a.label: is 'gpu'");
  check_job("command = ''", "error f:5: jobs.a.command: is empty");
  check_job("command = 'x'\nmemory_max = '1GiB'",
            "error f:6: jobs.a.memory_max: needs 'memory'");
  check_job("command = 'x'\nbackoff = '1m'\nmax_backoff = '2s'",
            "error f:6: jobs.a.backoff: is 1m, longer");
  check_job("command = 'x'\nsplit = 2\nmax_failed = 'some'",
            "error f:7: jobs.a.max_failed: is 'some'");
  check_job("command = 'x'\nscript = 'y'",
            "error f:6: jobs.a.script: cannot be used together");
  check_job("request = 'POST /v1/tasks'",
            "error f:5: jobs.a.request: request.path must");
  check_job("command = 'x'\nwhen = 'day != x'",
            "f:6: jobs.a.when: 'day != x' compares two fixed");
  check_job("command = 'x'\nwhen = 'bank-day != x'",
            "error f:6: jobs.a.when: 'bank-day != x' compares two fixed");
  CAF_CHECK(
    diagnostics_of("[trigger.'p/t']\nevery = '1h'\ncommand = 'x'\nwhere = "
                   "'every-node'\nnode = 'a'")
      .starts_with("error f:5: trigger.p/t.node: cannot be used with 'where'"));
  CAF_CHECK(
    diagnostics_of("[trigger.'p/t']\nevery = '1h'\ncommand = 'x'\nwhere = "
                   "'every-node'\nnodes = 2")
      .starts_with("error f:5: trigger.p/t.nodes: cannot be used with"));
}

CAF_TEST(a command that needs a shell is refused) {
  for (std::string x : {">", ">>", "<", "|", "||", "&&", "&", ";", "$(", "`"})
    check_job("command = 'a " + x + " b'",
              "error f:5: jobs.a.command: '" + x
                + "' needs a shell, but none runs a command; use 'script'");
  for (std::string x : {"a>b", "a 2>&1", "a|b", "a; b", "a\n b\n >c"})
    check_job("command = '''" + x + "'''", "error f:5: jobs.a.command: ");
  CAF_CHECK(diagnostics_of("[trigger.'p/t']\nevery = '1h'\ncommand = 'a > b'")
              .starts_with("error f:3: trigger.p/t.command: '>' needs"));
}

CAF_TEST(their neighbours pass without a word) {
  for (auto* keys :
       {"command = '{{bank-day}}'\nfolder = '{{bank-day}}'",
        "command = ['a', '&&', '']", "command = 'x'\nbackoff = '5m'",
        "command = 'x'\nmemory = '1GiB'\nmemory_max = '2GiB'",
        "kind = 'later'\nmax_backoff = '1ms'",
        "request = 'GET /s/a/{{ date }}'",
        "command = 'x {{{{y}} {{.Id}}'\nsplit = 2",
        "command = 'sh -c \"echo {{date}} {{bank-day}} >a && {{run:raw}}\"'",
        "command = 'find -exec grep \"a|b\" {} \\;'",
        "command = 'pip install numpy>=2 http://a/?b=1&c=2'",
        "command = 'x {{event.a:-b > c}} {{ event.d :- }}'",
        "command = ['sh', '-c', 'echo $1', '-', '{{bank-day}}']",
        "script = 'docker ps --format {{.Id}} {{other}}'",
        "flow = 'p/g'\ntimeout = '1h'\npool = 'db:1'"})
    check_job(keys, "");
}

CAF_TEST(probable mistakes get a warning with their line) {
  check_job("command = '''rm a\ndu b'''",
            "f:5: jobs.a.command: its lines are one command");
  check_job("script = 'echo {{date}}'",
            "f:5: jobs.a.script: placeholders are not replaced in a script, so "
            "'{{date}}' stays as it is; write \"$COPPICE_DATE\"");
  check_job("command = 'x'\nstdin = '{{date}}'",
            "f:6: jobs.a.stdin: placeholders are not replaced");
  const std::string long_job = "command = 'x'\ntimeout = '30d'";
  check_job(long_job, "");
  CAF_CHECK(
    diagnostics_of("timeout = '0s'\n" + flow_header + long_job).empty());
  CAF_CHECK(diagnostics_of("timeout = '2d'\n" + flow_header + long_job)
              .starts_with("f:7: jobs.a.timeout: the whole run times out "
                           "earlier, after 2d"));
  check_job("command = 'x'\nbody = 'y'", "f:6: jobs.a.body: has no effect");
  check_job("request = 'GET /s/a'\nenv = { A = '1' }",
            "f:6: jobs.a.env: has no effect");
  check_job("flow = 'p/g'\nweight = 2", "f:6: jobs.a.weight: has no effect");
  check_job("command = 'x'\n[defaults]\nram_max = '1G'",
            "f:7: defaults.ram_max: has no effect");
  check_job("command = 'x'\nram = '64M'\n[defaults]\nram_max = '1G'", "");
}

CAF_TEST(an input from a job implies that it waits for that job) {
  const std::string first
    = "command = 'x'\noutput = 'o'\n[jobs.b]\ncommand = 'x'\n";
  auto flow = flow_in(flow_header + first
                      + "input = './a:b'\nsplit_files = 'a:o/*'\n"
                        "[defaults]\ninput = ['src', 'a:']");
  CAF_CHECK(flow.jobs(0).after().empty()
            && flow.jobs(0).task().exec().files().inputs_size() == 1);
  std::string inputs;
  for (auto& x : flow.jobs(1).task().exec().files().inputs())
    inputs += x.job() + "|" + x.path() + (x.is_split() ? " each" : " ");
  CAF_CHECK_EQUAL(inputs, "|src a|. |./a:b a|o/* each");
  CAF_CHECK(flow.jobs(1).after_size() == 1 && flow.jobs(1).after(0) == "a");
  check_job(first + "split_files = 'o/*'",
            "error f:9: jobs.b.split_files: must be JOB:");
  check_job(first + "split_files = 'a:o'\nsplit = 2",
            "error f:9: jobs.b.split_files: cannot");
  check_job(first + "input = 'a:{{piece}}'\nsplit = 2",
            "error f:9: jobs.b.input: is the same");
  check_job(first + "output = '../o'", "error f:9: jobs.b.output: is '../o'");
  check_job(first + "output = 'o'\nfolder = '/'",
            "error f:10: jobs.b.folder: cannot");
  check_job("command = 'x'\n[jobs.b]\ncommand = 'x'\ninput = 'a:o'",
            "error f:8: jobs.b.input: the job 'a' has no 'output'");
  check_job("command = 'x'\nexclude = 'o'", "");
  check_job(first + "[defaults]\nexclude = 'p'", "");
}

CAF_TEST(what is read differently than it looks gets a warning) {
  check_job("command = 'x {{bank-day - 1d}}'",
            "f:5: jobs.a.command: the braces around 'bank-day' stay");
  check_job("command = 'x'\nenv = { A = '{{event.a[0]}}' }",
            "f:6: jobs.a.env: the braces around 'event.a' stay");
  check_job("command = 'A=1 x'",
            "f:5: jobs.a.command: 'A=1' is treated as the program name");
  check_job("command = 'x'\nwhen = '{{bank-day}} == a or b'",
            "f:6: jobs.a.when: '{{bank-day}} == a or b' compares with all of");
  check_job("command = 'x'\n[jobs.b]\nafter = 'a'\ncommand = 'x'\nwhen = "
            "'{{a.state}} == SUCCEEDED'",
            "f:9: jobs.b.when: '{{a.state}} == SUCCEEDED' names no state");
  auto with_parameter = [](const std::string& line) {
    return diagnostics_of("flow = 'p/f'\n[parameters]\n" + line
                          + "\n[jobs.a]\nscript = 'x'\nenv = { own = '1' }");
  };
  CAF_CHECK(with_parameter("PATH = '/data'").find("scripts do not get")
            != std::string::npos);
  CAF_CHECK(with_parameter("b = '{{a}}'").find("each run must give")
            != std::string::npos);
  CAF_CHECK(with_parameter("own = '2'").find("hides the parameter")
            != std::string::npos);
}

CAF_TEST(a script that needs an item fails without one) {
  auto flow
    = flow_in(flow_header + "script = 'rm -r a/$COPPICE_ITEM'\nsplit = 2");
  size_t work = 0;
  job_maker maker{start_flow(flow, {}, {}, {}).value(), "1.1.1", 1'000'000};
  CAF_CHECK(!maker.make(0, {}, work));
}

CAF_TEST(a stored flow starts whatever apply would say about it) {
  auto flow = flow_in(flow_header
                      + "command = ['a', '&&', 'b']\nwhen = 'stage != prod'");
  auto nothing = [](auto&) { return nullptr; };
  CAF_CHECK(
    first_job(start_flow(flow, {}, {}, nothing).value()).exec().argv_size()
    == 3);
  auto warnings = warnings_of_stored(flow, nothing);
  CAF_REQUIRE(warnings.size() == 2);
  CAF_CHECK(warnings[1].starts_with("jobs.a.command: '&&'"));
  CAF_CHECK(warnings[0].starts_with("jobs.a.when: "));
}

CAF_TEST(a job replaces only the defaults that it contradicts) {
  auto flow = flow_in(flow_header + R"(command = 'x'
label = ['size=big', 'zone!=b', 'gpu!=yes']
pool = 'db:4'
env = { A = 'own' }
[jobs.b]
request = 'GET /s/a'
[defaults]
label = ['size=small', 'zone!=a', 'gpu=yes', 'os=linux']
pool = ['db:1', 'disk:2']
env = { A = '1', B = '2' })");
  auto& task = flow.jobs(0).task();
  CAF_CHECK(
    to_list(task.labels())
    == (list{"zone!=a", "os=linux", "size=big", "zone!=b", "gpu!=yes"}));
  CAF_CHECK(to_list(task.pools()) == (list{"disk:2", "db:4"}));
  CAF_CHECK(task.exec().env().at("A") == "own"
            && task.exec().env().at("B") == "2");
  CAF_CHECK(flow.jobs(1).task().has_request());
}

CAF_TEST(the options of a job reach the flows inside it) {
  auto outer
    = flow_in(flow_header
              + "flow = 'p/g'\ntimeout = '1h'\nlabel = 'gpu=yes'\npool = "
                "'db:1'\nnode = 'w'\nmax_failed = 1");
  auto middle = flow_in("flow = 'p/g'\n[jobs.a]\nflow = 'p/h'");
  auto inner = flow_in("flow = 'p/h'\n[parameters]\nday = "
                       "'x'\n[jobs.a]\ncommand = 'x'\npool = 'disk:2'");
  flow_finder find
    = [&](auto& name) { return name == "p/g" ? &middle : &inner; };
  auto run = first_job(start_flow(outer, {}, {}, find).value());
  CAF_CHECK(outer.jobs(0).may_fail());
  CAF_CHECK(run.timeouts().total().seconds() == 3'600);
  auto task = first_job(first_job(run));
  CAF_CHECK(to_list(task.labels()) == list{"gpu=yes"});
  CAF_CHECK(to_list(task.pools()) == (list{"disk:2", "db:1"}));
  CAF_CHECK(task.node() == "w");
  (*middle.mutable_jobs(0)->mutable_with())["dya"] = "1";
  CAF_CHECK(check_new_definition(middle, find).error().message
            == "jobs.a.with: p/h has no parameter 'dya'; did you mean 'day'?");
}

CAF_TEST(a script gets its values in the environment) {
  auto flow = flow_in(flow_header + "script = 'echo {{date}}'");
  flow_parameters given;
  given["bank-day"] = "it's {{date}} $x";
  auto task = first_job(start_flow(flow, given, {86'400}, {}).value());
  CAF_CHECK(task.exec().script() == "echo {{date}}");
  CAF_CHECK(task.exec().env().at("bank_day") == "it's {{date}} $x");
  CAF_CHECK(task.exec().env().at("COPPICE_DATE") == "1970-01-02");
}

CAF_TEST(the first line of a script says what runs it) {
  CAF_CHECK(interpreter_of("ls\n#!/bin/bash") == (list{"sh", "-e"}));
  CAF_CHECK(interpreter_of("\n  #! /bin/bash\r\nls") == list{"/bin/bash"});
  CAF_CHECK(interpreter_of("#!/usr/bin/env -S python3 -u ")
            == (list{"/usr/bin/env", "-S python3 -u"}));
  CAF_CHECK(first_line_of_script("#!/bin/sh\n\n  ls\n") == "ls");
  CAF_CHECK(first_line_of_script("cd a\nls") == "cd a ...");
}
