// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/task/exec_spec.hpp"

#include "apps/cli/point_in_time.hpp"
#include "apps/commands/task/split_option.hpp"
#include "apps/render/text.hpp"
#include "config/node/task_options.hpp"
#include "config/node/values.hpp"
#include "config/slurm/batch_script.hpp"
#include "runtime/attach/attach_rules.hpp"
#include "runtime/spec/option_defaults.hpp"
#include "runtime/spec/option_fields.hpp"
#include "runtime/spec/spec_change.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/task/task_id.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/user_text.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <sstream>
#include <string_view>

namespace coppice {

namespace {

using std::chrono::milliseconds;

/// Protobuf strings must be UTF-8, but command-line words are arbitrary bytes.
result<> expect_utf8(const std::string& what, const std::string& text) {
  if (is_valid_utf8(text))
    return ok();
  return usage_error(what + ": " + quote(text) + " is not valid UTF-8");
}

result<> set_product_key_and_name(const arguments& args,
                                  proto::TaskSpec& spec) {
  for (auto* option : {"product", "key", "name"})
    COPPICE_TRY(expect_utf8(std::string{"--"} + option, args.text(option)));
  spec.set_product(args.text("product"));
  spec.set_idempotency_key(args.text("key"));
  if (args.has("name"))
    spec.set_name(args.text("name"));
  return ok();
}

result<> set_start_time(const arguments& args, proto::TaskSpec& spec) {
  auto delay
    = COPPICE_TRY(args.duration("in", milliseconds{0}, max_stated_duration));
  if (delay && delay->count() > 0)
    *spec.mutable_delay() = to_proto(*delay);
  if (!args.has("at"))
    return ok();
  if (delay)
    return usage_error("--in and --at contradict each other");
  auto at = parse_point_in_time(args.text("at"), std::time(nullptr));
  if (!at)
    return usage_error("--at: " + at.error().message);
  spec.mutable_not_before()->set_seconds(at.value());
  return ok();
}

/// Returns the absolute path for `--folder`, because the node cannot resolve a
/// relative one.
result<std::string> absolute_folder(const std::string& text) {
  if (text.empty())
    return usage_error("--folder: the name of the folder is missing");
  std::error_code err;
  auto folder = std::filesystem::absolute(text, err).string();
  if (err)
    return usage_error("--folder: " + quote(text)
                       + " is relative, and the current folder is unknown: "
                       + err.message());
  return folder;
}

/// Converts an option's command-line value to the form used in definition
/// files: reads the file for --stdin, and makes --folder absolute.
result<std::string> as_in_file(const std::string& flag,
                               const std::string& text) {
  if (flag == "stdin")
    return read_input("--stdin", text);
  auto value = flag == "folder" ? absolute_folder(text) : text;
  if (value)
    COPPICE_TRY(expect_utf8("--" + flag, value.value()));
  return value;
}

bool has_task_option(const arguments& args, const option_field& x) {
  return args.has(flag_name(x)) || args.has("no-" + flag_name(x));
}

std::vector<std::string> values_of(const arguments& args,
                                   const option_field& x) {
  if (x.value.shape == option_shape::flag)
    return {args.has(flag_name(x)) ? "true" : "false"};
  return x.value.shape == option_shape::single
           ? std::vector{args.text(flag_name(x))}
           : args.texts(flag_name(x));
}

std::string as_flag(std::string_view key) {
  auto out = "--" + std::string{key};
  std::ranges::replace(out, '_', '-');
  return out;
}

error missing_option_error(const option_field& x) {
  std::vector<std::string> flags;
  for (auto key : x.requires_any)
    if (!key.empty())
      flags.push_back(as_flag(key));
  auto text = as_flag(x.key) + " only works with " + flags[0];
  for (size_t i = 1; i < flags.size(); ++i)
    text += (i + 1 == flags.size() ? " or " : ", ") + flags[i];
  return usage_error(text);
}

/// Refuses options that do not work together.
result<> check_combination(const proto::TaskSpec& spec) {
  if (auto* option = find_unmet_requirement(spec))
    return option->key == "memory_max" && has_option(spec, "ram")
             ? usage_error(
                 "--memory-max is for --memory; did you mean --ram-max?")
             : missing_option_error(*option);
  auto& asked = spec.exec().resources();
  if (asked.ram_max_bytes() > 0 && asked.ram_max_bytes() < asked.ram_bytes())
    return usage_error("--ram-max is less than --ram");
  if (has_option(spec, "folder") && has_files(spec.exec()))
    return usage_error(
      "--folder cannot be used with --input, --output or --resume, whose "
      "files are in a new folder for each attempt");
  return ok();
}

result<> set_option(const arguments& args, const option_field& option,
                    proto::TaskSpec& spec) {
  auto flag = flag_name(option);
  if (args.has(flag) && args.has("no-" + flag))
    return usage_error("--" + flag + " cannot be used with --no-" + flag);
  for (auto& text : values_of(args, option)) {
    auto value = COPPICE_TRY(as_in_file(flag, text));
    if (auto okay = assign_option(option, value, spec); !okay)
      return usage_error("--" + flag + ": " + okay.error().message);
  }
  return ok();
}

result<> set_options(const arguments& args, proto::TaskSpec& spec) {
  for (auto& option : task_option_table())
    COPPICE_TRY(has_task_option(args, option) ? set_option(args, option, spec)
                                              : ok());
  complete_options(spec);
  return check_combination(spec);
}

result<> set_script(const std::string& file, proto::ExecPayload& exec) {
  auto text
    = convert_old_line_ends(COPPICE_TRY(read_text_input("--script", file)));
  if (text.empty() || !is_valid_utf8(text) || text.find('\0') != text.npos)
    return usage_error(
      "--script: " + quote(file)
      + (text.empty() ? " is empty" : " is not text in UTF-8"));
  exec.set_script(std::move(text));
  return ok();
}

/// Returns whether an option was given whose value a shell may have expanded.
bool has_patterns(const arguments& args) {
  return std::ranges::any_of(task_option_table(), [&](auto& option) {
    std::string_view value = option.value.placeholder;
    return (value == "PATH" || value == "PATTERN")
           && args.has(flag_name(option));
  });
}

/// Sets the words after `--`, and the script.
result<> set_words(const arguments& args, proto::TaskSpec& spec,
                   bool has_script) {
  if ((args.text("script") == "-") + (args.text("stdin") == "-")
        + (args.text("split") == "@-")
        + std::ranges::count(args.texts("exclude-from"), "-")
      > 1)
    return usage_error("only one of --script, --stdin, --split and "
                       "--exclude-from can read the standard input");
  for (auto& word : args.tail) {
    COPPICE_TRY(expect_utf8("the command", word));
    spec.mutable_exec()->add_argv(word);
  }
  return has_script ? set_script(args.text("script"), *spec.mutable_exec())
                    : ok();
}

result<> set_command(const arguments& args, proto::TaskSpec& spec) {
  auto has_script = args.has("script");
  if (!args.words.empty() && !args.tail.empty() && has_patterns(args))
    return usage_error(quote(args.words[0])
                       + " belongs to no option; put patterns in quotes");
  if ((args.has("interactive") || args.has("tty")) && !has_script
      && args.words.empty() && args.tail.empty()) {
    spec.set_kind("exec");
    spec.set_name("shell");
    spec.mutable_exec()->mutable_argv()->Assign(default_shell.begin(),
                                                default_shell.end());
    return ok();
  }
  if (!args.words.empty() || (!args.separated && !has_script))
    return usage_error(
      has_script ? "put -- before the arguments of the script"
                 : "put -- before the command, as in: coppice run -- ls /tmp");
  if (!has_script && (args.tail.empty() || args.tail[0].empty()))
    return usage_error("the command after -- is missing");
  spec.set_kind("exec");
  return set_words(args, spec, has_script);
}

/// Adds an option of the table to a change. An empty value removes the option.
result<> add_option(const arguments& args, const option_field& option,
                    proto::SpecChange& out) {
  // The client applies `exclude_from` itself, so the cluster never receives it.
  if (std::string key{change_key_of(option.key)};
      key != "exclude_from" && !changes_option(out, key))
    out.add_options(key);
  if (values_of(args, option) == std::vector<std::string>{""})
    return ok();
  return set_option(args, option, *out.mutable_values());
}

/// Sets --paused and the dependencies (--after and its variants) of a new task.
result<> set_waits(const arguments& args, proto::TaskSpec& out) {
  out.set_paused(out.paused() || args.has("paused"));
  for (auto [option, ids] : {std::pair{"after", out.mutable_after()},
                             {"after-any", out.mutable_after_any()},
                             {"after-failure", out.mutable_after_failure()}})
    for (auto& text : args.texts(option)) {
      std::istringstream in{text + ","};
      for (std::string id; std::getline(in, id, ',');) {
        if (auto okay = expect_task_id(id); !okay)
          return usage_error(as_flag(option) + ": " + okay.error().message);
        ids->Add(std::move(id));
      }
    }
  return ok();
}

result<> set_private_env(const arguments& args, proto::TaskSpec& out) {
  for (auto& text : args.texts("private-env")) {
    auto name = text.substr(0, text.find('='));
    auto* value = name.size() < text.size() ? text.c_str() + name.size() + 1
                                            : std::getenv(name.c_str());
    // The value is secret, so no error message may quote it.
    if (!value)
      return usage_error("--private-env: your environment has no variable "
                         + quote(name));
    if (!is_valid_utf8(name) || !is_valid_utf8(value))
      return usage_error("--private-env: " + quote(name) + " is not UTF-8");
    (*out.mutable_exec()->mutable_private_env())[name] = value;
  }
  return ok();
}

} // namespace

void declare_task_options(boost::program_options::options_description& x) {
  auto add = x.add_options();
  add("script", text_value("FILE"),
      "upload this script and run it with its #! interpreter, or else with sh "
      "-e; - reads the script from standard input");
  add("name", text_value("TEXT"), "name shown in lists");
  add("in", text_value("TIME"), "start after this time, e.g. 10m");
  add("at", text_value("DATE"),
      "start at this time, e.g. '2026-12-24 18:00' (your local time) or 18:00");
  for (auto& option : task_option_table())
    if (option.value.shape == option_shape::flag)
      add(flag_name(option).c_str(), option.help);
    else if (option.value.shape == option_shape::single)
      add(flag_name(option).c_str(), text_value(option.value.placeholder),
          option.help);
    else
      add(flag_name(option).c_str(), texts_value(option.value.placeholder),
          (std::string{option.help} + "; may be repeated").c_str());
  add("no-gitignore", "send the files of inputs that git ignores, too");
}

void declare_run_options(boost::program_options::options_description& x) {
  auto add = x.add_options();
  declare_task_options(x);
  add("product", text_value("NAME"),
      "product (team or project) of the task (default: the one in your "
      "invitation, or 'default')");
  add("key", text_value("KEY"),
      "idempotency key: submitting the same key again in a product returns the "
      "existing task");
  add("private-env", texts_value("KEY[=VALUE]"),
      "set an environment variable whose value is never displayed; without a "
      "value, it is copied from your environment");
  add("notify", "when the task ends, send the event task-ended:PRODUCT or "
                "task-failed:PRODUCT, which can start a trigger");
  add("after", texts_value("ID"),
      "start only when this task of the same product has succeeded; may be "
      "repeated");
  add("after-any", texts_value("ID"),
      "start only when this task has ended in any way; may be repeated");
  add("after-failure", texts_value("ID"),
      "start only when this task has ended without success; may be repeated");
  add("paused", "submit the task paused; 'coppice resume' lets it start");
  declare_split_options(x);
  add("wait,w", "show progress until the task has ended");
  add("follow,f", "print the output, and exit with the command's status");
  add("interactive,i", "run the command, or a shell, in this terminal");
  add("tty,t", "the same, so that you can write -it");
  add("json", "print JSON objects instead of the id");
  add("quiet,q", "print only errors, for cron");
}

result<proto::SpecChange> spec_change(const arguments& args) {
  proto::SpecChange out;
  auto& values = *out.mutable_values();
  COPPICE_TRY(set_words(args, values, !args.text("script").empty()));
  for (auto* set : {set_product_key_and_name, set_start_time})
    COPPICE_TRY(set(args, values));
  auto has_start = args.has("in") || args.has("at");
  for (auto [key, is_given] : {std::pair{"command", args.separated},
                               {"script", args.has("script")},
                               {"name", args.has("name")},
                               {"start", has_start},
                               {"max_failed", args.has("max-failed")}})
    if (is_given)
      out.add_options(key);
  COPPICE_TRY(expect_utf8("--max-failed", args.text("max-failed")));
  if (args.has("max-failed"))
    values.mutable_split()->set_max_failed(args.text("max-failed"));
  for (auto& option : task_option_table())
    COPPICE_TRY(has_task_option(args, option) ? add_option(args, option, out)
                                              : ok());
  if (auto& x = values.exec().runs_in(); x.setup().path() + x.image() == "none")
    values.mutable_exec()->clear_runs_in();
  if (auto& x = values.exec();
      x.files().inputs().empty() && x.runs_in().inputs().empty()
      && (args.has("exclude-from") || x.files().has_gitignore()))
    return usage_error(
      "--exclude-from and --[no-]gitignore only work with --input");
  return out;
}

result<> add_run_options(const arguments& args, proto::TaskSpec& spec) {
  proto::TaskSpec names;
  auto okay = set_product_key_and_name(args, names);
  names.set_notify(args.has("notify"));
  spec.MergeFrom(names);
  for (auto* set : {set_start_time, set_options, set_waits, set_private_env})
    if (okay)
      okay = set(args, spec);
  return okay;
}

void warn_of_slurm_directives(context& ctx, const proto::TaskSpec& spec) {
  if (auto lines = slurm::read_directives(spec.exec().script());
      lines && !lines.value().sbatch.empty())
    ctx.complain("warning: the script runs without its #SBATCH lines and "
                 "Slurm's variables; for those, use 'coppice slurm sbatch'");
}

result<proto::TaskSpec> exec_spec(const arguments& args) {
  proto::TaskSpec spec;
  spec.set_notify(args.has("notify"));
  for (auto* set : {set_command, set_product_key_and_name, set_start_time,
                    set_split, set_options, set_waits, set_private_env})
    COPPICE_TRY(set(args, spec));
  return spec;
}

} // namespace coppice
