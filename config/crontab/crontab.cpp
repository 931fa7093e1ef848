// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/crontab/crontab.hpp"

#include "config/crontab/crontab_command.hpp"
#include "config/crontab/crontab_line.hpp"
#include "config/crontab/crontab_names.hpp"
#include "config/crontab/toml_text.hpp"
#include "config/node/command_words.hpp"
#include "config/node/values.hpp"
#include "runtime/calendar/cron.hpp"
#include "runtime/text/printable.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/user_text.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace coppice {

namespace {

using kind = crontab_line::kind;

/// More than the input, since each trigger repeats the variables.
constexpr size_t max_output_size = size_t{16} << 20;

/// Escapes *text* so that no `{{NAME}}` in it is replaced.
std::string keep_braces(std::string_view text) {
  std::string out;
  for (size_t at; (at = text.find("{{")) != std::string_view::npos;) {
    out.append(text.substr(0, at)).append("{{{{");
    text.remove_prefix(at + 2);
  }
  return out.append(text);
}

/// Returns the value of the key `command`.
std::string command_text(std::vector<std::string> words) {
  for (auto& word : words)
    word = keep_braces(word);
  auto out = join_words(words);
  // A space avoids escapes: TOML allows no quote before its own three.
  if (out.ends_with('\''))
    if (auto spaced = toml_string(out + ' '); spaced.starts_with("'''"))
      return spaced;
  return toml_string(out);
}

std::string table_text(const crontab_variables& x) {
  std::string out;
  for (auto& [name, value] : x)
    out += (out.empty() ? "{ " : ", ") + toml_key(name) + " = "
           + toml_string(keep_braces(value));
  return out + " }";
}

/// Writes the trigger file, line by line.
class crontab_writer {
public:
  crontab_writer(const crontab_options& options, bool has_users)
    : options_(options),
      zone_(options.zone) {
    out_.has_users = has_users;
    if (!options.home.empty() && !has_users)
      variables_["HOME"] = options.home;
    write_head();
  }

  void add(const crontab_line& x) {
    ++line_;
    switch (x.what) {
      case kind::blank:
        return begin_block();
      case kind::comment:
        return comment(x.text);
      case kind::variable:
        return add_variable(x);
      case kind::entry:
        return add_entry(x);
      case kind::unknown:
        return leave_out(x, x.why);
    }
  }

  const imported_crontab& get() const {
    return out_;
  }

private:
  // -- lines ------------------------------------------------------------------

  void write_head() {
    comment("Triggers from " + in_quotes(options_.file)
            + ", made by 'coppice trigger import'.");
    comment("Each command runs on any one node. To choose it, add node = "
            "\"NAME\" or a label;");
    comment("to run it on all nodes, add where = \"every-node\".");
    comment("Commands run as the user of their node; their output is in the "
            "task logs.");
    if (out_.has_users) {
      comment("The sixth column names users. Root's commands need nodes that "
              "run as root; all others");
      comment("use sudo, which must work there without a password.");
    }
    begin_block();
  }

  void comment(std::string_view text) {
    if (ends_block_)
      begin_block();
    out_.text += toml_comment(text);
  }

  /// Leaves one empty line, and never two.
  void begin_block() {
    ends_block_ = false;
    if (!out_.text.ends_with("\n\n"))
      out_.text += '\n';
  }

  void leave_out(const crontab_line& x, const std::string& why) {
    comment("Left out: " + why + ":");
    comment("  " + std::string{x.text});
    ++out_.left_out;
    ends_block_ = true;
  }

  // -- variables --------------------------------------------------------------

  void add_variable(const crontab_line& x) {
    comment(x.text);
    if (!is_valid_utf8(x.text) || x.text.find('\0') != std::string_view::npos)
      return comment("This has no effect: it is not UTF-8.");
    if (x.name == "LOGNAME")
      return comment("This has no effect, as in cron.");
    if (x.name == "CRON_TZ")
      return change_zone(x.value.empty() ? options_.zone
                                         : std::string{x.value});
    variables_[std::string{x.name}] = x.value;
    if (x.name == "TZ")
      comment("This applies to the commands only; 'zone' applies to their "
              "schedules.");
    if (x.name == "MAILTO" && is_mailed(variables_))
      comment("Output is also mailed; nodes need /usr/sbin/sendmail for that.");
    if (x.name == "PATH" && x.value.find('$') != std::string_view::npos)
      comment(
        "Cron does not expand variables here: write all folders in full.");
  }

  void change_zone(std::string zone) {
    zone_ = std::move(zone);
    auto found = time_zone::find(zone_);
    comment(found ? "The times below are in this zone."
                  : "Correct the zone below: " + found.error().message);
    auto own = time_zone::find(options_.zone);
    if (!own || (found && found.value().name() == own.value().name()))
      return;
    auto text
      = "Debian's cron ignores CRON_TZ; if this crontab ran there, its jobs "
        "will run at different times unless you change 'zone' from "
        + in_quotes(zone_) + " to " + in_quotes(own.value().name());
    comment(text + ".");
    out_.warnings.push_back(options_.file + ":" + std::to_string(line_) + ": "
                            + text);
  }

  // -- entries ----------------------------------------------------------------

  void add_entry(const crontab_line& x) {
    auto [user, command]
      = out_.has_users ? split_user(x.command) : user_command{{}, x.command};
    if (auto why = why_not(x, user, command); !why.empty())
      return leave_out(x, why);
    crontab_job job{split_at_percent(command),
                    user == "root" ? "" : std::string{user}, variables_};
    auto words = words_of(job);
    if (command.find("\xC2\xA0") != std::string_view::npos)
      comment("There is a no-break space in this command. A shell treats it as "
              "a letter, not as a space.");
    if (job.text.is_cut)
      explain_percent(x, job, command);
    write_section(x, job, words);
    ++out_.triggers;
  }

  std::string why_not(const crontab_line& x, std::string_view user,
                      std::string_view command) const {
    if (!x.why.empty())
      return x.why;
    auto schedule = cron_expression::parse(x.schedule);
    if (!schedule)
      return schedule.error().message;
    if (schedule.value().is_reboot())
      return "@reboot is not a time; use systemd to start this";
    if (!schedule.value().next(0, {}))
      return "it never runs, because there is no such date";
    if (out_.has_users && !is_user_name(user))
      return in_quotes(user)
             + " is not a user name, which the sixth column must have";
    if (command.empty() || command[0] == '%')
      return "there is no command";
    if (command.ends_with('\\'))
      return "cron does not support commands that continue on the next line";
    if (!is_valid_utf8(x.text) || x.text.find('\0') != std::string_view::npos)
      return "it is not UTF-8";
    return {};
  }

  void explain_percent(const crontab_line& x, const crontab_job& job,
                       std::string_view command) {
    comment(x.text);
    comment("In cron, a % ends the command, and its standard input follows. If "
            "you meant a percent sign:");
    auto meant = job;
    meant.text = {keep_percent(command), {}, false};
    comment("command = " + command_text(words_of(meant)));
  }

  void write_section(const crontab_line& x, const crontab_job& job,
                     const std::vector<std::string>& words) {
    if (ends_block_)
      begin_block();
    auto name = names_.add(name_of_command(job.text.command));
    line("[trigger." + toml_key(options_.product + "/" + name) + "]");
    line("cron = " + toml_string(x.schedule));
    if (!zone_.empty())
      line("zone = " + toml_string(zone_));
    line("command = " + command_text(words));
    auto env = environment_of(job);
    if (out_.has_users && job.user.empty())
      env.emplace("HOME", "/root");
    if (auto home = value_of(env, "HOME"); !home.empty())
      line("folder = " + toml_string(keep_braces(home)));
    // Cron lets jobs in the background finish.
    env.emplace("COPPICE_BACKGROUND", "wait");
    line("env = " + table_text(env));
    // Cron never retries.
    line("attempts = 1");
    line("missed = \"skip\"");
    if (!options_.source.empty())
      line("source = " + toml_string(printable(options_.source)));
    ends_block_ = true;
  }

  void line(const std::string& text) {
    out_.text += text + '\n';
  }

  const crontab_options& options_;

  std::string zone_;

  crontab_variables variables_;

  unique_names names_;

  imported_crontab out_;

  /// Number of the current line.
  size_t line_ = 0;

  /// Whether the next line starts a new block.
  bool ends_block_ = false;
};

std::vector<crontab_line> read_lines(std::string_view text) {
  std::vector<crontab_line> out;
  while (!text.empty()) {
    auto end = std::min(text.find('\n'), text.size());
    out.push_back(read_crontab_line(text.substr(0, end)));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return out;
}

error refuse_file(const crontab_options& options, const std::string& why) {
  return {ec::invalid_argument, options.file + ": " + why};
}

/// Checks that it is a crontab at all.
result<> check(const std::vector<crontab_line>& lines,
               const crontab_options& options) {
  auto count = [&lines](kind wanted) {
    return std::count_if(lines.begin(), lines.end(),
                         [=](auto& x) { return x.what == wanted; });
  };
  auto unknown = count(kind::unknown);
  if (unknown == 0 || count(kind::entry) > 0)
    return ok();
  auto first = std::find_if(lines.begin(), lines.end(),
                            [](auto& x) { return x.what == kind::unknown; });
  return refuse_file(options,
                     "is not a crontab: no line has a schedule with a command; "
                     "line "
                       + std::to_string(first - lines.begin() + 1) + " is "
                       + in_quotes(first->text));
}

std::string encoding_warning(const std::vector<crontab_line>& lines,
                             const std::string& file) {
  auto first = std::find_if(lines.begin(), lines.end(), [](auto& x) {
    return x.what != kind::comment && !is_valid_utf8(x.text);
  });
  if (first == lines.end())
    return {};
  return file + ":" + std::to_string(first - lines.begin() + 1)
         + ": is not valid UTF-8 and is left out; save the file as UTF-8";
}

/// Adds what differs from cron for every entry.
void warn_of_place(imported_crontab& out) {
  out.warnings.emplace_back(
    "unlike with cron, each command runs on any one node; add node = \"NAME\", "
    "a label, or where = \"every-node\"");
  out.warnings.emplace_back(
    out.has_users
      ? "root's commands run as the user of their node, which may not be root; "
        "those of other users need sudo without a password"
      : "commands run as the user of their node, not as the owner of the "
        "crontab; check that this user may use their folder and files");
}

} // namespace

result<imported_crontab> import_crontab(std::string_view text,
                                        const crontab_options& options) {
  COPPICE_TRY(parse_name(options.product));
  if (text.size() > max_crontab_bytes)
    return refuse_file(options, "is too large for a crontab: it has more than "
                                  + show_size(max_crontab_bytes));
  auto converted = convert_old_line_ends(text);
  auto lines = read_lines(converted);
  COPPICE_TRY(check(lines, options));
  crontab_writer writer{
    options, options.has_users.value_or(has_user_column(lines, options.file))};
  for (auto& line : lines) {
    writer.add(line);
    if (writer.get().text.size() > max_output_size)
      return refuse_file(options, "would grow to more than "
                                    + show_size(max_output_size)
                                    + ": its variables are too long");
  }
  auto out = writer.get();
  if (auto bad = encoding_warning(lines, options.file); !bad.empty())
    out.warnings.insert(out.warnings.begin(), std::move(bad));
  if (out.triggers > 0)
    warn_of_place(out);
  return out;
}

} // namespace coppice
