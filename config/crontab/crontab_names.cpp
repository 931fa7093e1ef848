// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/crontab/crontab_names.hpp"

#include "runtime/text/name_rule.hpp"

#include <algorithm>
#include <array>
#include <vector>

namespace coppice {

namespace {

constexpr size_t max_name_size = 64;

/// Anything behind this does not matter for the name.
constexpr size_t max_command_size = 4096;

/// Programs that start or choose what follows them.
constexpr std::array<std::string_view, 41> starters{
  "sudo",   "su",      "env",       "exec",   "nice",     "ionice",  "nohup",
  "time",   "timeout", "chronic",   "cronic", "setsid",   "flock",   "command",
  "sh",     "bash",    "dash",      "zsh",    "python",   "python2", "python3",
  "php",    "perl",    "ruby",      "node",   "java",     "if",      "then",
  "do",     "else",    "run-parts", "uv",     "poetry",   "bundle",  "run",
  "manage", "artisan", "rake",      "screen", "unbuffer", "xvfb-run"};

/// Starters whose first argument is a lock or a user.
constexpr std::array<std::string_view, 2> with_argument{"flock", "su"};

/// Programs that only prepare a later part of the command.
constexpr std::array<std::string_view, 13> preparations{
  "cd",  "test",  "[",  "[[",    "export", ".",    "source",
  "set", "sleep", "fi", "umask", "ulimit", "which"};

template <class List>
bool contains_word(const List& xs, std::string_view x) {
  return std::find(xs.begin(), xs.end(), x) != xs.end();
}

/// Returns the words of each part between `&&`, `||`, `;`, `|` and parentheses.
std::vector<std::vector<std::string_view>> parts_of(std::string_view command) {
  constexpr std::string_view part_ends = "&|;()";
  constexpr std::string_view word_ends = "&|;() \t\"'`$";
  std::vector<std::vector<std::string_view>> out{{}};
  while (!command.empty()) {
    auto size = std::min(command.find_first_of(word_ends), command.size());
    if (size > 0)
      out.back().push_back(command.substr(0, size));
    else if (part_ends.find(command[0]) != std::string_view::npos)
      out.emplace_back();
    command.remove_prefix(std::max<size_t>(size, 1));
  }
  return out;
}

/// Returns *word* without folders, the extension of a script, and characters
/// that are not allowed in names.
std::string plain_name(std::string_view word) {
  while (word.ends_with('/'))
    word.remove_suffix(1);
  word.remove_prefix(word.rfind('/') + 1);
  for (std::string_view end :
       {".sh", ".bash", ".py", ".php", ".pl", ".rb", ".js", ".jar"})
    if (word.size() > end.size() && word.ends_with(end))
      word.remove_suffix(end.size());
  word.remove_prefix(std::min(word.find_first_not_of("-."), word.size()));
  std::string out;
  for (auto c : word.substr(0, max_name_size))
    if (is_name({&c, 1}, 1))
      out += c;
    else if (!out.empty() && out.back() != '-')
      out += '-';
  while (!out.empty() && (out.back() == '-' || out.back() == '.'))
    out.pop_back();
  return out;
}

/// Returns whether *word* is an option, a number, or a variable.
bool is_setting(std::string_view word) {
  return word[0] == '-' || word.find('=') != std::string_view::npos
         || word.find_first_not_of("0123456789smhd") == std::string_view::npos;
}

/// Returns the name of what a part of a command runs; empty if nothing.
std::string name_of_part(const std::vector<std::string_view>& words) {
  std::string starter;
  std::string_view before;
  for (auto word : words) {
    if (contains_word(preparations, word))
      return {};
    if (word.find_first_of("<>") != std::string_view::npos)
      break;
    auto is_argument = contains_word(with_argument, starter)
                       || (starter == "sudo" && before == "-u");
    before = word;
    auto name = plain_name(word);
    if (is_setting(word) || name.empty())
      continue;
    if (is_argument)
      starter = "sh";
    else if (is_starter(name))
      starter = name;
    else
      return name;
  }
  return starter;
}

} // namespace

bool is_starter(std::string_view program) {
  return contains_word(starters, program);
}

std::string name_of_command(std::string_view command) {
  for (auto& words : parts_of(command.substr(0, max_command_size)))
    if (auto name = name_of_part(words); !name.empty())
      return name;
  return "job";
}

std::string unique_names::add(const std::string& name) {
  auto out = name;
  while (!taken_.insert(out).second) {
    auto& number = numbers_[name];
    auto end = "-" + std::to_string(number = std::max(number + 1, 2u));
    out = name.substr(0, max_name_size - end.size()) + end;
  }
  return out;
}

} // namespace coppice
