// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/crontab/crontab.hpp"

#include "config/crontab/crontab_line.hpp"
#include "config/crontab/toml_text.hpp"
#include "config/definitions/toml_value.hpp"
#include "config/node/command_words.hpp"
#include "runtime/fill/placeholders.hpp"
#include "runtime/text/user_text.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <map>
#include <random>
#include <sstream>
#include <string>
#include <vector>

using namespace coppice;

namespace {

using list = std::vector<std::string>;

/// A trigger as its reader sees it.
struct trigger {
  std::string cron;
  std::string zone;
  std::string folder;
  std::map<std::string, std::string> env;
  list words;
};

using trigger_map = std::map<std::string, trigger>;

crontab_options options_for(const std::string& file) {
  crontab_options out;
  out.zone = "Europe/Berlin";
  out.home = "/home/anna";
  out.file = file;
  return out;
}

imported_crontab imported(const std::string& text,
                          const std::string& file = "crontab") {
  auto out = import_crontab(text, options_for(file));
  CAF_REQUIRE(out);
  return out.value();
}

std::string filled_in(const std::string& text) {
  auto nothing
    = [](std::string_view) { return std::optional<std::string_view>{}; };
  auto out = fill_in(text, nothing);
  CAF_REQUIRE(out);
  return out.value();
}

const toml_value& member(const toml_value& table, std::string_view name) {
  static const toml_value missing;
  for (auto& x : table.items)
    if (x.name == name)
      return x;
  return missing;
}

/// Reads a trigger file.
trigger_map read(const std::string& text) {
  trigger_map out;
  auto root = parse_toml(text, "t.toml");
  CAF_REQUIRE(root);
  for (auto& table : member(root.value(), "trigger").items) {
    auto& x = out[table.name];
    x.cron = member(table, "cron").text;
    x.zone = member(table, "zone").text;
    x.folder = filled_in(member(table, "folder").text);
    for (auto& value : member(table, "env").items)
      x.env[value.name] = filled_in(value.text);
    CAF_CHECK(x.env.extract("COPPICE_BACKGROUND"));
    auto words = parse_words(member(table, "command").text);
    CAF_REQUIRE(words);
    for (auto& word : words.value())
      x.words.push_back(filled_in(word));
  }
  return out;
}

/// Returns the only trigger of a crontab.
trigger import_one(const std::string& text,
                   const std::string& file = "crontab") {
  auto all = read(imported(text, file).text);
  CAF_REQUIRE_EQUAL(all.size(), 1u);
  return all.begin()->second;
}

/// Returns the arguments that a command becomes.
list words_for(const std::string& command) {
  return import_one("5 4 * * * " + command + "\n").words;
}

bool has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

/// Returns why the last line of a crontab was left out.
std::string complaint(const std::string& text, const std::string& file = "c") {
  auto out = imported("@daily root true\n" + text, file);
  CAF_CHECK_EQUAL(out.left_out, 1u);
  auto begin = out.text.find("# Left out: ");
  CAF_REQUIRE(begin != std::string::npos);
  return out.text.substr(begin + 12, out.text.find('\n', begin) - begin - 12);
}

} // namespace

CAF_TEST(a crontab becomes a trigger file that people can read) {
  auto out = imported(R"(SHELL=/bin/sh
# Every night, and never on Sunday.
30 2 * * MON-SAT	/srv/backup.sh --full

*/5 * * * * cd /srv/app && php artisan schedule:run >> /dev/null 2>&1
@reboot /srv/warm-up
)");
  CAF_CHECK_EQUAL(out.triggers, 2u);
  CAF_CHECK_EQUAL(out.left_out, 1u);
  constexpr auto expected
    = R"(# Triggers from 'crontab', made by 'coppice trigger import'.
# Each command runs on any one node. To choose it, add node = "NAME" or a label;
# to run it on all nodes, add where = "every-node".
# Commands run as the user of their node; their output is in the task logs.

# SHELL=/bin/sh
# Every night, and never on Sunday.
[trigger."cron/backup"]
cron = "30 2 * * MON-SAT"
zone = "Europe/Berlin"
command = "/srv/backup.sh --full"
folder = "/home/anna"
env = { COPPICE_BACKGROUND = "wait", HOME = "/home/anna" }
attempts = 1
missed = "skip"

[trigger."cron/schedule-run"]
cron = "*/5 * * * *"
zone = "Europe/Berlin"
command = "/bin/sh -c 'cd /srv/app && php artisan schedule:run >> /dev/null 2>&1'"
folder = "/home/anna"
env = { COPPICE_BACKGROUND = "wait", HOME = "/home/anna" }
attempts = 1
missed = "skip"

# Left out: @reboot is not a time; use systemd to start this:
#   @reboot /srv/warm-up
)";
  CAF_CHECK_EQUAL(out.text, expected);
}

CAF_TEST(a command comes to the shell as it was written) {
  for (std::string command :
       {"echo 'a  b' \"c\\\"d\" | wc", "awk '{print $1}' f", "a\tb\t'\tc'",
        "echo {{name}} {{{{x}} {{.Id}} {{{", "echo '''", "'a' && \"b\"",
        "echo \\\\ '\"'\"'", "x # not a comment", "don't", "echo \xC2\xA0 “a”",
        "~/bin/x", "a='b' c", "\"\"\" ''' \\n", "cd", "a;b",
        "sed 's/a\\.b/\\n/'", "echo 'a' \"\\$x \\`y\\`\"", "echo '{{ date }}'",
        "x \x1B[1m \x7F"}) {
    auto words = words_for(command);
    CAF_REQUIRE_EQUAL(words.size(), 3u);
    CAF_CHECK_EQUAL(words[0], "/bin/sh");
    CAF_CHECK_EQUAL(words[1], "-c");
    // Cron removes one of two backslashes.
    auto expected
      = command.starts_with("echo \\\\") ? "echo \\ '\"'\"'" : command;
    CAF_CHECK_EQUAL(words[2], expected);
  }
}

CAF_TEST(a percent sign that was hardly meant so is explained) {
  auto out = imported("0 1 * * * tar cf $(date +%F\\%H).tar /srv\n");
  CAF_CHECK(has(out.text, "# 0 1 * * * tar cf $(date +%F\\%H).tar /srv\n"));
  CAF_CHECK(has(
    out.text, "# command = \"/bin/sh -c 'tar cf $(date +%F%H).tar /srv'\"\n"));
  auto all = read(out.text);
  CAF_CHECK_EQUAL(all["cron/tar"].words.back(), "tar cf $(date +");
}

CAF_TEST(variables hold for the lines behind them) {
  auto all = read(imported(R"(@daily a
PATH = /usr/bin:/bin   
"B"='  c '
D=
LOGNAME=zed
@daily b
B=x # y
HOME=/srv
@daily c
)")
                    .text);
  using map = std::map<std::string, std::string>;
  CAF_CHECK(all["cron/a"].env == (map{{"HOME", "/home/anna"}}));
  CAF_CHECK(all["cron/b"].env
            == (map{{"HOME", "/home/anna"},
                    {"PATH", "/usr/bin:/bin"},
                    {"B", "  c "},
                    {"D", ""}}));
  CAF_CHECK_EQUAL(all["cron/c"].env["B"], "x # y");
  CAF_CHECK_EQUAL(all["cron/c"].folder, "/srv");
}

CAF_TEST(only CRON_TZ changes when commands run) {
  auto all
    = read(imported("TZ=Asia/Tokyo\n@daily a\nCRON_TZ=UTC\n@daily b\n").text);
  CAF_CHECK_EQUAL(all["cron/a"].zone, "Europe/Berlin");
  CAF_CHECK_EQUAL(all["cron/a"].env["TZ"], "Asia/Tokyo");
  CAF_CHECK_EQUAL(all["cron/b"].zone, "UTC");
}

CAF_TEST(a system crontab has a column for users) {
  constexpr auto text
    = "A=b\n17 * * * * root cd / && run-parts /etc/cron.hourly\n"
      "@daily www-data php x.php\n";
  for (auto file : {"/etc/crontab", "/etc/cron.d/x", "crontab"}) {
    auto all = read(imported(text, file).text);
    auto& root = all["cron/cron.hourly"];
    CAF_CHECK(root.words
              == (list{"/bin/sh", "-c", "cd / && run-parts /etc/cron.hourly"}));
    CAF_CHECK_EQUAL(root.folder, "/root");
    auto& other = all["cron/x"];
    CAF_CHECK(other.words
              == (list{"sudo", "-n", "-H", "-u", "www-data", "env", "A=b",
                       "/bin/sh", "-c", "cd; php x.php"}));
    CAF_CHECK(other.env.empty());
  }
  auto options = options_for("/etc/crontab");
  options.has_users = false;
  auto out = import_crontab("@daily root x\n", options);
  CAF_REQUIRE(out);
  CAF_CHECK(read(out.value().text)["cron/root"].words == (list{"root", "x"}));
  CAF_CHECK(!imported("@daily php x.php\n@daily python3 y.py\n").has_users);
}

CAF_TEST(a bad line becomes a comment that says why) {
  CAF_CHECK_EQUAL(complaint("rsync a b\n"),
                  "it is neither a schedule with a command nor NAME=VALUE:");
  CAF_CHECK_EQUAL(complaint("5 4 * * *\n"),
                  "a schedule has five fields, and a command after them:");
  CAF_CHECK_EQUAL(complaint("A=\"b\n"), "a quote is not closed:");
  CAF_CHECK_EQUAL(
    complaint("5 4 * * * root rsync \\\n"),
    "cron does not support commands that continue on the next line:");
  CAF_CHECK_EQUAL(complaint("5 4 * * * /x y\n", "/etc/crontab"),
                  "'/x' is not a user name, which the sixth column must have:");
  CAF_CHECK_EQUAL(complaint("5 4 * * * root \xE9\n"), "it is not UTF-8:");
  CAF_CHECK_EQUAL(complaint(std::string{"5 4 * * * root a\0b\n", 19}),
                  "it is not UTF-8:");
  CAF_CHECK(has(complaint("5 25 * * * root x\n"), "25"));
  CAF_CHECK(has(imported("@daily a\n@daily \xE9\x1B\n").text,
                "#   @daily \\xE9\\x1B\n"));
}

CAF_TEST(a file may come from any editor) {
  std::string wide = "\xFF\xFE";
  for (auto c : std::string{"@daily a\r\n"}) {
    wide += c;
    wide += '\0';
  }
  for (auto text : {"\xEF\xBB\xBF@daily a\r\n", "\xC2\xA0 @daily\xC2\xA0 a"})
    CAF_CHECK(import_one(read_user_text(text, "").value()).words == list{"a"});
  CAF_CHECK(import_one(read_user_text(wide, "").value()).words == list{"a"});
  CAF_CHECK_EQUAL(import_one("-*/5  *\t* * * a\n").cron, "*/5 * * * *");
  CAF_CHECK_EQUAL(import_one("0 */5 * * * * a\n").cron, "0 */5 * * * *");
  CAF_CHECK_EQUAL(import_one("@every 1h30m a\n").cron, "@every 1h30m");
}

CAF_TEST(what is no crontab is refused) {
  for (auto text : {"", "\n", "# no entries\n", "A=b\n"})
    CAF_CHECK_EQUAL(imported(text).triggers, 0u);
  auto read_me
    = import_crontab("# A title\n\nSome text.\n", options_for("README"));
  CAF_REQUIRE(!read_me);
  CAF_CHECK_EQUAL(
    read_me.error().message,
    "README: is not a crontab: no line has a schedule with a command; "
    "line 3 is 'Some text.'");
  CAF_CHECK(!import_crontab(std::string(1'048'577, '\n'), options_for("c")));
  auto options = options_for("c");
  options.product = "a b";
  CAF_CHECK(!import_crontab("", options));
}

CAF_TEST(nothing breaks out of its comment or string) {
  const list parts{"*",
                   "5 4 * * * ",
                   "@daily ",
                   "@reboot ",
                   "root ",
                   "A=",
                   "MAILTO=",
                   "\"",
                   "'",
                   "'''",
                   "\"\"\"",
                   "\\",
                   "%",
                   "{{",
                   "{{a}}",
                   "#",
                   "[x]",
                   "\n",
                   "\n",
                   "\r\n",
                   "\t",
                   " ",
                   "echo",
                   "“",
                   "\xC2\xA0",
                   "\xE9",
                   "\x1B",
                   "\x7F",
                   "= ",
                   "PATH=",
                   "SHELL=",
                   "CRON_TZ=",
                   "HOME=",
                   "\xE2\x80\xA8",
                   std::string(1, '\0')};
  for (auto seed : test::slow_seeds(1'000)) {
    std::minstd_rand rng{seed};
    std::string text = "@daily a\n";
    for (auto n = rng() % 60; n > 0; --n)
      text += parts[rng() % parts.size()];
    auto out = imported(text);
    CAF_CHECK_EQUAL(read(out.text).size(), out.triggers);
    size_t entries = 0;
    for (std::istringstream in{text}; std::getline(in, text);) {
      auto line = read_crontab_line(text);
      if (line.what == crontab_line::kind::entry)
        ++entries;
      else if (line.what == crontab_line::kind::unknown)
        CAF_CHECK(has(out.text, toml_comment("  " + std::string{line.text})));
      else if (!line.text.empty())
        CAF_CHECK(has(out.text, toml_comment(line.text)));
    }
    CAF_CHECK(entries <= out.triggers + out.left_out);
  }
}

CAF_TEST(long lines cost no more than short ones) {
  // In quadratic time this would take hours.
  for (std::string part :
       {"A=b\n", "'", "%", "\\%", "{{", "a=\"", "* ", "\\", "/", "\xC2\xA0"}) {
    std::string text = "@daily a ";
    while (text.size() < 500'000)
      text += part;
    auto out = import_crontab(text, options_for("c"));
    CAF_CHECK(out);
  }
}

CAF_TEST(variables cannot make a file grow without end) {
  auto text = "A=" + std::string(500'000, 'b') + '\n';
  for (auto i = 0; i < 50; ++i)
    text += "@daily a\n";
  CAF_CHECK(!import_crontab(text, options_for("c")));
}

CAF_TEST(a line that is left out for its encoding is named) {
  crontab_options from;
  from.file = "tab";
  auto x = import_crontab("# Gr\xFCn\nA=Gr\xFCn\n@daily true\n", from);
  CAF_REQUIRE(x);
  CAF_CHECK(x.value().warnings.at(0).starts_with("tab:2: is not valid UTF-8"));
}

CAF_TEST(an entry with seven fields is left out) {
  for (std::string fields :
       {"0 */5 * * * * *", "0 0 12 * * ? 2030", "0 0 12 ? * mon 2030-2035",
        "0 0 12 * * MON-FRI *", "0 0 12 ? * 6#3 2030,2031", "0 0 1 ? * 5L *"}) {
    CAF_CHECK(has(complaint(fields + " true\n"), "seven fields"));
    auto alone = imported(fields + " true\n");
    CAF_CHECK(alone.triggers == 0 && alone.left_out == 1);
  }
}

CAF_TEST(a command that resembles a field stays a command) {
  for (std::string command : {"7z a x", "sat 2030 x", "/1/2 2030", "sleep 2030",
                              "mon-report 2030", "sun * x", "L 2030"})
    CAF_CHECK_EQUAL(import_one("5 4 * * * " + command + "\n").cron,
                    "5 4 * * *");
  CAF_CHECK(import_one("0 5 4 * * * 7z 2030\n").words == (list{"7z", "2030"}));
  CAF_CHECK_EQUAL(import_one("0 5 4 * * MON-FRI a\n").cron,
                  "0 5 4 * * MON-FRI");
}

CAF_TEST(each trigger names its source) {
  auto options = options_for("c");
  options.source = "anna@h:/srv/\xE9";
  auto out = import_crontab("@daily a\n@daily b\n", options);
  CAF_REQUIRE(out);
  auto root = parse_toml(out.value().text, "t.toml");
  CAF_REQUIRE(root);
  for (auto& table : member(root.value(), "trigger").items)
    CAF_CHECK_EQUAL(member(table, "source").text, "anna@h:/srv/\\xE9");
}

CAF_TEST(what differs from cron is a warning) {
  CAF_CHECK(imported("# nothing\n").warnings.empty());
  auto plain = imported("CRON_TZ=europe/berlin\n@daily a\n").warnings;
  CAF_REQUIRE_EQUAL(plain.size(), 2u);
  CAF_CHECK(has(plain[0], "any one node"));
  CAF_CHECK(has(plain[1], "user of their node"));
  CAF_CHECK(has(imported("@daily root a\n").warnings.at(1), "sudo"));
  auto moved = imported("\nCRON_TZ=Asia/Tokyo\n@daily a\n");
  CAF_CHECK(
    moved.warnings.at(0).starts_with("crontab:2: Debian's cron ignores"));
  CAF_CHECK(has(moved.text, "from 'Asia/Tokyo' to 'Europe/Berlin'"));
}
