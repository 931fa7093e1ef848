// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/shell/shell_words.hpp"

#include "apps/cli/part_path.hpp"
#include "apps/render/part_rates.hpp"
#include "apps/render/text.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

namespace {

std::vector<shell_command> split(std::string_view line) {
  auto out = split_line(line);
  CAF_REQUIRE(out);
  return out.value();
}

proto::TreePart* add_part(proto::TreePart& to, const std::string& name,
                          uint64_t at_us, uint64_t handled, uint64_t busy_us) {
  auto* x = to.add_parts();
  x->set_name(name);
  x->set_state(proto::TreePart::RUNNING);
  x->set_at_us(at_us);
  x->set_handled(handled);
  x->set_busy_us(busy_us);
  return x;
}

} // namespace

CAF_TEST(a line has commands and words as in a shell) {
  using commands = std::vector<shell_command>;
  CAF_CHECK(split("").empty());
  CAF_CHECK(split("  # only a comment").empty());
  CAF_CHECK(split("run -- sh -c 'echo  a;b' # why")
            == (commands{{"run", "--", "sh", "-c", "echo  a;b"}}));
  CAF_CHECK(split("cd a; ls\r\ntop")
            == (commands{{"cd", "a"}, {"ls"}, {"top"}}));
  CAF_CHECK(split(R"(send d "{\"a\":1}" x\ y '')")
            == (commands{{"send", "d", "{\"a\":1}", "x y", ""}}));
  CAF_CHECK(!split_line("run 'abc"));
  CAF_CHECK(!split_line("run \"abc"));
}

CAF_TEST(paths of parts are followed as those of files) {
  using names = std::vector<std::string>;
  CAF_CHECK(resolve("/a/manager", "shard-0")
            == (part_path{"a", names{"manager", "shard-0"}}));
  CAF_CHECK(resolve("/a/manager", "../directory")
            == (part_path{"a", names{"directory"}}));
  CAF_CHECK(resolve("/a/manager", "/w1") == (part_path{"w1", names{}}));
  CAF_CHECK(resolve("/a", "../../..") == part_path{});
  CAF_CHECK(resolve("", "w1/worker/") == (part_path{"w1", names{"worker"}}));
  CAF_CHECK_EQUAL(to_string(resolve("/a", "./b")), "a/b");
}

CAF_TEST(two looks at the parts make rates) {
  proto::TreePart before;
  proto::TreePart after;
  add_part(before, "directory", 1'000'000, 100, 50'000);
  auto* group = add_part(before, "manager", 1'000'000, 10, 0);
  add_part(*group, "shard-0", 1'000'000, 10, 0);
  add_part(after, "directory", 2'000'000, 400, 150'000);
  group = add_part(after, "manager", 2'000'000, 10, 0);
  // It was restarted.
  add_part(*group, "shard-0", 2'000'000, 3, 0);
  auto all = part_rates(before, after, true);
  CAF_REQUIRE_EQUAL(all.size(), 3u);
  CAF_CHECK_EQUAL(all[0].part(), "directory");
  CAF_CHECK_EQUAL(all[0].handled_per_second(), 300.0);
  CAF_CHECK_EQUAL(all[0].busy(), 10.0);
  CAF_CHECK_EQUAL(all[2].part(), "manager/shard-0");
  CAF_CHECK_EQUAL(all[2].handled_per_second(), 0.0);
  auto here = part_rates(before, after, false);
  CAF_REQUIRE_EQUAL(here.size(), 2u);
  CAF_CHECK_EQUAL(here[1].part(), "manager/");
}

CAF_TEST(tables and sentences fit the terminal) {
  CAF_CHECK_EQUAL(wrapped("one two three", 10, 2), "  one two\n  three\n");
  CAF_CHECK_EQUAL(wrapped("incomprehensible", 5, 0), "incomprehensible\n");
  std::vector<std::vector<std::string>> rows{{"1.1.1", std::string(60, 'x')}};
  fit_tables(40);
  auto table = render_table({"ID", "WORK"}, rows);
  CAF_CHECK_EQUAL(
    render_table({"ID", "CAUSE"},
                 {{"1", "price, piece 5 (a.csv), on w1, exit 1: no such row"}}),
    "ID  CAUSE\n1\n  price, piece 5 (a.csv), on w1, exit 1:\n  no such row\n");
  fit_tables(0);
  for (size_t begin = 0; begin < table.size();) {
    auto end = table.find('\n', begin);
    CAF_CHECK(display_width(table.substr(begin, end - begin)) <= 40);
    begin = end + 1;
  }
  CAF_CHECK(table.find("1.1.1") != std::string::npos);
}
