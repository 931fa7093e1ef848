// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/task_files.hpp"

#include "runtime/files/file_object.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/spec/environment.hpp"
#include "runtime/spec/payload_check.hpp"
#include "runtime/spec/spec_visitor.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <set>

namespace coppice {

namespace {

constexpr int max_file_patterns = 64;

constexpr size_t max_pattern_bytes = 1'024;

bool needs_store(const proto::TaskSpec& x) {
  return has_files(x.exec()) || x.exec().has_runs_in()
         || !x.split().stored_items().empty() || !x.trees().empty();
}

std::vector<std::string> collect_trees(const auto& whole) {
  std::set<std::string> out;
  visit_specs(whole, [&](auto& x, bool) {
    for (auto* input : all_inputs_of(x.exec()))
      out.insert(input->tree());
    out.insert(x.split().stored_items());
    out.insert(x.trees().begin(), x.trees().end());
  });
  out.erase("");
  return {out.begin(), out.end()};
}

result<> check_all_stored(const auto& whole) {
  result<> out = ok();
  visit_specs(whole, [&](auto& x, bool is_job) {
    for (auto* input : all_inputs_of(x.exec()))
      if (out && input->tree().empty() && !input->is_each()
          && !(is_job && !input->job().empty()))
        out = error{ec::invalid_argument,
                    "the input " + in_quotes(input->path())
                      + " is not stored; use the command line, or send it with "
                        "POST /v1/inputs first"};
  });
  return out;
}

result<> check_pattern(const char* field, const std::string& x,
                       bool is_inside) {
  if (x.empty() || x.size() > max_pattern_bytes || x.find('\0') != x.npos)
    return bad_field(field, "must be a path of 1 to 1024 bytes");
  if (x.find("**") != x.npos)
    return bad_field(field,
                     "has '**', which is not supported; name a folder to "
                     "get all below it, and exclude by name");
  if (is_inside && !stays_inside(x))
    return bad_field(field, "is " + in_quotes(x)
                              + "; it must be a relative path without '..'");
  return check_text(field, x);
}

} // namespace

bool has_files(const proto::ExecPayload& x) {
  return x.files().inputs_size() + x.files().outputs_size() > 0 || resumes(x);
}

bool has_readonly_inputs(const proto::TaskFiles& x) {
  return std::ranges::any_of(x.inputs(), &proto::FileInput::is_readonly);
}

std::chrono::milliseconds resume_period(const proto::ExecPayload& x) {
  if (!resumes(x))
    return {};
  return x.files().has_resume_every()
           ? to_milliseconds(x.files().resume_every())
           : std::chrono::minutes{10};
}

bool saves_when_stopped(const proto::TaskSpec& x) {
  return !x.exec().stop_signal().empty() || x.timeouts().has_stop()
         || resume_period(x.exec()).count() == 0;
}

bool uses_files(const proto::TaskSpec& x) {
  return any_spec(x, needs_store);
}

std::vector<std::string> trees_of(const proto::TaskSpec& x) {
  return collect_trees(x);
}

std::vector<std::string> trees_of(const proto::DefinitionCommand& x) {
  return collect_trees(x);
}

std::vector<std::string> trees_of(const proto::DefinitionRow& x) {
  return collect_trees(x);
}

bool awaits_outputs(const proto::TaskSpec& x) {
  return std::ranges::any_of(x.exec().files().inputs(), [](auto& input) {
    return input.tree().empty() && !input.job().empty();
  });
}

bool is_split(const proto::FlowJob& x) {
  return !x.split().empty() || !x.table().empty() || !x.each().empty()
         || !x.task().split().stored_items().empty()
         || std::ranges::any_of(x.task().exec().files().inputs(),
                                &proto::FileInput::is_split);
}

result<> check_files(const proto::ExecPayload& exec) {
  auto& x = exec.files();
  COPPICE_TRY(exec.has_runs_in() ? check_environment(exec.runs_in()) : ok());
  if (!has_files(exec) && x.excludes().empty())
    return ok();
  if (has_files(exec) && !exec.folder().empty())
    return bad_field(
      "exec.folder",
      "cannot be used with inputs, outputs or resume, which are in a "
      "new folder for each attempt");
  for (auto [field, n] : {std::pair{"exec.files.inputs", x.inputs_size()},
                          {"exec.files.outputs", x.outputs_size()},
                          {"exec.files.resume", x.resume_size()},
                          {"exec.files.excludes", x.excludes_size()}})
    if (n > max_file_patterns)
      return bad_field(field, "has more than 64 paths; name a folder, or use "
                              "a pattern in quotes");
  for (auto& y : x.inputs()) {
    COPPICE_TRY(
      check_pattern(y.is_readonly() ? "readonly_input" : "exec.files.inputs",
                    y.path(), !y.job().empty()));
    if (!y.tree().empty() && !is_object_id(y.tree(), object_kind::tree))
      return bad_field("exec.files.inputs", "has an invalid id of a tree");
    if (y.is_readonly() && y.is_split())
      return bad_field("exec.files.inputs", "cannot be read-only and split");
    if (y.is_readonly() && is_for_one_piece(y))
      return bad_field("readonly_input",
                       "differs for each piece, so no copy can be shared; "
                       "make it an input");
  }
  for (auto& y : x.outputs())
    COPPICE_TRY(check_pattern("exec.files.outputs", y, true));
  for (auto& y : x.excludes())
    COPPICE_TRY(check_pattern("exec.files.excludes", y, false));
  for (auto& y : x.resume())
    COPPICE_TRY(check_pattern("exec.files.resume", y, true));
  return check_duration("exec.files.resume_every", x.resume_every());
}

result<> check_stored(const proto::TaskSpec& x) {
  return check_all_stored(x);
}

result<> check_stored(const proto::DefinitionCommand& x) {
  return check_all_stored(x);
}

std::vector<const proto::FileInput*>
all_inputs_of(const proto::ExecPayload& x) {
  auto out = files_of(x.runs_in());
  for (auto& y : x.files().inputs())
    out.push_back(&y);
  return out;
}

std::vector<std::string> copied_trees(const proto::TaskFiles& x) {
  std::vector<std::string> out;
  for (auto& input : x.inputs())
    if (!input.is_readonly() && !is_for_one_piece(input))
      out.push_back(input.tree());
  return out;
}

bool renames_saved_files(const proto::TaskFiles& before,
                         const proto::TaskFiles& after) {
  return !after.resume().empty()
         && !(std::ranges::equal(before.resume(), after.resume())
              && std::ranges::equal(before.outputs(), after.outputs()));
}

} // namespace coppice
