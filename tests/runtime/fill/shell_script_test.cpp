// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/fill/shell_script.hpp"

#include "runtime/fill/text_filler.hpp"
#include "runtime/spec/capabilities.hpp"
#include "runtime/spec/split_spec.hpp"

#include <caf/test/unit_test.hpp>

#include <boost/algorithm/string/replace.hpp>
#include <boost/algorithm/string/split.hpp>

#include <algorithm>
#include <string>
#include <vector>

using namespace coppice;

namespace {

using words = std::vector<std::string>;

proto::TaskSpec command_of(const words& argv) {
  proto::TaskSpec out;
  out.set_kind("exec");
  out.mutable_exec()->mutable_argv()->Assign(argv.begin(), argv.end());
  return out;
}

result<> fill_with(proto::TaskSpec& x, const std::string& value,
                   text_filler::pass which = text_filler::pass::only) {
  return text_filler{[&](auto) { return value; }, 100'000}.fill_payload(x,
                                                                        which);
}

/// Returns *script* with *value* for each `@`, or the error.
std::string filled_script(const std::string& script, const std::string& value) {
  auto x
    = command_of({"sh", "-c", boost::replace_all_copy(script, "@", "{{x}}")});
  auto okay = fill_with(x, value);
  return okay ? x.exec().argv(2) : "error: " + okay.error().message;
}

/// Returns whether a value is quoted in the word `X` of a command line.
bool is_script_in(const std::string& line) {
  words argv;
  boost::split(argv, boost::replace_all_copy(line, "X", "x={{x}}"),
               [](char c) { return c == ' '; });
  auto x = command_of(argv);
  CAF_REQUIRE(fill_with(x, "a b"));
  return std::ranges::count(x.exec().argv(), "x='a b'") == 1;
}

} // namespace

CAF_TEST(the script of a shell is found in any usual command) {
  for (auto* line : {"sh -c X",
                     "/bin/sh -c X name a",
                     "dash -ec X",
                     "bash -lc X",
                     "bash -c -e X",
                     "bash -c -- X",
                     "bash -euo pipefail -c X",
                     "bash -co pipefail X",
                     "bash -O extglob +x --norc -c X",
                     "bash --rcfile rc -c X",
                     "/usr/bin/env A=1 bash -c X",
                     "timeout 5 nice -n 3 sh -c X",
                     "mpirun -np 4 zsh -c X",
                     "busybox sh -c X",
                     "sudo -u sh sh -c X",
                     "su - ana -s /bin/sh -c X",
                     "flock -w 5 lock -c X",
                     "flock lock sh -ec X",
                     "runuser -u ana -- sh -c X",
                     "find -exec sh -c : ; -exec sh -c X ;"})
    CAF_CHECK_EQUAL(is_script_in(line) ? "" : line, std::string{});
  for (auto* line : {"sh X", "sh file -c X", "sh -c : X", "sh -c : sh X",
                     "sh -c : sh -c X", "bash -o X -c :", "bash --norc X",
                     "sh -- -c X", "python -c X", "ssh -c X", "echo sh -c X",
                     "flock lock tar -c X", "runuser -u ana -- tar -c X"})
    CAF_CHECK_EQUAL(is_script_in(line) ? line : "", std::string{});
}

CAF_TEST(a plain value is inserted as it is) {
  for (std::string script :
       {"@ a@b '@' \"@\" $(@) `@` $'@' \\@ ~@ # @", "${a_@} ${a%@} \"${a:-@}\"",
        "cat <<E\n@\nE\neval echo @; sh -c 'echo @' >&@",
        "echo $(case a in a) echo @;; esac) @"})
    for (auto* value : {"7", "in/a-1_b.txt", "\u00FC"})
      CAF_CHECK_EQUAL(filled_script(script, value),
                      boost::replace_all_copy(script, "@", value));
  CAF_CHECK_EQUAL(filled_script("echo {1..@} $((2 * @)) $a@", "-3"),
                  "echo {1..-3} $((2 * -3)) $a-3");
}

CAF_TEST(a value is no assignment and no file descriptor) {
  CAF_CHECK_EQUAL(filled_script("@ ls", "PATH=."), "'PATH=.' ls");
  CAF_CHECK_EQUAL(filled_script("echo @>out", "2"), "echo '2'>out");
  CAF_CHECK_EQUAL(filled_script("ls @", ""), "ls ''");
}

CAF_TEST(a raw value or a whole script is code) {
  CAF_CHECK_EQUAL(filled_script("@", "a; b"), "a; b");
  CAF_CHECK_EQUAL(filled_script(" @\n", "a; b"), " a; b\n");
  CAF_CHECK_EQUAL(filled_script("@ @", "a; b"), "'a; b' 'a; b'");
  CAF_CHECK_EQUAL(filled_script("cd; {{ x:raw }}", "a; b"), "cd; a; b");
  CAF_CHECK_EQUAL(filled_script("cd; sh -c @", "a; b"), "cd; sh -c 'a; b'");
  CAF_CHECK_EQUAL(filled_script("eval \"@\"", "a; b"), "eval \"a; b\"");
  // The quote that the code opens counts for the next value.
  CAF_CHECK_EQUAL(filled_script("{{x:raw}} @\"", "\"$a"), "\"$a \\\"\\$a\"");
}

CAF_TEST(a value without a safe spelling is refused) {
  struct sample {
    const char* script;
    const char* value;
    const char* reason;
  };
  for (auto [script, value, reason] : {
         sample{"echo $((@ + 1))", "a", "is not a number"},
         {"((@ > 1))", "a[$(b)]", "is not a number"},
         {"[[ \"@\" -gt 1 ]]", "a[$(b)]", "is not a number"},
         {"[[ 1 -eq @ ]]", "a[$(b)]", "is not a number"},
         {"a['@']=1", "$(b)", "is not a plain word"},
         {"echo ${a:@}", "a b", "is not a plain word"},
         {"echo \\@", "a b", "is not a plain word"},
         {"echo $'@'", "it's", "is not a plain word"},
         {"echo \"${a:-@}\"", "{a,b}", "is not a plain word"},
         {"echo >&@", "$(b)", "is not a plain word"},
         {"cd && eval echo @", "a b", "is not a plain word"},
         {"trap 'rm @' EXIT", "a b", "is not a plain word"},
         {"nice bash -c \"echo @\"", "a b", "is not a plain word"},
         {"\"$(case a in a) @;; esac)\"", "a b", "is not a plain word"},
         {"echo \"$@\"", "HOME", "directly follows $"},
         {"echo $a@", "b", "would change the name"},
         {"echo \"$a@b\"", "", "would change the name"},
         {"cat <<E\n@\nE", "E", "would end the here-document 'E'"},
         {"cat <<'END'\n@N@\nEND", "D\nE", "would end the here-document"},
         {"a=$(cat <<E\n@\nE\n)", "E);b", "would end the here-document"},
         {"cat <<-E\n@\nE", "a\n\tb", "would lose its tabs"},
       }) {
    auto got = filled_script(script, value);
    auto is_refused
      = got.starts_with("error: ") && got.find(reason) != got.npos;
    CAF_CHECK_EQUAL(is_refused ? "" : got, "");
  }
  CAF_CHECK(
    filled_script(
      boost::replace_all_copy(std::string(9'000, '('), "(", "\"$(") + "@", "a")
      .ends_with("nested too deeply to insert values"));
}

CAF_TEST(their neighbours are quoted) {
  for (std::string script :
       {"[[ $(wc -l <'a b') -gt 1 && 'a b' == x ]]", "[ 'a b' -eq 1 ]",
        "\"${a}\"'a b'", "lm eval 'a b'", "eval \"$(tool 'a b')\"",
        "echo ['a b'] $1'a b'", "case 'a b' in a) echo 'a b';; esac",
        "sh -c 'echo $1' sh 'a b'", "cat <<<'a b' 2>&1 >'a b'",
        "echo $((1 << 2)) $# a#'a b'"})
    CAF_CHECK_EQUAL(
      filled_script(boost::replace_all_copy(script, "'a b'", "@"), "a b"),
      script);
}

CAF_TEST(each pass of a distributed job quotes its own values) {
  auto piece_of = [](const std::string& script, const std::string& value) {
    auto x = command_of({"sh", "-c", script});
    CAF_REQUIRE(fill_with(x, value, text_filler::pass::job));
    x.mutable_split()->add_items("a b");
    CAF_REQUIRE(check_split(x, 1'000));
    return split_spec{x}.piece(0).exec().argv(2);
  };
  CAF_CHECK_EQUAL(piece_of("{{x}} {{item}} {{item:raw}}", "{{item}}'"),
                  R"('{{item}}'\''' 'a b' a b)");
  CAF_CHECK_EQUAL(piece_of("{{x}}", "echo {{item}}"), "echo {{item}}");
  CAF_CHECK_EQUAL(piece_of("{{x:raw}} {{item}}", ""), ":; 'a b'");
}

CAF_TEST(an item that does not fit fails only its piece) {
  auto job = command_of({"sh", "-c", "echo $(({{item}}))"});
  job.mutable_split()->add_items("$(b)");
  job.mutable_split()->add_items("7");
  CAF_REQUIRE(check_split(job, 1'000));
  auto unfit = split_spec{job}.piece(0).exec();
  CAF_CHECK(unfit.argv(0) == "false");
  CAF_CHECK(check_startable(unfit).error().message.starts_with(
    "the value of '{{item}}' is not a number"));
  CAF_CHECK(check_startable(split_spec{job}.piece(1).exec()));
  CAF_CHECK(capabilities_needed_by(job).empty());
  // A worker fills in a stored item.
  job.mutable_split()->clear_items();
  job.mutable_split()->set_stored_items("list");
  CAF_CHECK(capabilities_needed_by(job) == words{"@runs=scripts"});
  auto piece = split_spec{job}.piece(0);
  CAF_CHECK(!give_item(piece, "$(b)"));
}
