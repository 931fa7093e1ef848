// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/flow/input_sources.hpp"

#include "apps/cli/file_transfer.hpp"
#include "apps/cli/stored_inputs.hpp"
#include "apps/render/text.hpp"
#include "files/object_reader.hpp"
#include "files/tree_writer.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/flow/flow_start.hpp"
#include "runtime/output/last_run_finder.hpp"
#include "runtime/trigger/run_replacements.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// Returns the length of the folder above the first wildcard, with its slash.
size_t fixed_prefix_size(const std::string& pattern) {
  return pattern.rfind('/', pattern.find_first_of("*?[")) + 1;
}

/// Returns where the files of an input are in the folder of a task.
std::string place_of_input(const std::string& path) {
  if (has_wildcards(path))
    return stays_inside(path)
             ? tidy_path(path.substr(0, fixed_prefix_size(path)))
             : "";
  auto out = tidy_path(path);
  return stays_inside(path) ? out : out.substr(out.rfind('/') + 1);
}

/// Removes the TASK: from a path that has it.
std::string without_task(const std::string& path) {
  return path.substr(path.find(':') + 1);
}

} // namespace

input_source::input_source(std::string name, std::string source)
  : name_(std::move(name)),
    path_(std::move(source)) {
  if (has_wildcards(name_) && !has_wildcards(path_))
    path_ += (path_.ends_with(':') ? "" : "/")
             + name_.substr(fixed_prefix_size(name_));
  if (names_task_outputs(path_, base_)) {
    top_ = place_of_input(without_task(path_));
    return;
  }
  auto sources = find_sources(base_, path_, {});
  if (sources.empty())
    return;
  if (!sources.front().is_match) {
    top_ = sources.front().name;
    return;
  }
  // Matches outside of the base folder would lose their folders.
  auto size = fixed_prefix_size(path_);
  base_ = size == 0 ? "." : path_.substr(0, size);
  path_.erase(0, size);
}

cli_result<> input_source::replace_in(context& ctx, proto::Flow& x,
                                      const std::filesystem::path& base) {
  auto is_named = [this](auto& y) { return is_input_named(y, name_); };
  for (auto& job : *x.mutable_jobs()) {
    if (std::ranges::none_of(job.task().exec().files().inputs(), is_named))
      continue;
    auto& files = *job.mutable_task()->mutable_exec()->mutable_files();
    auto rules = files;
    for (auto& list : *rules.mutable_exclude_from())
      list = std::filesystem::absolute(base / list).string();
    auto tree = COPPICE_TRY(store(ctx, rules, product_of_flow(x.name())));
    for (auto& input : *files.mutable_inputs())
      if (is_named(input))
        input.set_tree(tree);
  }
  return ok();
}

cli_result<std::string> input_source::store(context& ctx,
                                            proto::TaskFiles rules,
                                            const std::string& product) {
  rules.clear_inputs();
  rules.add_inputs()->set_path(path_);
  proto::TaskSpec spec;
  *spec.mutable_exec()->mutable_files() = std::move(rules);
  if (auto code = inputs_.store(ctx, spec, base_, product);
      code != exit_code::success)
    return code;
  auto& tree = spec.exec().files().inputs(0).tree();
  if (renamed_.contains(tree))
    return renamed_.at(tree);
  file_transfer transfer{ctx, "", product};
  auto out = rename(transfer.access(), tree);
  if (!out)
    return transfer.fail({out.error().code, "--input " + quote(name_) + ": "
                                              + out.error().message});
  return renamed_[tree] = out.value();
}

result<std::string> input_source::rename(const file_access& how,
                                         const std::string& tree) const {
  auto all = COPPICE_TRY(read_manifests(how, {tree}));
  auto& files = all.front();
  // The outputs of a job with pieces are in a folder for each piece instead.
  auto has_top = std::ranges::all_of(
    files, [&](auto& x) { return (x.path() + '/').starts_with(top_ + '/'); });
  auto name = name_.contains(':') && begins_with_id(name_) ? without_task(name_)
                                                           : name_;
  for (auto& x : files) {
    x.set_path(join_paths(place_of_input(name), tidy_path(x.path().substr(
                                                  has_top ? top_.size() : 0))));
    if (x.path().empty() && x.kind() == proto::FileEntry::FOLDER)
      continue;
    if (!is_inner_path(x.path()))
      return usage_error("the source must be a folder");
    if (stays_inside(name) && !is_selected(name, x.path()))
      return usage_error("the source has " + quote(x.path())
                         + ", which this pattern does not match");
  }
  std::erase_if(files, [](auto& x) { return x.path().empty(); });
  sort_manifest(files);
  return store_manifest(how, files);
}

} // namespace coppice
