// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/crontab/crontab_line.hpp"

#include "config/crontab/crontab_names.hpp"
#include "config/node/quoting.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <array>

namespace coppice {

namespace {

using kind = crontab_line::kind;

/// Common accounts whose names are not also programs.
constexpr std::array<std::string_view, 16> known_users{
  "root",   "www-data", "nobody", "daemon",  "postgres", "mysql",
  "ubuntu", "debian",   "admin",  "vagrant", "ec2-user", "pi",
  "apache", "nginx",    "deploy", "jenkins"};

/// Programs that begin many commands, and need an argument.
constexpr std::array<std::string_view, 12> interpreters{
  "sh",   "bash", "python", "python2", "python3", "php",
  "perl", "ruby", "node",   "java",    "cd",      "["};

template <class List>
bool is_one_of(const List& xs, std::string_view x) {
  return std::find(xs.begin(), xs.end(), x) != xs.end();
}

/// Removes the first word from *text*, with the blanks around it.
std::string_view take_word(std::string_view& text) {
  text = trim(text);
  size_t end = 0;
  while (end < text.size() && blank_at_front(text.substr(end)) == 0)
    ++end;
  auto word = text.substr(0, end);
  text = trim(text.substr(end));
  return word;
}

bool is_quote(char c) {
  return c == '"' || c == '\'';
}

/// Removes a name from *text* that is followed by `=`; empty if there is none.
std::string_view take_name(std::string_view& text) {
  auto rest = text;
  auto quoted = !rest.empty() && is_quote(rest[0]);
  auto end = quoted ? rest.find(rest[0], 1) : rest.find_first_of("= \t");
  if (end == std::string_view::npos)
    return {};
  auto name = rest.substr(quoted ? 1 : 0, quoted ? end - 1 : end);
  rest = trim(rest.substr(quoted ? end + 1 : end));
  if (!rest.starts_with('='))
    return {};
  text = trim(rest.substr(1));
  return name;
}

void read_variable(std::string_view rest, crontab_line& out) {
  out.what = kind::variable;
  out.value = rest;
  if (rest.empty() || !is_quote(rest[0]))
    return;
  auto end = rest.find(rest[0], 1);
  if (end == rest.size() - 1) {
    out.value = rest.substr(1, end - 1);
    return;
  }
  out.what = kind::unknown;
  out.why = end == std::string_view::npos
              ? "a quote is not closed"
              : "cron allows nothing after the closing quote";
}

/// Returns whether *x* has only the numbers and signs of a schedule's field.
bool is_field(std::string_view x) {
  return x.find_first_of("0123456789*?") == 0
         && x.find_first_not_of("0123456789*,/-?L#") == std::string_view::npos;
}

bool is_weekday(std::string_view x) {
  return x.size() == 3 && is_plain_letter(x[0]) && is_name(x, 3)
         && mentions("sun mon tue wed thu fri sat", x);
}

/// Returns whether *x* names days of the week, as `MON-FRI` and `FRI#2` do. A
/// single name in lower case, such as `sat`, may be a program.
/// @param may_be_program Whether cron accepts the fields before *x*.
bool is_weekday_field(std::string_view x, bool may_be_program) {
  if (x.size() == 3 && may_be_program
      && std::any_of(x.begin(), x.end(), [](char c) { return c >= 'a'; }))
    return false;
  while (is_weekday(x.substr(0, 3))) {
    x.remove_prefix(3);
    if (!x.starts_with('-') && !x.starts_with(','))
      return x.empty() || x == "L" || (x[0] == '#' && is_field(x.substr(1)));
    x.remove_prefix(1);
  }
  return false;
}

bool is_year_field(std::string_view x) {
  return is_field(x)
         && (x[0] == '*' || x[0] == '?'
             || std::min(x.find_first_not_of("0123456789"), x.size()) == 4);
}

/// Other crons have seconds in front, and some of them also years at the end.
size_t count_fields(std::string_view rest) {
  if (rest.starts_with('@'))
    return rest.starts_with("@every ") ? 2 : 1;
  auto is_for_cron = true;
  for (auto i = 0; i < 5; ++i)
    if (take_word(rest) == "?")
      is_for_cron = false;
  auto sixth = take_word(rest);
  if (rest.empty()
      || !(is_field(sixth) || is_weekday_field(sixth, is_for_cron)))
    return 5;
  return is_year_field(take_word(rest)) ? 7 : 6;
}

void read_entry(std::string_view rest, crontab_line& out) {
  out.what = kind::unknown;
  // A "-" keeps some crons from logging the entry.
  if (rest.starts_with('-'))
    rest.remove_prefix(1);
  if (rest.find_first_of("0123456789*@?") != 0) {
    out.why = "it is neither a schedule with a command nor NAME=VALUE";
    return;
  }
  auto fields = count_fields(rest);
  if (fields == 7)
    out.why = "it has seven fields; remove the last one, the year";
  for (auto n = fields; n > 0; --n) {
    out.schedule += out.schedule.empty() ? "" : " ";
    out.schedule += take_word(rest);
  }
  out.command = rest;
  if (rest.empty() && out.why.empty())
    out.why = "a schedule has five fields, and a command after them";
  else
    out.what = kind::entry;
}

/// Returns whether a comment names the columns, including one for users.
bool names_users(const crontab_line& x) {
  auto has
    = [&x](auto word) { return x.text.find(word) != std::string_view::npos; };
  return x.what == kind::comment && has(" user") && has("command")
         && (has("dow") || has("* * *") || has("*  *  *"));
}

/// Returns whether a command seems to have a user in front.
bool is_likely_user(const user_command& x) {
  auto program = split_user(x.command).user;
  program.remove_prefix(program.rfind('/') + 1);
  return is_one_of(known_users, x.user)
         || (is_one_of(interpreters, program) && !is_starter(x.user));
}

} // namespace

crontab_line read_crontab_line(std::string_view text) {
  crontab_line out;
  out.text = trim(text);
  if (out.text.empty())
    return out;
  if (out.text[0] == '#') {
    out.what = kind::comment;
    return out;
  }
  auto rest = out.text;
  out.name = take_name(rest);
  if (out.name.empty())
    read_entry(rest, out);
  else
    read_variable(rest, out);
  return out;
}

user_command split_user(std::string_view text) {
  auto user = take_word(text);
  return {user, text};
}

bool is_user_name(std::string_view x) {
  return is_name(x, 32) && (is_plain_letter(x[0]) || x[0] == '_');
}

bool has_user_column(const std::vector<crontab_line>& lines,
                     std::string_view file) {
  if (file == "/etc/crontab" || file.starts_with("/etc/cron.d/"))
    return true;
  size_t entries = 0;
  size_t possible = 0;
  size_t likely = 0;
  for (auto& line : lines) {
    if (line.what != kind::entry)
      continue;
    ++entries;
    auto x = split_user(line.command);
    if (x.command.empty() || !is_user_name(x.user))
      continue;
    ++possible;
    if (is_likely_user(x))
      ++likely;
  }
  if (likely > 0)
    return likely * 2 >= entries;
  return entries > 0 && possible == entries
         && std::any_of(lines.begin(), lines.end(), names_users);
}

} // namespace coppice
