// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/definitions/task_keys.hpp"

#include "config/node/command_words.hpp"
#include "config/node/task_options.hpp"
#include "runtime/flow/task_warnings.hpp"
#include "runtime/spec/option_defaults.hpp"
#include "runtime/text/spelling.hpp"

#include <utility>

namespace coppice {

namespace {

toml_reader::key_reader option_key_reader(toml_reader& in,
                                          const option_field& option,
                                          proto::TaskSpec& to) {
  return [&in, &option, &to](const std::string& key, const toml_value& x) {
    auto assign = [&](const std::string& text) {
      if (auto okay = assign_option(option, text, to); !okay)
        in.refuse(key, x, okay.error().message);
    };
    if (option.value.shape == option_shape::single
        || option.value.shape == option_shape::flag)
      return in.text(assign)(key, x);
    if (option.value.shape == option_shape::list)
      return in.texts(assign)(key, x);
    toml_reader::text_map all;
    in.texts_by_name(all)(key, x);
    for (auto& [name, text] : all)
      if (name.empty() || name.find('=') != std::string::npos)
        in.refuse(key, x, in_quotes(name) + " is not the name of a variable");
      else
        assign(name + "=" + text);
  };
}

} // namespace

task_reader::task_reader(toml_reader& in, const toml_value& section,
                         proto::TaskSpec& out)
  : in_(in),
    section_(section),
    out_(out) {
  // nop
}

void task_reader::read_defaults(const toml_value& defaults) {
  proto::TaskSpec unused;
  toml_reader::key_readers keys;
  for (auto& option : task_option_table())
    keys.emplace_back(
      option.key,
      option_key_reader(
        in_, option, is_for_commands(option) && !is_command() ? unused : out_));
  keys.emplace_back("reuse", in_.flag([this](auto x) { out_.set_reuse(x); }));
  in_.each(defaults, "defaults", keys);
  // A job's `image` replaces a default `setup`, and its `setup` replaces a
  // default `image`.
  if (auto& x = out_.exec();
      x.has_runs_in()
      && find_key(section_,
                  x.runs_in().has_setup() || !x.runs_in().inputs().empty()
                    ? "image"
                    : "setup"))
    out_.mutable_exec()->clear_runs_in();
  *defaults_.mutable_labels() = out_.labels();
  *defaults_.mutable_pools() = out_.pools();
}

toml_reader::key_readers task_reader::keys() {
  auto out = work_key_readers();
  for (auto& option : task_option_table())
    out.emplace_back(option.key,
                     is_for_commands(option) && !is_command()
                       ? in_.ignore("only a command or a script has it")
                       : option_key_reader(in_, option, out_));
  return out;
}

toml_reader::key_readers task_reader::work_key_readers() {
  auto set_script = [this](auto& text) {
    out_.set_kind("exec");
    out_.mutable_exec()->set_script(text);
  };
  auto set_body
    = [this](auto& text) { out_.mutable_request()->set_body(text); };
  return {
    {"command", std::bind_front(&task_reader::read_command, this)},
    {"script", in_.text(set_script)},
    {"request", std::bind_front(&task_reader::read_request, this)},
    {"body", find_key(section_, "request")
               ? in_.text(set_body)
               : in_.ignore("only a request has it")},
    {"kind", in_.text([this](auto& x) { out_.set_kind(x); })},
    {"text", in_.text([this](auto& x) { out_.set_text(x); })},
  };
}

void task_reader::read_command(const std::string& key, const toml_value& x) {
  out_.set_kind("exec");
  auto& exec = *out_.mutable_exec();
  if (x.is_array())
    return in_.texts([&](auto& word) { exec.add_argv(word); })(key, x);
  in_.parsed<command_line>(parse_command_line, [&](const command_line& line) {
    for (auto& word : line.words)
      exec.add_argv(word);
    // Arguments on further lines may be just what the user means.
    if (line.shell_operator == "\n")
      in_.warn(key, x, operator_warning(line.shell_operator));
    else if (!line.shell_operator.empty())
      in_.refuse(key, x,
                 in_quotes(line.shell_operator)
                   + " needs a shell, but none runs a command; use 'script', "
                     "or put it in quotes to pass it to the program");
  })(key, x);
}

/// Reads a request, such as "POST /s/NAME/path".
void task_reader::read_request(const std::string& key, const toml_value& x) {
  in_.text([&](const std::string& written) {
    auto blank = written.find(' ');
    if (blank == std::string::npos)
      return in_.refuse(
        key, x,
        in_quotes(written)
          + " is not a method and a path, such as POST /s/cache/warm");
    out_.set_kind("request");
    out_.mutable_request()->set_method(written.substr(0, blank));
    out_.mutable_request()->set_path(written.substr(blank + 1));
  })(key, x);
}

void task_reader::finish(const std::string& path) {
  for (auto [one, other] : {std::pair{"command", "script"},
                            {"command", "request"},
                            {"script", "request"},
                            {"script", "kind"},
                            {"script", "text"}})
    if (auto* x = find_key(section_, other); x && find_key(section_, one))
      in_.refuse(path + "." + other, *x,
                 "cannot be used together with " + in_quotes(one)
                   + "; remove one of them");
  if (auto* x = find_key(section_, "script"); x && out_.exec().script().empty())
    in_.refuse(path + ".script", *x, "is empty");
  drop_overridden_defaults(defaults_, out_);
  // A default `ram_max` applies only to jobs whose `ram` is set and not above
  // it.
  if (auto& x = out_.exec().resources();
      x.ram_max_bytes() > 0 && !find_key(section_, "ram_max")
      && (x.ram_bytes() == 0 || x.ram_bytes() > x.ram_max_bytes()))
    out_.mutable_exec()->mutable_resources()->clear_ram_max_bytes();
  complete_options(out_);
}

bool task_reader::is_command() const {
  return find_key(section_, "command") || find_key(section_, "script");
}

toml_reader::key_reader priority_key(toml_reader& in,
                                     std::function<void(int32_t)> set) {
  return in.parsed<int32_t>(parse_priority, std::move(set));
}

bool has_work(const proto::TaskSpec& x) {
  return x.payload_case() != proto::TaskSpec::PAYLOAD_NOT_SET
         || !x.kind().empty();
}

} // namespace coppice
