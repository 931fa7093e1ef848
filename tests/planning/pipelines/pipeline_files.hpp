// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Translates between the model of a pipeline and Coppice's flows and folders.

#pragma once

#include "config/definitions/definition_file.hpp"
#include "files/task_outputs.hpp"
#include "files/tree_placer.hpp"
#include "runtime/os/files.hpp"
#include "tests/planning/pipelines/pipeline_model.hpp"
#include "tests/storage/machine.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <filesystem>
#include <functional>

namespace coppice::test {

/// Returns a table of a definition file.
inline std::string job_text(const pipeline& all, const pipeline_job& x,
                            const std::string& more_arguments) {
  std::vector<std::string> inputs;
  for (auto& name : x.takes)
    inputs.push_back(name + ":out");
  if (x.takes_reference)
    inputs.emplace_back("reference");
  if (x.takes_reads)
    inputs.emplace_back("{{item.reads}}");
  auto out = fmt::format("[jobs.{0}]\nreuse = {1}\n"
                         "command = ['step', '{0}', '{2}'{3}]\n",
                         x.name, x.reuses, x.version, more_arguments);
  auto add_list = [&](const char* key, auto& xs) {
    if (!xs.empty())
      out += fmt::format("{} = ['{}']\n", key, fmt::join(xs, "', '"));
  };
  auto awaited = x.after;
  std::erase_if(awaited, [&](auto& y) {
    return x.each.contains(y) || x.takes.contains(y);
  });
  add_list("after", awaited);
  add_list("each", x.each);
  add_list("input", inputs);
  if (x.has_table)
    out += "table = 'samples.csv'\n";
  if (x.has_table && all.names_pieces)
    out += "piece_name = '{{item.sample}}'\n";
  if (x.is_split())
    out += "env.SAMPLE = '{{item.sample}}'\n";
  if (x.takes_group)
    out += "env.GROUP = '{{item.group}}'\n";
  if (x.is_split() && all.tolerates_failures)
    out += "max_failed = '100%'\n";
  return out;
}

/// Describes one version of a pipeline for the report of a failure.
inline std::string describe_pipeline(const pipeline& x) {
  auto out = "reference: " + x.reference + '\n';
  for (auto& row : x.rows)
    out += row.item() + ": " + row.reads + '\n';
  for (auto i : x.file_order)
    out += job_text(x, x.jobs[i], "");
  return out;
}

/// Returns the flow that `coppice apply` would send.
/// @param store Stores files with new times, and returns their tree.
/// @param more_arguments Continues the list of each command's arguments.
inline proto::Flow
make_pipeline_flow(const pipeline& x, const std::string& product,
                   const std::function<std::string(const file_texts&)>& store,
                   const std::string& more_arguments = "") {
  auto text = "flow = '" + product
              + "/pipe'\n[defaults]\noutput = 'out'\nattempts = 1\n";
  for (auto i : x.file_order)
    text += job_text(x, x.jobs[i], more_arguments);
  auto out = unwrap(parse_definition_file(text, "pipe.toml")).change.put(0);
  std::vector<std::string> items;
  file_texts reads;
  for (auto& row : x.rows) {
    if (!row.reads.empty())
      reads[fmt::format("{}/{}", items.size(), row.reads_path())] = row.reads;
    items.push_back(row.item());
  }
  auto reads_tree = store(reads);
  auto reference_tree = store({{"reference", x.reference}});
  for (auto& job : *out.mutable_jobs()) {
    if (!std::exchange(*job.mutable_table(), {}).empty())
      job.set_split(fmt::format("[{}]", fmt::join(items, ",")));
    auto& files = *job.mutable_task()->mutable_exec()->mutable_files();
    for (auto& input : *files.mutable_inputs())
      if (input.job().empty()) {
        input.set_is_row(input.path() != "reference");
        input.set_tree(input.is_row() ? reads_tree : reference_tree);
      }
  }
  return out;
}

inline file_texts read_texts(const std::filesystem::path& folder) {
  file_texts out;
  for (auto& x : std::filesystem::recursive_directory_iterator{folder})
    if (x.is_regular_file())
      out[x.path().lexically_relative(folder)] = unwrap(read_file(x.path()));
  return out;
}

/// Returns what a command reads when it starts in *folder*.
inline step_work
read_step_work(const google::protobuf::RepeatedPtrField<std::string>& argv,
               const std::function<std::string(const char*)>& variable,
               const std::filesystem::path& folder) {
  return {argv[1], argv[2], variable("SAMPLE"), variable("GROUP"),
          read_texts(folder)};
}

/// Downloads the outputs of a run into a new folder.
inline result<file_texts> fetch_texts(const file_access& how,
                                      const std::string& run,
                                      const std::filesystem::path& folder) {
  auto stored = COPPICE_TRY(read_outputs(how, run, ""));
  auto to = COPPICE_TRY(target_folder::open(folder, std::nullopt));
  COPPICE_TRY(place_files(how, stored.files, to));
  return read_texts(folder);
}

} // namespace coppice::test
