// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/piece_inputs.hpp"

#include "files/object_reader.hpp"
#include "files/tree_writer.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/flow/fetched_results.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/text/spelling.hpp"

#include <string>
#include <utility>

namespace coppice {

namespace {

result<manifest> files_of_row(const file_access& how, tree_reader& trees,
                              const std::string& tree, uint32_t row) {
  auto range = paths_below(std::to_string(row));
  auto out = COPPICE_TRY(trees.entries(how, tree, range));
  for (auto& x : out)
    x.mutable_path()->erase(0, range.first.size());
  return out;
}

result<manifest> file_of_item(const file_access& how, tree_reader& trees,
                              const std::string& tree,
                              const proto::ExecPayload& exec) {
  auto item = exec.env().find(item_variable);
  auto path = item == exec.env().end() ? "" : item->second;
  auto out = COPPICE_TRY(trees.entries(how, tree, {path, path + '\0'}));
  if (out.empty())
    return error{ec::invalid_argument,
                 "the item of this piece is not among the task's inputs"};
  return out;
}

result<manifest> files_of_source(const file_access& how, tree_reader& trees,
                                 const proto::FileInput& input) {
  auto all = COPPICE_TRY(
    input.tree().empty() ? manifest{} : trees.entries(how, input.tree(), {}));
  manifest out;
  for (auto& x : all)
    if (is_selected(input.path(), x.path()))
      out.emplace_back(x).set_path(join_paths(input.job(), x.path()));
  if (out.empty() && !may_select_nothing(input.path(), all))
    return error{ec::invalid_argument,
                 "input " + in_quotes(input.job() + ':' + input.path())
                   + ": the piece of that job has no such output"};
  return out;
}

} // namespace

result<manifest> files_of_piece(const file_access& how, tree_reader& trees,
                                const proto::TaskSpec& piece,
                                const proto::FileInput& input) {
  if (input.is_row())
    return files_of_row(how, trees, input.tree(), piece_number(piece));
  return input.is_each() ? files_of_source(how, trees, input)
                         : file_of_item(how, trees, input.tree(), piece.exec());
}

result<> store_without_fetched_results(const file_access& how,
                                       proto::TaskFiles& files) {
  tree_reader trees;
  for (auto& local : *files.mutable_inputs()) {
    auto has_results = false;
    for (auto& input : files.inputs())
      if (!has_results && may_have_results_of(local, input)) {
        auto some = COPPICE_TRY(
          trees.entries(how, local.tree(), paths_below(input.job())));
        has_results = drop_fetched_results(files, local, some);
      }
    if (!has_results)
      continue;
    auto all = COPPICE_TRY(read_manifests(how, {local.tree()}));
    drop_fetched_results(files, local, all.front());
    local.set_tree(COPPICE_TRY(store_manifest(how, all.front())));
  }
  return ok();
}

} // namespace coppice
