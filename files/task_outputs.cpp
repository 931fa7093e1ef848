// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/task_outputs.hpp"

#include "files/object_reader.hpp"
#include "files/piece_inputs.hpp"
#include "files/tree_writer.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/fill/placeholders.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/text/spelling.hpp"

#include <set>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Longer lists of items are stored, so that the spec fits under any limit.
constexpr size_t max_inline_items_bytes = size_t{16} << 10;

/// Trees are read in batches of about this many files.
constexpr uint64_t files_at_once = 10'000;

/// Whether a pattern is matched against the paths within each part, or against
/// whole paths that start with the names of the parts.
enum class pattern_start { in_each_part, above_parts };

class output_walk {
public:
  output_walk(const file_access& how, std::string_view pattern,
              pattern_start start, const output_sink& overflow)
    : how_(how),
      overflow_sink_(overflow),
      pattern_(pattern),
      start_(start),
      is_matched_(tidy_path(pattern).empty()) {
    // nop
  }

  result<task_outputs> run(const std::string& id) {
    open_.emplace_back("", id);
    while (!open_.empty()) {
      auto [folder, next] = std::move(open_.back());
      open_.pop_back();
      COPPICE_TRY(visit(folder, next));
    }
    COPPICE_TRY(read_trees());
    sort_manifest(out_.files);
    out_.is_missed = out_.has_succeeded && out_.has_outputs && !is_matched_;
    return std::move(out_);
  }

private:
  result<> visit(const std::string& folder, const std::string& id) {
    proto::Request request;
    request.mutable_outputs()->set_id(id);
    request.mutable_outputs()->set_with_undeclared(overflow_sink_ != nullptr);
    do {
      auto reply = COPPICE_TRY(send_one_request(how_, request));
      auto& x = reply.outputs();
      if (folder.empty()) {
        out_.has_succeeded = x.has_succeeded();
        out_.has_pieces = x.has_pieces();
        out_.partial_tree = x.partial().id();
      }
      out_.is_removed = out_.is_removed || x.is_removed();
      out_.omits_undeclared = out_.omits_undeclared || x.omits_undeclared();
      for (auto& part : x.unstored())
        out_.unstored.emplace_back(part).set_name(
          join_paths(folder, part.name()));
      if (!x.required().empty() && request.outputs().after() == 0)
        out_.mixed_jobs.push_back({id,
                                   folder,
                                   {x.required().begin(), x.required().end()},
                                   x.succeeded()});
      auto okay = x.has_tree() ? add_tree(folder, x.tree()) : ok();
      for (auto& part : x.parts())
        if (!part.has_tree())
          open_.emplace_back(join_paths(folder, part.name()), part.id());
        else if (okay)
          okay = add_tree(join_paths(folder, part.name()), part.tree());
      if (!okay)
        return okay;
      request.mutable_outputs()->set_after(x.next());
    } while (request.outputs().after() != 0);
    return ok();
  }

  result<> add_tree(const std::string& folder, const proto::StoredTree& x) {
    out_.has_outputs = true;
    folders_.push_back(folder);
    trees_.push_back(x.id());
    unread_files_ += x.files() + 1;
    return unread_files_ < files_at_once ? ok() : read_trees();
  }

  result<> read_trees() {
    auto all = COPPICE_TRY(read_manifests(how_, std::exchange(trees_, {})));
    for (size_t i = 0; i < folders_.size(); ++i) {
      is_matched_ = is_matched_ || may_select_nothing(pattern_, all[i]);
      for (auto& x : all[i])
        take(folders_[i], x);
    }
    folders_.clear();
    unread_files_ = 0;
    if (out_.files.size()
        <= (overflow_sink_ ? manifest_batch_entries : max_manifest_entries))
      return ok();
    if (!overflow_sink_)
      return too_many_files();
    // Keep one file, to show that the result was not empty.
    sort_manifest(out_.files);
    auto batch = std::exchange(out_.files, {out_.files.back()});
    batch.pop_back();
    return overflow_sink_(std::move(batch));
  }

  void take(const std::string& folder, proto::FileEntry& x) {
    auto whole = join_paths(folder, x.path());
    if (!is_selected(pattern_,
                     start_ == pattern_start::above_parts ? whole : x.path()))
      return;
    is_matched_ = true;
    x.set_path(std::move(whole));
    out_.files.push_back(std::move(x));
  }

  const file_access& how_;
  const output_sink& overflow_sink_;
  std::string_view pattern_;
  pattern_start start_;
  /// Folder and id of each task whose parts have not been queried yet.
  std::vector<std::pair<std::string, std::string>> open_;
  /// Trees to read, with their folders.
  std::vector<std::string> folders_;
  std::vector<std::string> trees_;
  uint64_t unread_files_ = 0;
  bool is_matched_;
  task_outputs out_;
};

result<> make_one_item_per_file(const file_access& how, const manifest& xs,
                                proto::Split& out) {
  for (auto& x : xs)
    if (x.kind() == proto::FileEntry::FILE)
      out.add_items(x.path());
    else if (x.kind() == proto::FileEntry::LINK)
      return error{ec::invalid_argument,
                   in_quotes(x.path())
                     + " is a link, and a piece needs a file"};
  if (auto okay = check_items(out); !okay)
    return error{ec::invalid_argument, "the name of a file is not UTF-8"};
  return out.ByteSizeLong() > max_inline_items_bytes ? store_items(how, out)
                                                     : ok();
}

/// Splits a path below *folder* into a piece and the rest; both are empty for
/// any other path.
std::pair<std::string_view, std::string_view> in_piece(std::string_view folder,
                                                       std::string_view path) {
  if (!folder.empty() && !path.starts_with(std::string{folder} + '/'))
    return {};
  path.remove_prefix(folder.empty() ? 0 : folder.size() + 1);
  auto slash = path.find('/');
  return {path.substr(0, slash),
          slash == path.npos ? "" : path.substr(slash + 1)};
}

/// If *wanted* includes files of *output*, checks that every successful piece
/// has stored that output.
result<> check_all_pieces(const file_access& how, const mixed_job& job,
                          const std::string& output, const manifest& wanted) {
  auto any_piece = fill_in(output, [](auto) { return std::string_view{"*"}; });
  auto& pattern = any_piece ? any_piece.value() : output;
  if (std::ranges::none_of(wanted, [&](auto& x) {
        auto rest = in_piece(job.folder, x.path()).second;
        return !rest.empty() && is_selected(pattern, rest);
      }))
    return ok();
  auto all = COPPICE_TRY(read_outputs(how, job.id, pattern));
  std::set<std::string_view> pieces;
  for (auto& x : all.files)
    pieces.insert(in_piece("", x.path()).first);
  if (pieces.size() >= job.succeeded)
    return ok();
  return error{ec::invalid_argument,
               std::to_string(job.succeeded - pieces.size()) + " of its "
                 + std::to_string(job.succeeded) + " pieces ran with other "
                 + "outputs, and have not stored " + in_quotes(output)};
}

/// Resolves an input of *job* that refers to the outputs of another job.
result<> gather_input(const file_access& how, proto::FileInput& x,
                      proto::TaskSpec& job) {
  auto found = COPPICE_TRY(x.job_id().empty() // That job has not run.
                             ? task_outputs{}
                             : read_outputs(how, x.job_id(), x.path()));
  if (found.is_removed)
    return error{ec::invalid_argument,
                 "the outputs of that job were removed; to make them again: "
                 "coppice retry RUN --from "
                   + x.job()};
  // Only a distributed job may succeed without any outputs.
  if (found.is_missed
      || (found.has_succeeded && !found.has_outputs && !found.has_pieces))
    return error{ec::invalid_argument, "that job has no such output"};
  auto& files = found.files;
  for (auto& mixed : found.mixed_jobs)
    for (auto& output : mixed.required)
      if (auto okay = check_all_pieces(how, mixed, output, files); !okay)
        return error{okay.error().code, okay.error().message
                                          + "; to run all again: coppice retry "
                                          + "RUN --from " + x.job()};
  for (auto& file : files)
    file.set_path(join_paths(x.job(), file.path()));
  x.set_tree(COPPICE_TRY(store_manifest(how, files)));
  return x.is_split() ? make_one_item_per_file(how, files, *job.mutable_split())
                      : ok();
}

} // namespace

result<task_outputs> read_outputs(const file_access& how, const std::string& id,
                                  std::string_view pattern,
                                  const output_sink& overflow) {
  auto out
    = output_walk{how, pattern, pattern_start::in_each_part, overflow}.run(id);
  if (!out || !out.value().has_outputs || !out.value().files.empty())
    return out;
  return output_walk{how, pattern, pattern_start::above_parts, overflow}.run(
    id);
}

result<> gather_inputs(const file_access& how, proto::TaskSpec& job) {
  for (auto& x : *job.mutable_exec()->mutable_files()->mutable_inputs()) {
    if (!x.tree().empty() || x.is_each())
      continue;
    if (auto okay = gather_input(how, x, job); !okay)
      return error{okay.error().code, in_quotes(x.job() + ':' + x.path()) + ": "
                                        + okay.error().message};
  }
  return store_without_fetched_results(how,
                                       *job.mutable_exec()->mutable_files());
}

} // namespace coppice
