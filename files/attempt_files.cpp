// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/attempt_files.hpp"

#include "files/chunk_cache.hpp"
#include "files/object_reader.hpp"
#include "files/tree_placer.hpp"
#include "files/tree_writer.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace coppice {

namespace {

/// The times of files are coarse, and the start is noted a little late.
constexpr int64_t clock_slack_ms = 500;

constexpr std::string_view missing_output_text = "the command did not write ";

result<std::shared_ptr<const manifest>>
cached_manifest(const file_access& how, const std::string& tree) {
  if (auto known = how.cache->find_manifest(tree))
    return known;
  auto read = read_manifests(how, {tree});
  if (!read)
    return read.error();
  auto out = std::make_shared<const manifest>(std::move(read.value().front()));
  how.cache->put_manifest(tree, out);
  return out;
}

result<manifest> inputs_of(const file_access& how,
                           const proto::ExecPayload& exec) {
  manifest out;
  for (auto& input : exec.files().inputs()) {
    auto all = cached_manifest(how, input.tree());
    if (!all)
      return all.error();
    auto item = exec.env().find(item_variable);
    if (!input.is_split())
      out.insert(out.end(), all.value()->begin(), all.value()->end());
    else if (auto* own = item == exec.env().end()
                           ? nullptr
                           : find_entry(*all.value(), item->second))
      out.push_back(*own);
    else
      return error{ec::invalid_argument, "no input is the item of this piece"};
  }
  sort_manifest(out);
  return out;
}

std::string describe_excluded(std::vector<std::string> paths) {
  constexpr size_t most_named = 5;
  std::ranges::sort(paths);
  std::string text = "warning: --exclude leaves out of its outputs: ";
  for (size_t i = 0; i < std::min(paths.size(), most_named); ++i)
    text += (i > 0 ? ", " : "") + in_quotes(paths[i]);
  if (paths.size() > most_named)
    text += " and " + std::to_string(paths.size() - most_named) + " more";
  return text;
}

scan_rules rules_for(const attempt_place& at) {
  return {.owner = at.owner ? std::optional{at.owner->user} : std::nullopt};
}

result<proto::StoredTree>
store_and_attach(const file_access& how, const attempt_place& at,
                 const file_scan& scan, bool is_checkpoint) {
  auto stored = store_files(how, scan.files);
  if (!stored)
    return stored.error();
  proto::Request request;
  auto& x = *request.mutable_attach_files();
  x.set_id(to_string(at.key.task));
  x.set_attempt(at.key.attempt);
  x.set_is_checkpoint(is_checkpoint);
  *x.mutable_tree() = stored.value().tree;
  if (auto reply = ask_one(how, std::move(request)); !reply)
    return reply.error();
  return stored.value().tree;
}

} // namespace

result<> fetch_inputs(const file_access& how, const attempt_place& at,
                      proto::TaskSpec& spec) {
  if (auto& list = spec.split().stored_items(); !list.empty()) {
    auto item = read_item(how, list, piece_number(spec));
    if (!item)
      return item.error();
    give_item(spec, item.value());
  }
  // An item may have led a path out of the folder.
  if (auto okay = check_files(spec.exec()); !okay || !has_files(spec.exec()))
    return okay;
  auto files = inputs_of(how, spec.exec());
  auto to
    = files ? target_folder::open(at.working_folder, at.owner) : files.error();
  return to ? place_files(how, files.value(), to.value()) : to.error();
}

result<> fetch_checkpoint(const file_access& how, const attempt_place& at,
                          const std::string& tree) {
  auto files = read_manifests(how, {tree});
  auto to = files ? target_folder::open(at.folder, at.owner) : files.error();
  return to ? place_files(how, files.value().front(), to.value()) : to.error();
}

result<> store_outputs(const file_access& how, const attempt_place& at,
                       const proto::TaskFiles& files,
                       std::vector<std::string>& warnings) {
  auto rules = rules_for(at);
  rules.excludes.assign(files.excludes().begin(), files.excludes().end());
  std::vector<file_source> sources;
  for (auto& pattern : files.outputs()) {
    auto found = find_sources(at.working_folder, pattern, {});
    if (find_sources(at.working_folder, pattern, rules).empty())
      return error{
        ec::invalid_argument,
        std::string{missing_output_text} + "its output " + in_quotes(pattern)
          + (found.empty() ? "" : ", except for files that are excluded")};
    sources.insert(sources.end(), found.begin(), found.end());
  }
  auto scan = scan_files(sources, rules);
  if (!scan)
    return scan.error();
  warnings = scan.value().warnings;
  if (!scan.value().excluded.empty())
    warnings.insert(warnings.begin(), describe_excluded(scan.value().excluded));
  // An input can pass for an output that the command forgot to write.
  for (auto& x : scan.value().files)
    if (!files.inputs().empty() && x.entry.kind() == proto::FileEntry::FILE
        && x.entry.written_ns() / 1'000'000 < at.started_ms - clock_slack_ms
        && std::ranges::count(files.outputs(), x.entry.path()) > 0)
      warnings.push_back("the output " + in_quotes(x.entry.path())
                         + " is older than this attempt; it may be an input "
                           "that the command has not replaced");
  auto tree = store_and_attach(how, at, scan.value(), false);
  return tree ? result<>{ok()} : tree.error();
}

bool is_missing_output(const error& x) {
  return x.message.starts_with(missing_output_text);
}

result<proto::StoredTree> store_checkpoint(const file_access& how,
                                           const attempt_place& at,
                                           const std::filesystem::path& from) {
  auto scan = scan_files({{from, checkpoint_entry}}, rules_for(at));
  return scan ? store_and_attach(how, at, scan.value(), true) : scan.error();
}

} // namespace coppice
