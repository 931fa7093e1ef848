// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/attempt_files.hpp"

#include "files/changed_inputs.hpp"
#include "files/chunk_cache.hpp"
#include "files/copies/readonly_inputs.hpp"
#include "files/copies/work_disk.hpp"
#include "files/object_reader.hpp"
#include "files/object_writer.hpp"
#include "files/tree_placer.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace coppice {

namespace {

/// File timestamps are coarse, and the start time of a command is recorded
/// slightly late.
constexpr int64_t clock_slack_ms = 500;

constexpr std::string_view missing_output_text = "the command did not write ";

constexpr auto other_files_failed_text = "; and others cannot be stored: ";

result<manifest> merge_inputs(const file_access& how,
                              const proto::ExecPayload& exec) {
  manifest out;
  for (auto& input : exec.files().inputs()) {
    if (input.is_readonly())
      continue;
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
      return error{ec::invalid_argument,
                   "the item of this piece is not among the task's inputs"};
  }
  sort_manifest(out);
  return out;
}

/// Returns the merged manifest of the inputs. Attempts with the same inputs
/// share one cached manifest, unless an input is split, read-only or replaced.
result<manifest_ptr>
inputs_of(const file_access& how, const attempt_context& at,
          const proto::ExecPayload& exec, const path_patterns& replaced) {
  auto& inputs = exec.files().inputs();
  auto is_common = replaced.empty() && !has_readonly_inputs(exec.files())
                   && std::ranges::none_of(inputs, &proto::FileInput::is_split);
  if (is_common && inputs.size() == 1)
    return cached_manifest(how, inputs[0].tree());
  std::string trees;
  for (auto& x : inputs)
    trees += x.tree();
  if (auto known = is_common ? how.cache->find_manifest(trees) : nullptr)
    return known;
  auto files = merge_inputs(how, exec);
  if (!files)
    return files.error();
  std::erase_if(files.value(), [&](auto& x) {
    return is_covered_input(exec.files(), replaced, x.path());
  });
  if (has_readonly_inputs(exec.files()))
    if (auto done = link_readonly_inputs(how, at, exec.files(), files.value());
        !done)
      return done.error();
  auto out = std::make_shared<const manifest>(std::move(files.value()));
  if (is_common)
    how.cache->put_manifest(trees, out);
  return out;
}

/// Reserves disk space for *files*, then writes them into *folder*.
result<target_folder>
claim_space_and_place(const file_access& how, const attempt_context& at,
                      const manifest& files,
                      const std::filesystem::path& folder) {
  auto to = target_folder::open(folder, at.owner);
  if (!to)
    return to;
  auto done = at.disk ? at.disk->claim(at.folder, files) : ok();
  if (done)
    done = place_files(how, files, to.value());
  if (!done)
    return done.error();
  if (at.disk)
    at.disk->settle(at.folder);
  return to;
}

/// Writes the inputs into the working folder. Reuses the folder of an earlier
/// attempt if there is one, and registers the folder for reuse.
result<> place_in_reused_folder(const file_access& how,
                                const attempt_context& at,
                                const manifest_ptr& files) {
  auto user
    = uint64_t{at.owner ? at.owner->user : 0} << 32 | at.key.task.product;
  auto spare = at.disk->spares.take(user, files, at.working_folder);
  auto began = spare_inputs::clock::now();
  auto to
    = claim_space_and_place(how, at, spare.copy.missing(), at.working_folder);
  if (!to)
    return to.error();
  if (!to.value().give(to.value().top(), "."))
    return to.value().cannot_write("");
  auto took = spare_inputs::clock::now() - began;
  spare.cost = std::max(spare.cost, took);
  spare.copy.record(to.value(), std::min<std::chrono::nanoseconds>(
                                  took, std::chrono::milliseconds{20}));
  at.disk->spares.lend(std::move(spare));
  return ok();
}

result<> attach_tree(const file_access& how, const attempt_context& at,
                     proto::AttachFilesRequest x) {
  proto::Request request;
  x.set_id(to_string(at.key.task));
  x.set_attempt(at.number ? at.number->load() : at.key.attempt);
  *x.mutable_uploader() = how.uploader;
  *request.mutable_attach_files() = std::move(x);
  auto reply = send_one_request(how, std::move(request));
  return reply ? result<>{ok()} : reply.error();
}

std::string describe_excluded(std::vector<std::string> paths) {
  constexpr size_t max_names_listed = 5;
  std::ranges::sort(paths);
  std::string text
    = "warning: --exclude leaves these files out of the task's outputs: ";
  for (size_t i = 0; i < std::min(paths.size(), max_names_listed); ++i)
    text += (i > 0 ? ", " : "") + in_quotes(paths[i]);
  if (paths.size() > max_names_listed)
    text += " and " + std::to_string(paths.size() - max_names_listed) + " more";
  return text;
}

/// Drops the largest files from *xs* until the rest total at most *max_bytes*.
std::vector<scanned_file> without_largest(std::vector<scanned_file> xs,
                                          uint64_t max_bytes) {
  std::ranges::stable_sort(xs, {}, [](auto& x) { return x.entry.size(); });
  uint64_t bytes = 0;
  std::erase_if(xs,
                [&](auto& x) { return (bytes += x.entry.size()) > max_bytes; });
  std::ranges::sort(
    xs, {}, [](auto& x) -> auto& { return x.entry.path(); });
  return xs;
}

/// Stores *xs* as the attempt's outputs; if together they exceed the store's
/// limits, stores all but the largest files, and still returns the error.
result<> store_what_fits(const file_access& how, const attempt_context& at,
                         const std::vector<scanned_file>& xs) {
  // Try a single request first. A store in a bucket rejects it, and so do older
  // managers.
  if (auto packed = pack_small_files(xs))
    if (auto done = attach_tree(how, at, std::move(*packed));
        done || may_pass(done.error()))
      return done;
  auto whole = store_and_attach(how, at, xs, false);
  if (whole || !is_beyond_limits(whole.error()))
    return whole ? result<>{ok()} : whole.error();
  auto store = object_writer::open(how);
  auto rest
    = store ? store_and_attach(
        how, at, without_largest(xs, store.value().limits().max_tree_bytes()),
        false)
            : store.error();
  return !rest && may_pass(rest.error()) ? rest.error() : whole.error();
}

/// Stores the outputs. If the store is full, retries with the size of the
/// task's checkpoints as extra quota, since success will free them.
result<> store_with_checkpoint_credit(file_access how,
                                      const attempt_context& at,
                                      const std::vector<scanned_file>& xs) {
  auto done = store_what_fits(how, at, xs);
  if (done || done.error().code != ec::storage_failure)
    return done;
  proto::Request request;
  request.mutable_outputs()->set_id(to_string(at.key.task));
  auto reply = send_one_request(how, std::move(request));
  if (!reply || reply.value().outputs().checkpoint_bytes() == 0)
    return done;
  how.uploader.set_credit_bytes(reply.value().outputs().checkpoint_bytes());
  return store_what_fits(how, at, xs);
}

/// Tells the cache which input trees it is about to hold.
void add_cached_inputs(const file_access& how, const proto::TaskFiles& files) {
  for (auto& x : files.inputs())
    if (auto all = x.is_split() || x.is_readonly()
                     ? nullptr
                     : how.cache->find_manifest(x.tree()))
      how.cache->add_tree(x.tree(), measure(*all).bytes());
}

/// Warns about outputs that are older than the attempt: such a file may be an
/// input that the command forgot to overwrite.
void warn_of_old_outputs(const attempt_context& at,
                         const proto::TaskFiles& files, const file_scan& scan,
                         std::vector<std::string>& out) {
  if (files.inputs().empty() || !files.resume().empty())
    return;
  for (auto& x : scan.files)
    if (x.entry.kind() == proto::FileEntry::FILE
        && x.entry.written_ns() / 1'000'000 < at.started_ms - clock_slack_ms
        && std::ranges::count(files.outputs(), x.entry.path()) > 0)
      out.push_back("the output " + in_quotes(x.entry.path())
                    + " is older than this attempt; it may be an input that "
                      "the command has not replaced");
}

} // namespace

result<std::shared_ptr<const manifest>>
cached_manifest(const file_access& how, const std::string& tree) {
  if (auto known = how.cache ? how.cache->find_manifest(tree) : nullptr)
    return known;
  auto read = read_manifests(how, {tree});
  if (!read)
    return read.error();
  auto out = std::make_shared<const manifest>(std::move(read.value().front()));
  if (how.cache)
    how.cache->put_manifest(tree, out);
  return out;
}

scan_rules scan_rules_for(const attempt_context& at) {
  scan_rules out{.owner
                 = at.owner ? std::optional{at.owner->user} : std::nullopt};
  if (!at.readonly_home.empty())
    out.ignores = [at](auto& x, bool) { return is_readonly_link(at, x.from); };
  return out;
}

result<stored_files>
store_and_attach(const file_access& how, const attempt_context& at,
                 const std::vector<scanned_file>& files, bool is_checkpoint) {
  auto marked = how;
  marked.uploader.set_is_checkpoint(is_checkpoint);
  auto stored = store_files(marked, files);
  if (!stored)
    return stored;
  auto& tree = stored.value().tree;
  proto::AttachFilesRequest x;
  x.set_is_checkpoint(is_checkpoint);
  *x.mutable_tree() = tree;
  if (auto done = attach_tree(how, at, std::move(x)); !done)
    return done.error();
  // Record outputs under the task id: a later job's input is a different tree,
  // but refers to this task.
  if (how.cache)
    how.cache->add_tree(is_checkpoint ? tree.id() : to_string(at.key.task),
                        tree.bytes());
  return stored;
}

std::string path_in_checkpoint(const std::string& entry) {
  auto prefix = std::string{work_entry} + '/';
  return entry == work_entry
           ? ""
           : entry.substr(entry.starts_with(prefix) ? prefix.size() : 0);
}

proto::FileEntry small_checkpoint_entry(uint64_t size) {
  proto::FileEntry out;
  out.set_path(checkpoint_entry);
  out.set_mode(0600);
  out.set_size(size);
  return out;
}

result<> complete_spec(const file_access& how, proto::TaskSpec& spec) {
  if (auto& list = spec.split().stored_items(); !list.empty()) {
    auto item = read_item(how, list, piece_number(spec));
    if (!item)
      return item.error();
    if (auto given = give_item(spec, item.value()); !given)
      return given;
  }
  // Substituting the item may have made a path point outside the folder.
  return check_files(spec.exec());
}

result<> fetch_inputs(const file_access& how, const attempt_context& at,
                      proto::TaskSpec& spec, const path_patterns& replaced) {
  if (auto okay = complete_spec(how, spec); !okay || !has_files(spec.exec()))
    return okay;
  auto files = inputs_of(how, at, spec.exec(), replaced);
  if (!files)
    return files.error();
  add_cached_inputs(how, spec.exec().files());
  if (at.disk && !files.value()->empty() && !resumes(spec.exec()))
    return place_in_reused_folder(how, at, files.value());
  return fetch_into_work(how, at, *files.value());
}

result<> fetch_into_work(const file_access& how, const attempt_context& at,
                         const manifest& files) {
  auto to = claim_space_and_place(how, at, files, at.working_folder);
  return to ? result<>{ok()} : to.error();
}

result<> fetch_checkpoint(const file_access& how, const attempt_context& at,
                          const std::string& tree, const manifest& files) {
  auto to = claim_space_and_place(how, at, files, at.folder);
  if (to && how.cache)
    how.cache->add_tree(tree, measure(files).bytes());
  return to ? result<>{ok()} : to.error();
}

result<> store_outputs(const file_access& how, const attempt_context& at,
                       const proto::TaskFiles& files,
                       std::vector<std::string>& warnings) {
  auto rules = scan_rules_for(at);
  rules.excludes.assign(files.excludes().begin(), files.excludes().end());
  rules.top = {at.working_folder, ""};
  std::vector<file_source> sources;
  std::string missing;
  for (auto& pattern : files.outputs()) {
    auto found = find_sources(at.working_folder, pattern, {});
    if (find_sources(at.working_folder, pattern, rules).empty())
      missing
        += (missing.empty() ? "its output " : ", nor ") + in_quotes(pattern)
           + (found.empty() ? "" : ", except for files that are excluded");
    sources.insert(sources.end(), found.begin(), found.end());
  }
  auto scan = scan_files(sources, rules);
  if (!scan)
    return scan.error();
  warnings = scan.value().warnings;
  if (!scan.value().excluded.empty())
    warnings.insert(warnings.begin(), describe_excluded(scan.value().excluded));
  warn_of_old_outputs(at, files, scan.value(), warnings);
  auto done = !missing.empty() && scan.value().files.empty()
                ? ok()
                : store_with_checkpoint_credit(how, at, scan.value().files);
  if (missing.empty() || (!done && may_pass(done.error())))
    return done;
  return error{
    ec::invalid_argument,
    std::string{missing_output_text} + missing
      + (done ? "" : other_files_failed_text + done.error().message)};
}

bool left_outputs_unstored(const error& x) {
  return !is_missing_output(x)
         || x.message.find(other_files_failed_text) != std::string::npos;
}

bool is_missing_output(const error& x) {
  return x.message.starts_with(missing_output_text);
}

result<proto::StoredTree> store_checkpoint(const file_access& how,
                                           const attempt_context& at,
                                           const std::filesystem::path& from) {
  auto scan = scan_files({{from, checkpoint_entry}}, scan_rules_for(at));
  auto done
    = scan ? store_and_attach(how, at, scan.value().files, true) : scan.error();
  if (!done)
    return done.error();
  return done.value().tree;
}

} // namespace coppice
