// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/crontab/crontab_command.hpp"

#include "config/node/command_words.hpp"
#include "runtime/text/name_rule.hpp"

#include <algorithm>
#include <array>

namespace coppice {

namespace {

using word_list = std::vector<std::string>;

constexpr std::string_view default_shell = "/bin/sh";

/// Variables that only cron itself needs.
constexpr std::array<std::string_view, 4> mail_variables{
  "MAILTO", "MAILFROM", "CONTENT_TYPE", "CONTENT_TRANSFER_ENCODING"};

/// Words that a shell does not look up in PATH.
constexpr std::array<std::string_view, 79> shell_words{
  ".",        "[",       "alias",    "bg",        "bind",    "break",
  "builtin",  "caller",  "case",     "cd",        "command", "compgen",
  "complete", "compopt", "continue", "coproc",    "declare", "dirs",
  "disown",   "do",      "done",     "echo",      "elif",    "else",
  "enable",   "esac",    "eval",     "exec",      "exit",    "export",
  "false",    "fc",      "fg",       "fi",        "for",     "function",
  "getopts",  "hash",    "help",     "history",   "if",      "in",
  "jobs",     "kill",    "let",      "local",     "logout",  "mapfile",
  "popd",     "printf",  "pushd",    "pwd",       "read",    "readonly",
  "return",   "select",  "set",      "shift",     "source",  "test",
  "then",     "time",    "times",    "trap",      "true",    "type",
  "ulimit",   "umask",   "unalias",  "unset",     "until",   "while",
  ":",        "chdir",   "wait",     "readarray", "shopt",   "suspend",
  "typeset"};

/// Runs its arguments, with the first one as their input.
constexpr auto with_input = R"(printf "%s\n" "$0" | "$@")";

/// Variable for the script that runs its arguments and mails their output, if
/// any: in the command it would hide what matters.
constexpr auto mail_output = "MAIL_OUTPUT";

constexpr auto mail_script
  = R"(d=$COPPICE_ATTEMPT_FOLDER; )"
    R"({ "$@"; echo $? >"$d/status"; } 2>&1 | tee "$d/mail"; )"
    R"([ -s "$d/mail" ] && { )"
    R"(printf "%s\n" "To: $MAILTO" ${MAILFROM:+"From: $MAILFROM"} )"
    R"("Subject: Cron: $*" "MIME-Version: 1.0" )"
    R"("Content-Type: ${CONTENT_TYPE:-text/plain; charset=UTF-8}" ""; )"
    R"(cat "$d/mail"; } | /usr/sbin/sendmail -i -t; )"
    R"sh(exit "$(cat "$d/status")")sh";

template <class List>
bool contains(const List& xs, std::string_view x) {
  return std::find(xs.begin(), xs.end(), x) != xs.end();
}

/// Returns whether a variable may matter to a command.
bool is_for_command(std::string_view name, std::string_view value) {
  return !contains(mail_variables, name)
         && (name != "SHELL" || value != default_shell);
}

/// Returns whether *x* begins with a backslash that cron removes.
bool is_escape(std::string_view x) {
  return x.starts_with("\\%") || x.starts_with("\\\\");
}

/// Returns the words of a command if a shell would do nothing but start it.
word_list plain_words(std::string_view command) {
  if (!is_name(command, command.size(), " \t_-./:=@%+,"))
    return {};
  auto words = parse_words(command);
  if (!words || words.value().empty())
    return {};
  auto& first = words.value()[0];
  if (contains(shell_words, first) || first.find('=') != std::string::npos)
    return {};
  return words.value();
}

/// Runs a command as another user. `sudo` clears the environment and stays in
/// the folder, so this sets both.
word_list sudo_words(const crontab_job& x, const std::string& shell) {
  word_list settings;
  for (auto& [name, value] : x.variables)
    if (is_for_command(name, value))
      settings.push_back(name + "=" + value);
  word_list out{"sudo", "-n", "-H", "-u", x.user};
  if (!settings.empty())
    out.emplace_back("env");
  out.insert(out.end(), settings.begin(), settings.end());
  out.insert(out.end(), {shell, "-c", "cd; " + x.text.command});
  return out;
}

word_list shell_words_of(const crontab_job& x) {
  std::string shell{value_of(x.variables, "SHELL")};
  if (shell.empty())
    shell = default_shell;
  if (!x.user.empty())
    return sudo_words(x, shell);
  if (shell == default_shell)
    if (auto plain = plain_words(x.text.command); !plain.empty())
      return plain;
  return {shell, "-c", x.text.command};
}

/// Prepends a script that runs the other words.
void wrap(word_list& words, const std::string& script,
          const std::string& argument) {
  words.insert(words.begin(),
               {std::string{default_shell}, "-c", script, argument});
}

} // namespace

std::string_view value_of(const crontab_variables& x, std::string_view name) {
  auto found = x.find(name);
  return found == x.end() ? std::string_view{} : found->second;
}

command_input split_at_percent(std::string_view written) {
  command_input out;
  size_t end = 0;
  while (end < written.size() && written[end] != '%')
    end += is_escape(written.substr(end)) ? 2 : 1;
  out.command = keep_percent(written.substr(0, end));
  out.is_cut = end < written.size();
  auto escaped = false;
  for (auto c : written.substr(std::min(end + 1, written.size()))) {
    if (c == '%' && escaped)
      out.input.pop_back();
    out.input += c == '%' && !escaped ? '\n' : c;
    escaped = c == '\\';
  }
  return out;
}

std::string keep_percent(std::string_view written) {
  std::string out;
  for (size_t i = 0; i < written.size(); ++i) {
    if (is_escape(written.substr(i)))
      ++i;
    out += written[i];
  }
  return out;
}

bool is_mailed(const crontab_variables& x) {
  return !value_of(x, "MAILTO").empty();
}

word_list words_of(const crontab_job& x) {
  auto out = shell_words_of(x);
  if (is_mailed(x.variables))
    wrap(out, "eval \"$" + std::string{mail_output} + '"', "sh");
  if (!x.text.input.empty()) {
    auto input = x.text.input;
    // The script adds the last line end.
    if (input.ends_with('\n'))
      input.pop_back();
    wrap(out, with_input, input);
  }
  return out;
}

crontab_variables environment_of(const crontab_job& x) {
  crontab_variables out;
  for (auto& [name, value] : x.variables) {
    auto is_for_mail = is_mailed(x.variables) && contains(mail_variables, name);
    if (is_for_mail || (x.user.empty() && is_for_command(name, value)))
      out.emplace(name, value);
  }
  if (is_mailed(x.variables))
    out.emplace(mail_output, mail_script);
  return out;
}

} // namespace coppice
