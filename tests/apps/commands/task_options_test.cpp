// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/task_options.hpp"

#include "apps/commands/task/exec_spec.hpp"
#include "config/definitions/definition_file.hpp"
#include "runtime/json/proto_json.hpp"
#include "runtime/spec/kind_table.hpp"
#include "runtime/spec/option_fields.hpp"
#include "runtime/spec/spec_check.hpp"
#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <fstream>
#include <map>
#include <string>
#include <vector>

using namespace coppice;

namespace {

const std::map<std::string_view, std::string> sample_values{
  {"priority", "-3"},
  {"label", "gpu=yes"},
  {"node", "w1"},
  {"exclude_node", "w2, w3"},
  {"retry_on", "loss"},
  {"attempt_timeout", "2h"},
  {"warn_signal", "USR1"},
  {"warn_before", "5m"},
  {"weight", "2"},
  {"pool", "db:5"},
  {"attempts", "7"},
  {"backoff", "5m"},
  {"max_backoff", "1h"},
  {"final_errors", "2, stalled"},
  {"timeout", "30d"},
  {"stall_timeout", "0s"},
  {"no_answer", "2h"},
  {"keep", "90d"},
  {"gitignore", "true"},
  {"env", "A=b=c"},
  {"folder", "/srv"},
  {"secret", "TOKEN"},
  {"stdin", "text"},
  {"memory", "4G"},
  {"memory_growth", "1.5"},
  {"memory_max", "8GB"},
  {"cpus", "4"},
  {"ram", "512m"},
  {"ram_max", "64Gi"},
  {"gpus", "2"},
  {"input", "src"},
  {"readonly_input", "data"},
  {"output", "*.csv"},
  {"exclude", "*.log"},
  {"exclude_from", ".gitignore"},
  {"setup", "a.yml"},
  {"setup_input", "wheels"},
  {"image", "r.example/a:1"},
  {"image_login", "LOGIN"},
  {"resume", "state"},
  {"resume_every", "90s"},
  {"continue_on", "85"},
  {"stop_signal", "sigusr1"},
  {"preemptible", "true"},
  {"nodes", "4"},
  {"mpi", "true"},
  {"stop_timeout", "2m"}};

/// Returns an option that the option *key* requires; empty if it requires none.
std::string prerequisite_of(std::string_view key) {
  auto all = option_fields();
  auto row = std::ranges::find(all, key, &option_field::key);
  CAF_REQUIRE(row != all.end());
  return std::string{row->requires_any[0]};
}

std::string flag_of(std::string key) {
  std::ranges::replace(key, '_', '-');
  return "--" + key;
}

std::string prerequisite_value(const std::string& key) {
  return key == "ram" || key == "memory" ? "1GiB" : sample_values.at(key);
}

proto::TaskSpec from_command_line(const option_field& x, std::string value) {
  test::temp_folder folder;
  if (flag_name(x) == "stdin") {
    std::ofstream{folder.path() / "in"} << value;
    value = folder.path() / "in";
  }
  std::vector<std::string> words{"--" + flag_name(x), "--", "true"};
  if (x.value.shape != option_shape::flag)
    words[0] += "=" + value;
  for (auto key = prerequisite_of(x.key); !key.empty();
       key = prerequisite_of(key))
    words.insert(words.begin(), flag_of(key) + "=" + prerequisite_value(key));
  boost::program_options::options_description known;
  declare_run_options(known);
  return exec_spec(parse_arguments(words, known, true).value()).value();
}

std::string toml_lines_for(const option_field& x, std::string value) {
  auto equals = value.find('=');
  value = x.value.shape == option_shape::table
            ? "{ " + value.substr(0, equals) + " = '" + value.substr(equals + 1)
                + "' }"
            : "'" + value + "'";
  auto out = std::string{x.key} + " = " + value + "\n";
  for (auto key = prerequisite_of(x.key); !key.empty();
       key = prerequisite_of(key))
    out += key + " = '" + prerequisite_value(key) + "'\n";
  return out;
}

proto::TaskSpec from_file(const std::string& text) {
  auto file = parse_definition_file(text, "f");
  auto okay = file ? file.value().check() : file.error();
  CAF_REQUIRE_EQUAL(okay ? "" : okay.error().message, "");
  auto& all = file.value().change;
  return all.put().empty() ? all.put_triggers(0).task()
                           : all.put(0).jobs(0).task();
}

} // namespace

CAF_TEST(each option gives the same spec in all four places) {
  CAF_REQUIRE(sample_values.size() == task_option_table().size());
  const std::string job = "[jobs.a]\ncommand = 'true'\n";
  auto without = to_json(from_file("flow = 'p/f'\n" + job));
  for (auto& x : task_option_table()) {
    auto spec = from_command_line(x, sample_values.at(x.key));
    CAF_CHECK(check_spec(spec, 0, 1'000, built_in_kinds()).has_value());
    CAF_CHECK(has_option(spec, x.key));
    auto wanted = to_json(spec);
    CAF_CHECK(wanted != without);
    auto line = toml_lines_for(x, sample_values.at(x.key));
    for (auto& text :
         {"flow = 'p/f'\n" + job + line,
          "flow = 'p/f'\n[defaults]\n" + line + job,
          "[trigger.'p/t']\nevery = '1h'\ncommand = 'true'\n" + line}) {
      auto found = to_json(from_file(text));
      CAF_CHECK_EQUAL(found, wanted);
    }
  }
}

CAF_TEST(the command line refuses an option without the one it requires) {
  boost::program_options::options_description known;
  declare_run_options(known);
  for (auto& x : task_option_table()) {
    if (prerequisite_of(x.key).empty())
      continue;
    auto flag = "--" + flag_name(x);
    auto word = x.value.shape == option_shape::flag
                  ? flag
                  : flag + "=" + sample_values.at(x.key);
    auto spec
      = exec_spec(parse_arguments({word, "--", "true"}, known, true).value());
    CAF_REQUIRE(!spec);
    CAF_CHECK(spec.error().message.starts_with(
      flag + " only works with " + flag_of(prerequisite_of(x.key))));
  }
}

CAF_TEST(a job overrules the memory of the defaults) {
  auto of = [](const std::string& ram) {
    return from_file("flow = 'p/f'\n[defaults]\nram = '64M'\nram_max = '1G'\n"
                     "[jobs.a]\ncommand = 'true'\nram = '"
                     + ram + "'")
      .exec()
      .resources();
  };
  CAF_CHECK(of("1.5 GB").ram_bytes() == 1'536u << 20
            && of("1.5G").ram_max_bytes() == 0);
  CAF_CHECK(of("none").ByteSizeLong() == 0);
}
