// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests that `apply` reports the key and line number of an invalid task option.

#include "config/definitions/definition_file.hpp"
#include "config/node/task_options.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <string>
#include <vector>

using namespace coppice;

namespace {

/// An option with a value that must be refused.
struct mistake {
  std::string key;
  std::string value;
  /// Further TOML lines: options that conflict with this one or that it
  /// requires.
  std::string context_lines{};

  std::string lines() const {
    return key + " = " + value + "\n" + context_lines + "\n";
  }
};

std::string list_of(int count, const std::string& prefix) {
  std::string out = "[";
  for (auto i = 1; i <= count; ++i)
    out += "'" + prefix + std::to_string(i) + "',";
  return out + "]";
}

const std::vector<mistake> mistakes{
  {"priority", "10"},
  {"label", "'gpu'"},
  {"label", list_of(17, "a!=")},
  {"node", "'a b'"},
  {"exclude_node", "'a b'"},
  {"exclude_node", "'a'", "node = 'a'"},
  {"retry_on", "'sometimes'"},
  {"retry_on", "'never'", "preemptible = true"},
  {"attempt_timeout", "'soon'"},
  {"warn_signal", "'USR1'"},
  {"warn_signal", "'LOUD'", "attempt_timeout = '1h'"},
  {"warn_before", "'1m'", "attempt_timeout = '1h'"},
  {"weight", "1001"},
  {"pool", "'db'"},
  {"pool", "['db:1', 'db:2']"},
  {"attempts", "0"},
  {"backoff", "'1m'", "max_backoff = '2s'"},
  {"max_backoff", "'soon'"},
  {"max_backoff", "'1ms'"},
  {"final_errors", "''"},
  {"timeout", "'-1s'"},
  {"stall_timeout", "'soon'"},
  {"keep", "'long'"},
  {"no_answer", "'soon'"},
  {"cpus", "0"},
  {"ram", "'1K'"},
  {"ram_max", "'much'"},
  {"gpus", "1", "env = { CUDA_VISIBLE_DEVICES = '0' }"},
  {"input", "'a/**'"},
  {"input", list_of(65, "a")},
  {"readonly_input", "'a/**'"},
  {"output", "'../x'"},
  {"output", "'{{unknown}}'"},
  {"exclude", "'**'", "output = 'o'"},
  {"exclude_from", "{ a = 'b' }"},
  {"gitignore", "'maybe'"},
  {"resume", "'../x'"},
  {"resume", "'a/**/b'"},
  {"resume", "'{{unknown}}'"},
  {"resume", list_of(65, "a")},
  {"resume_every", "'often'"},
  {"continue_on", "256"},
  {"stop_signal", "'KILL'"},
  {"stop_timeout", "'2d'"},
  {"preemptible", "'maybe'"},
  {"nodes", "1001"},
  {"mpi", "'maybe'"},
  {"nodes", "2", "mpi = true\nimage = 'r.example/a'"},
  {"nodes", "2", "preemptible = true"},
  {"env", R"({ 'A B' = "\u0000" })"},
  {"env", "{ A = '{{unknown}}' }"},
  {"secret", "'db password'"},
  {"secret", "'A'", "env = { A = '1' }"},
  {"secret", list_of(300, "S")},
  {"folder", "'/a'", "output = 'o'"},
  {"folder", "'{{unknown}}'"},
  {"stdin", "['a']"},
  {"memory", "'much'"},
  {"memory_growth", "0.5", "memory = '1G'"},
  {"memory_growth", "2"},
  {"memory_max", "'1G'"},
  {"memory_max", "'1G'", "memory = '2G'"},
  {"setup", "'Dockerfile'"},
  {"setup", "''"},
  {"setup_input", "'a'"},
  {"setup_input", "''", "setup = 'a.yml'"},
  {"image", "'r.example/a'", "setup = 'a.yml'"},
  {"image", "'oci-archive:'"},
  {"image_login", "'A'"},
  {"image_login", "'a b'", "image = 'r.example/a'"},
};

const std::string job = "[jobs.a]\ncommand = 'x'\n";

/// Returns the error message for a definition file that contains *text*.
std::string error_in(const std::string& text) {
  auto file = parse_definition_file(text, "f");
  auto okay = file ? file.value().check() : file.error();
  return okay ? "accepted" : okay.error().message;
}

/// Checks that the error for *text* begins with *start*, and that it does not
/// mention internal field paths such as `exec.`.
void check_error(const std::string& text, const std::string& start) {
  auto found = error_in(text);
  auto found_start = found.substr(0, start.size());
  CAF_CHECK_EQUAL(found_start, start);
  for (auto* path : {"exec.", "retry.", "timeouts."})
    CAF_CHECK(found.find(path) == std::string::npos);
}

} // namespace

CAF_TEST(each option has a sample mistake) {
  for (auto& x : task_option_table())
    CAF_CHECK(std::ranges::count(mistakes, x.key, &mistake::key) > 0);
}

CAF_TEST(a mistake in a job has its key and line) {
  for (auto& x : mistakes)
    check_error("flow = 'p/f'\n" + job + x.lines(),
                "f:4: jobs.a." + x.key + ": ");
  check_error("flow = 'p/f'\n" + job + "ram_max = '1G'\nram = '2G'",
              "f:4: jobs.a.ram_max: ");
}

CAF_TEST(a mistake in a trigger has its key and line) {
  for (auto& x : mistakes)
    check_error("[trigger.'p/t']\nevery = '1h'\ncommand = 'x'\n" + x.lines(),
                "f:4: trigger.p/t." + x.key + ": ");
  check_error("[trigger.'p/t']\nevery = '1h'\nflow = 'p/f'\nweight = 2",
              "f:4: trigger.p/t.weight: this trigger starts a flow");
}

CAF_TEST(a mistake in the defaults has its key and line) {
  for (auto& x : mistakes) {
    auto text = "flow = 'p/f'\n[defaults]\n" + x.lines() + job;
    // A value that does not parse is rejected before the defaults are merged
    // into any job.
    std::string section
      = parse_definition_file(text, "f") ? "jobs.a." : "defaults.";
    check_error(text, "f:3: " + section + x.key + ": ");
  }
}

CAF_TEST(a list from both the defaults and a job has the line of its mistake) {
  auto check = [](const std::string& key, const std::string& good,
                  const std::string& bad) {
    auto flow = [&](const std::string& in_defaults, const std::string& in_job) {
      return "flow = 'p/f'\n[defaults]\n" + key + " = " + in_defaults + "\n"
             + job + key + " = " + in_job;
    };
    check_error(flow(bad, good), "f:3: jobs.a." + key + ": ");
    check_error(flow(good, bad), "f:6: jobs.a." + key + ": ");
  };
  check("label", "'a=b'", "'gpu'");
  check("pool", "'a:1'", "'db'");
  check("secret", "'A'", "'a b'");
  check("output", "'a'", "'../a'");
  check("env", "{ A = 'a' }", "{ B = '{{unknown}}' }");
}

CAF_TEST(a mistake in a job that runs a flow has its key and line) {
  for (auto& x : mistakes)
    for (auto* key :
         {"attempts", "label", "node", "pool", "priority", "timeout"})
      if (x.key == key)
        check_error("flow = 'p/f'\n[jobs.a]\nflow = 'p/g'\n" + x.lines(),
                    "f:4: jobs.a." + x.key + ": ");
}

CAF_TEST(split_files is not confused with input) {
  auto flow
    = "flow = 'p/f'\n" + job + "output = 'o'\n[jobs.b]\ncommand = 'x'\n";
  check_error(flow + "input = 'i'\nsplit_files = 'a:../o'",
              "f:8: jobs.b.split_files: ");
  check_error(flow + "input = '**'\nsplit_files = 'a:o'",
              "f:7: jobs.b.input: ");
}

CAF_TEST(a warning about exclude_from has its key and line) {
  auto file
    = parse_definition_file("flow = 'p/f'\n" + job + "exclude_from = 'a'", "f");
  CAF_REQUIRE(file && file.value().warnings.size() == 1);
  CAF_CHECK(file.value().warnings[0].starts_with("f:4: jobs.a.exclude_from: "));
}
