// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Real shells run generated scripts, and must print each value unchanged.

#include "runtime/fill/shell_value.hpp"
#include "runtime/fill/text_filler.hpp"
#include "runtime/spec/split_spec.hpp"
#include "tests/support/seeds.hpp"
#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <array>
#include <cstdint>
#include <cstdio>
#include <fstream>
#include <initializer_list>
#include <random>
#include <string>

using namespace coppice;

namespace {

/// A text of a script, and the text that it stands for or prints.
struct sample {
  std::string code;
  std::string meant;
};

std::string in_backticks(const std::string& code) {
  return '`' + with_backslashes(code, "\\`") + '`';
}

class script_generator {
public:
  explicit script_generator(uint32_t seed) : rng_(seed) {
    parameter = any_value();
    item = any_value();
  }

  /// Returns commands whose output does not end with a line end.
  sample commands(int depth) {
    sample out{pick({"", "", ": \"'\" '\"' \\' $# a#b; ", "# it's {{x}}\n",
                     ": $((1 << (2))) ${no-'}'} # {{item}} \"\n", "(:); ",
                     ": <<'N'\n'\"`\nN\n", "case a in a) ;; esac; "}),
               ""};
    if (depth > 0 && rng_() % 6 == 0) {
      auto x = commands(depth - 1);
      // In `$(...)`, bash 5.2 loses a `;` that follows a here-document.
      return {out.code + "v=" + in_backticks(x.code) + "\nprintf %s \"$v\"",
              x.meant};
    }
    if (rng_() % 4 > 0) {
      auto x = word(depth);
      // A value that is split would print more brackets.
      return {out.code + "printf '[%s]' " + x.code, '[' + x.meant + ']'};
    }
    auto end = "END" + std::to_string(depth);
    auto is_literal = rng_() % 2 == 0;
    auto x = is_literal ? value() : expansion(depth, false);
    out.code += "cat <<" + pick({"", "-", " "}) + (is_literal ? "\\" : "") + end
                + "\n'\"\n" + x.code + '\n' + end + "\nprintf .";
    return {out.code, "'\"\n" + x.meant + "\n."};
  }

  std::string parameter;
  std::string item;

private:
  std::string pick(std::initializer_list<const char*> xs) {
    return xs.begin()[rng_() % xs.size()];
  }

  std::string any_value() {
    std::string out;
    for (auto n = rng_() % 5; n > 0; --n)
      out
        += pick({"a",     "7",    " ",        "\t",       "\n",       "'",
                 "\"",    "\\",   "\\\n",     "$",        "`",        "$HOME",
                 "$(id)", "`id`", ";id;",     "&",        "|",        "(",
                 ")",     "{",    "}",        "{a,b}",    "/*",       "~",
                 "#",     "!",    "=",        "<",        "\u00FC",   "\r",
                 "$'",    "-n",   "\nEND1\n", "\nEND2\n", "{{item}}", "{{x}}"});
    return out;
  }

  sample value() {
    return rng_() % 2 == 0 ? sample{"{{x}}", parameter}
                           : sample{"{{item}}", item};
  }

  /// Returns one part of a text in double quotes or in a here-document.
  sample expansion(int depth, bool is_quoted) {
    auto choice = depth == 0 ? 0 : rng_() % 5;
    if (choice < 2)
      return value();
    if (choice == 2) {
      auto x = expansion(depth - 1, is_quoted);
      auto quote = is_quoted ? pick({"", "\""}) : "";
      return {"${no:-" + quote + x.code + quote + " }", x.meant + ' '};
    }
    if (choice == 3) {
      auto x = commands(depth - 1);
      return {"$( " + x.code + ")", x.meant};
    }
    // Bash misreads some `$(...)` in quoted backticks, even without values.
    auto x = commands(0);
    return {in_backticks(x.code), x.meant};
  }

  sample word(int depth) {
    sample out;
    for (auto n = 1 + rng_() % 2; n > 0; --n) {
      auto choice = rng_() % 6;
      auto x = choice < 3 ? expansion(depth, true) : value();
      out.code += choice < 3    ? '"' + x.code + '"'
                  : choice == 3 ? '\'' + x.code + '\''
                  : choice == 4 ? "${no:-" + x.code + "''}"
                                : x.code;
      out.meant += x.meant;
    }
    return out;
  }

  std::minstd_rand rng_;
};

/// Fills in a script as a distributed job of a flow does.
result<std::string> fill_twice(const std::string& script,
                               const script_generator& values) {
  proto::TaskSpec job;
  for (auto& word : std::array<std::string, 3>{"sh", "-c", script})
    job.mutable_exec()->add_argv(word);
  text_filler with{[&](auto) { return values.parameter; }, max_filled_bytes};
  if (auto okay = with.fill_payload(job, text_filler::pass::job); !okay)
    return okay.error();
  job.mutable_split()->add_items(values.item);
  auto piece = split_spec{job}.piece(0).exec();
  if (auto okay = check_startable(piece); !okay)
    return okay.error();
  return piece.argv(2);
}

/// Returns the output and the errors of a shell that runs *script*.
std::string output_of(const std::string& shell, const std::string& script) {
  const test::temp_folder folder;
  std::ofstream{folder.path() / "script"} << script;
  auto line = "cd " + folder.path().string() + " && exec " + shell
              + " -c \"$(cat script)\" 2>&1 </dev/null";
  auto* pipe = ::popen(line.c_str(), "r");
  CAF_REQUIRE(pipe != nullptr);
  std::string out;
  for (auto c = std::fgetc(pipe); c != EOF; c = std::fgetc(pipe))
    out += static_cast<char>(c);
  ::pclose(pipe);
  return out;
}

} // namespace

CAF_TEST(dash and bash read each value as that value) {
  size_t accepted = 0;
  auto all = test::seeds(100);
  for (auto seed : all) {
    script_generator generator{seed * 2'654'435'761U};
    auto x = generator.commands(2);
    auto script = fill_twice(x.code, generator);
    if (!script)
      continue;
    ++accepted;
    for (std::string shell : {"dash", "bash"})
      if (auto got = output_of(shell, script.value()); got != x.meant)
        CAF_ERROR("seed " << seed << ": " << shell << " prints\n"
                          << got << "\ninstead of\n"
                          << x.meant << "\nfor\n"
                          << script.value());
  }
  CAF_CHECK(test::replays() || accepted > all.size() / 2);
}
