// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/command_words.hpp"
#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <array>
#include <cstdlib>
#include <fstream>
#include <random>
#include <string>
#include <vector>

using namespace coppice;

namespace {

using list = std::vector<std::string>;

list words_of(const std::string& text) {
  return parse_words(text).value();
}

/// Returns a random command line that exercises the POSIX rules for quotes and
/// backslashes, and contains nothing that a shell would expand.
std::string random_line(std::minstd_rand& rng) {
  auto some = [&](const list& parts) {
    std::string out;
    for (auto n = rng() % 5; n > 0; --n)
      out += parts[rng() % parts.size()];
    return out;
  };
  std::string out;
  for (auto n = rng() % 6; n > 0; --n) {
    out += some({"a", "ä", " ", "\t", "\\\n", "\\ ", "\\\\", "\\'", "\\\"",
                 "\\$", "\\a", "\\&", "="});
    out += rng() % 2 == 0
             ? "'" + some({"a", " ", "\n", "\\", "\"", "$", "`", "&&"}) + "'"
             : '"'
                 + some({"a", " ", "\n", "'", "\\\n", "\\\\", "\\\"", "\\$",
                         "\\`", "\\a", ">"})
                 + '"';
  }
  return out;
}

} // namespace

CAF_TEST(quotes backslashes and line ends mean what they mean to dash) {
  test::temp_folder folder;
  std::minstd_rand rng{1};
  list lines;
  std::ofstream script{folder.path() / "script"};
  for (auto i = 0; i < 3'000; ++i)
    script << "printf '[%s]' first " << lines.emplace_back(random_line(rng))
           << "\nprintf '\\0'\n";
  script.close();
  auto command = "cd '" + folder.path().string() + "' && dash script >said";
  CAF_REQUIRE(std::system(command.c_str()) == 0);
  std::ifstream dash_output{folder.path() / "said"};
  for (auto& line : lines) {
    std::string wanted;
    std::getline(dash_output, wanted, '\0');
    std::string for_windows;
    for (auto c : line)
      for_windows += c == '\n' ? "\r\n" : std::string{c};
    for (auto& text : {line, for_windows}) {
      auto parsed = parse_command_line("first " + text + "\n").value();
      std::string found;
      for (auto& word : parsed.words)
        found += "[" + word + "]";
      CAF_REQUIRE_EQUAL(found, wanted);
      CAF_REQUIRE_EQUAL(parsed.shell_operator, "");
    }
  }
}

CAF_TEST(what a shell would expand stays as it is) {
  CAF_CHECK(words_of("\n a #b $c * “d e”\n\n")
            == (list{"a", "#b", "$c", "*", "d e"}));
}

CAF_TEST(a placeholder is never split) {
  CAF_CHECK(words_of("a {{ date }} --to={{date - 1d}}.csv")
            == (list{"a", "{{ date }}", "--to={{date - 1d}}.csv"}));
  CAF_CHECK(words_of("{{json .}} {{{{ x }}")
            == (list{"{{json", ".}}", "{{{{", "x", "}}"}));
}

CAF_TEST(operators without quotes are noticed) {
  constexpr std::array<std::pair<const char*, const char*>, 12> cases{{
    {"rm a && du b", "&&"},
    {"a|b", "|"},
    {"a 2>&1", ">"},
    {"a <b", "<"},
    {"a; b", ";"},
    {"a &", "&"},
    {"a $(date)", "$("},
    {"rm a\ndu b", "\n"},
    {"a '&&' \\> \"|\"", ""},
    {"curl http://a/?b=1&c=2;d", ""},
    {"find -exec a {} \\;", ""},
    {"\na \\\n b\n", ""},
  }};
  for (auto [text, wanted] : cases) {
    auto found = parse_command_line(text).value().shell_operator;
    CAF_CHECK_EQUAL(found, wanted);
  }
}
