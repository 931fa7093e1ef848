// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/output/output_end.hpp"

#include "runtime/text/utf8.hpp"

#include <caf/test/unit_test.hpp>

#include <random>
#include <string>
#include <utility>
#include <vector>

using namespace coppice;

namespace {

std::optional<proto::LogReply> read_from(uint64_t offset, bool has_ended,
                                         const std::string& data = "7890") {
  proto::OutputEnd x;
  x.set_size(10);
  x.set_data(data);
  proto::LogRequest what;
  what.set_offset(offset);
  return read_kept_output(x, what, has_ended);
}

} // namespace

CAF_TEST(the line is the error and not what follows it) {
  std::vector<std::pair<std::string, std::string>> samples{
    {"", ""},
    {"one\ntwo\r\n\n  \n", "two"},
    {"Traceback (most recent call last):\n  File \"x\"\nValueError: no\n",
     "ValueError: no"},
    {"Exception in thread \"main\" A\n\tat a.b(A.java:1)\nCaused by: B: full\n"
     "\tat a.c(A.java:2)\n\t... 1 more\n",
     "Caused by: B: full"},
    {"Error: ENOENT\n    at open (node:fs:1) {\n  errno: -2\n}\n\nNode.js "
     "v18\n",
     "Error: ENOENT"},
    {"  File \"x\"\n    f()\nx.ValueError: 2 faults\nprice\n  See the manual\n",
     "x.ValueError: 2 faults"},
    {"Error: no module 'a'\nRequire stack:\n- /n.js\n    at load (x:1)\n",
     "Error: no module 'a'"},
    {"  File \"x\"\nValueError: \nAll fits failed.\nWhy\n",
     "ValueError: All fits failed."},
    {"Error: tried again\nno disk\n", "no disk"},
    {"no disk\ncoppice: killed the processes\n", "no disk"},
    {"coppice: the only line\n", "coppice: the only line"},
    {"10%\r20%\r\x1b[1;31mbroken\x1b[0m\n=====\n", "broken"},
    {"\x1b]0;title\aplain\x1b(B\x1b[", "plain"},
    {"Errors:\n  row 7\n", "row 7"},
  };
  for (auto& [output, line] : samples) {
    auto found = error_summary_line(output);
    CAF_CHECK_EQUAL(found, line);
  }
}

CAF_TEST(any bytes give a short line of text) {
  std::mt19937 rng{1};
  constexpr std::string_view letters = "\x1b[]\a\r\n\t }a;\xff\xc3";
  auto are_plain = true;
  for (auto i = 0; i < 2'000; ++i) {
    std::string output(rng() % 600, 'x');
    for (auto& c : output)
      c = letters[rng() % (i % 2 == 0 ? letters.size() : 3)];
    auto line = error_summary_line(output);
    are_plain &= is_valid_utf8(line) && line.size() <= 300
                 && line.find_first_of("\x1b\a\r\n") == line.npos;
  }
  CAF_CHECK(are_plain);
}

CAF_TEST(the kept end has the offsets of the whole output) {
  auto all = *read_from(0, true);
  CAF_CHECK(all.data() == "7890" && all.left_out() == 6 && all.complete());
  auto rest = *read_from(8, false);
  CAF_CHECK(rest.data() == "90" && rest.left_out() == 0 && !rest.complete());
  // A reader may already have received more output from the node than the
  // managers have stored.
  auto beyond = *read_from(12, true);
  CAF_CHECK(beyond.data().empty() && beyond.next() == 12 && beyond.complete());
}

CAF_TEST(what was not kept is no answer) {
  CAF_CHECK(!read_from(0, true, ""));
  CAF_CHECK(!read_from(10, false));
}
