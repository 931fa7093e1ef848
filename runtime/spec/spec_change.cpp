// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/spec_change.hpp"

#include "runtime/files/file_paths.hpp"
#include "runtime/json/json_members.hpp"
#include "runtime/spec/field_paths.hpp"
#include "runtime/spec/option_defaults.hpp"
#include "runtime/spec/option_tables.hpp"
#include "runtime/spec/spec_json.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/task/resources.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <utility>

namespace coppice {

namespace {

/// Longest value, and longest text, in the description of a change.
constexpr size_t max_described_value = 60;
constexpr size_t max_description = 1'000;

/// Returns the first row of an option; its timing is `refused` if the option
/// cannot be changed.
option_field row_of_option(std::string_view key) {
  auto all = changeable_fields();
  auto found = std::ranges::find(all, key, &option_field::key);
  return found == all.end() ? option_field{} : *found;
}

std::vector<std::string_view> paths_of(std::string_view key) {
  std::vector<std::string_view> out;
  for (auto& x : changeable_fields())
    if (x.key == key)
      out.push_back(x.path);
  return out;
}

/// Returns why tasks like *spec* do not have an option; empty if they do.
std::string_view why_not_option(option_scope scope,
                                const proto::TaskSpec& spec) {
  if (spec.has_flow() && scope != option_scope::all)
    return "a run does not have it; name one of its jobs as RUN/JOB";
  switch (scope) {
    case option_scope::commands:
      return spec.has_exec() ? "" : "only a command has it";
    case option_scope::requests:
      return spec.has_request() ? "" : "only a request has it";
    case option_scope::texts:
      return spec.has_text() ? "" : "the task has no text";
    case option_scope::distributed_jobs:
      return spec.has_split() ? "" : "only a distributed job has it";
    default:
      return {};
  }
}

/// The new inputs come last, so that they win where inputs overlap.
void replace_inputs(const proto::TaskFiles& from, proto::TaskFiles& to) {
  auto& all = *to.mutable_inputs();
  for (auto& x : from.inputs()) {
    auto is_replaced = [&](auto& y) {
      return y.job().empty() && tidy_path(y.path()) == tidy_path(x.path());
    };
    all.erase(std::remove_if(all.begin(), all.end(), is_replaced), all.end());
    *all.Add() = x;
  }
}

void replace_option(std::string_view key, const proto::TaskSpec& from,
                    proto::TaskSpec& to) {
  if (key == "input")
    return replace_inputs(from.exec().files(),
                          *to.mutable_exec()->mutable_files());
  if (key != "env") {
    for (auto path : paths_of(key))
      copy_field_at(from, to, path);
    return;
  }
  for (auto& [name, value] : from.exec().env())
    (*to.mutable_exec()->mutable_env())[name] = value;
}

/// Removes the old options that the new ones rule out.
void drop_superseded(const proto::SpecChange& x, proto::TaskSpec& spec) {
  auto drop = [&](std::initializer_list<std::string_view> keys) {
    for (auto key : keys)
      replace_option(key, {}, spec);
  };
  auto& exec = x.values().exec();
  // The old command line must not become the arguments of the new script.
  if (!exec.script().empty() && spec.exec().script().empty())
    drop({"command"});
  if (exec.runs_in().has_setup())
    drop({"image", "image_login"});
  if (!exec.runs_in().image().empty() || exec.runs_in().has_archive())
    drop({"setup", "setup_input"});
  if (auto& limits = x.values().timeouts();
      (changes_option(x, "attempt_timeout") && !limits.has_attempt())
      || (changes_option(x, "warn_signal") && limits.warn_signal().empty()))
    drop({"warn_signal", "warn_before"});
  if (auto ram = exec.resources().ram_bytes();
      changes_option(x, "ram")
      && (ram == 0 || ram > spec.exec().resources().ram_max_bytes()))
    drop({"ram_max"});
}

bool is_same_option(std::string_view key, const proto::TaskSpec& x,
                    const proto::TaskSpec& y) {
  return std::ranges::all_of(
    paths_of(key), [&](auto path) { return is_same_field_at(x, y, path); });
}

/// Returns whether a JSON object has the field at *path*, in either spelling.
bool has_json_field(std::string_view json, std::string_view path,
                    const google::protobuf::Descriptor& type) {
  auto name = path.substr(0, path.find('.'));
  auto* field = type.FindFieldByName(std::string{name});
  for (auto& x : json_members(json))
    if (x.name == name || x.name == field->json_name())
      return name == path
             || (x.json.starts_with('{')
                 && has_json_field(x.json, path.substr(name.size() + 1),
                                   *field->message_type()));
  return false;
}

} // namespace

bool changes_option(const proto::SpecChange& x, std::string_view key) {
  return std::ranges::count(x.options(), key) > 0;
}

bool applies_at_once(std::string_view key) {
  return row_of_option(key).timing == change_timing::at_once;
}

bool changes_reuse_key(std::string_view key) {
  return row_of_option(key).changes_result || key == "label" || key == "node"
         || key == "nodes" || key == "output" || key == "gitignore"
         || key == "name";
}

std::string_view change_key_of(std::string_view key) {
  return key == "readonly_input" ? "input" : key;
}

result<> check_change(const proto::SpecChange& x, const proto::TaskSpec& spec) {
  auto rest = x.values();
  for (auto& key : x.options()) {
    auto row = row_of_option(key);
    if (row.timing == change_timing::refused)
      return error{ec::invalid_argument,
                   clean_utf8(key, max_described_value) + " cannot be changed"};
    if (auto why = why_not_option(row.scope, spec); !why.empty())
      return error{ec::invalid_argument, key + ": " + std::string{why}};
    if (row.form == value_form::entries && !has_field_at(x.values(), row.path))
      return error{ec::invalid_argument,
                   key + ": can be added or replaced, but not removed"};
    for (auto path : paths_of(key))
      clear_field_at(rest, path);
  }
  if (auto path = find_set_field(rest); !path.empty())
    return error{ec::invalid_argument,
                 path + " cannot be changed; submit a new task"};
  return ok();
}

void apply_change(const proto::SpecChange& x, proto::TaskSpec& spec) {
  drop_superseded(x, spec);
  for (auto& key : x.options())
    replace_option(key, x.values(), spec);
  if (spec.exec().has_runs_in() && spec.exec().runs_in().ByteSizeLong() == 0)
    spec.mutable_exec()->clear_runs_in();
  if (std::ranges::any_of(x.options(), [](auto& key) {
        return row_of_option(key).form == value_form::basis;
      }))
    complete_options(spec);
}

proto::SpecChange change_for_piece(proto::SpecChange x,
                                   const proto::TaskSpec& job, uint32_t piece) {
  // With stored items, the worker fills in the texts.
  if (!job.split().stored_items().empty())
    return x;
  auto values = x.values();
  *values.mutable_split() = job.split();
  auto filled = split_spec{std::move(values)}.piece(piece);
  // The variables of the piece itself are not part of the change.
  for (auto* name : {"COPPICE_PIECE", "COPPICE_PIECES", item_variable})
    if (filled.has_exec())
      filled.mutable_exec()->mutable_env()->erase(name);
  for (auto& key : x.options())
    if (key != "start" && key != "max_failed")
      for (auto path : paths_of(key))
        copy_field_at(filled, *x.mutable_values(), path);
  auto& keys = *x.mutable_options();
  keys.erase(std::remove(keys.begin(), keys.end(), "max_failed"), keys.end());
  return x;
}

std::vector<std::string> changed_options(const proto::SpecChange& x,
                                         const proto::TaskSpec& before,
                                         const proto::TaskSpec& after) {
  std::vector<std::string> out;
  for (auto& key : x.options())
    if (!is_same_option(key, before, after)
        && std::ranges::count(out, key) == 0)
      out.push_back(key);
  return out;
}

std::string describe_option(std::string_view key, const proto::TaskSpec& x) {
  if (auto part = x.exec().resources().milli_gpus(); key == "gpus" && part > 0)
    return render_gpus(part);
  std::string out;
  for (auto path : paths_of(key))
    if (auto text = describe_field_at(x, path); !text.empty())
      out += (out.empty() ? "" : " ") + text;
  if (out.size() > max_described_value)
    return clean_utf8(out, max_described_value) + "...";
  return out.empty() ? "unset" : clean_utf8(out, out.size());
}

std::string describe_change(const proto::SpecChange& x,
                            const proto::TaskSpec& before,
                            const proto::TaskSpec& after) {
  std::string out;
  for (auto& key : changed_options(x, before, after)) {
    out += (out.empty() ? "" : ", ") + key;
    auto form = row_of_option(key).form;
    if (form == value_form::entries || form == value_form::files)
      out += ' ' + describe_option(key, x.values());
    else if (form != value_form::content)
      out += ' ' + describe_option(key, before) + " -> "
             + describe_option(key, after);
  }
  return clean_utf8(out, max_description);
}

bool describes_option(const std::string& text, const std::string& key) {
  return (", " + text).find(", " + key + ' ') != std::string::npos;
}

result<proto::SpecChange> read_change(std::string_view json) {
  proto::SpecChange out;
  COPPICE_TRY(read_spec(json, *out.mutable_values()));
  for (auto& x : changeable_fields())
    if (!changes_option(out, x.key)
        && has_json_field(json, x.path, *proto::TaskSpec::descriptor()))
      out.add_options(std::string{x.key});
  return out;
}

} // namespace coppice
