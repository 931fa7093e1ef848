// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/outputs.hpp"

#include "files/attempt_files.hpp"
#include "gateway/api/conversation_stream.hpp"
#include "gateway/api/handlers.hpp"
#include "gateway/api/object_queue.hpp"
#include "gateway/api/tar_format.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/files/manifest.hpp"

#include <fnmatch.h>

#include <algorithm>
#include <ranges>
#include <string_view>
#include <utility>
#include <vector>

namespace coppice::api {

namespace {

std::vector<std::string> names_in_path(std::string_view path) {
  std::vector<std::string> out;
  for (auto name : path | std::views::split('/'))
    out.emplace_back(name.begin(), name.end());
  return out;
}

/// Selects outputs by a path with wildcards, which match a leading dot too.
class output_pattern {
public:
  explicit output_pattern(std::string_view text)
    : names_(names_in_path(tidy_path(text))) {}

  bool may_select_below(std::string_view folder) const {
    auto matches = [](const std::string& x, const std::string& name) {
      return x == name || ::fnmatch(x.c_str(), name.c_str(), FNM_NOESCAPE) == 0;
    };
    if (names_.empty())
      return true;
    auto given = names_in_path(folder);
    auto [x, y] = std::ranges::mismatch(names_, given, matches);
    return x == names_.end() || y == given.end();
  }

  bool selects(std::string_view path) const {
    return std::cmp_greater_equal(std::ranges::count(path, '/') + 1,
                                  names_.size())
           && may_select_below(path);
  }

private:
  std::vector<std::string> names_;
};

/// Walks through the outputs of a task, and writes them as a tar file. It reads
/// the objects of many small files, also of different tasks, in one request.
class archive_writer {
public:
  archive_writer(stream::step& out, std::string_view pattern)
    : out_(out),
      pattern_(pattern) {}

  answering write(std::string task) {
    co_await co_await visit("", std::move(task));
    co_await co_await write_trees();
    out_.part += tar_end();
    co_return ok();
  }

private:
  /// A tree, and the folder of its entries in the archive.
  struct placed_tree {
    std::string folder;
    std::string id;
  };

  answering visit(std::string folder, std::string task) {
    uint32_t after = 0;
    do {
      auto x = (co_await granted{outputs_request(task, after)}).outputs();
      if (!std::exchange(has_head_, true))
        out_.head = download_head("outputs.tar");
      write_comment(folder, task, x);
      if (x.has_tree())
        trees_.push_back({folder, x.tree().id()});
      for (auto& part : x.parts()) {
        auto inner = join_paths(folder, part.name());
        if (!pattern_.may_select_below(inner))
          continue;
        if (part.has_tree())
          trees_.push_back({inner, part.tree().id()});
        else
          co_await co_await visit(inner, part.id());
      }
      if (trees_.size() >= max_message_objects)
        co_await co_await write_trees();
      after = x.next();
    } while (after != 0);
    co_return ok();
  }

  /// Reports warnings, and the parts whose files are not in the store.
  void write_comment(const std::string& folder, const std::string& task,
                     const proto::OutputsReply& x) {
    proto::FileList list;
    if (auto warning = warning_about_outputs(x); !warning.empty())
      list.set_warning("task " + task + ": " + warning);
    for (auto& part : x.unstored())
      (*list.add_unstored() = part).set_name(join_paths(folder, part.name()));
    if (list.ByteSizeLong() > 0)
      out_.part += tar_comment(json(list).body);
  }

  /// Writes all files of *trees_*, and clears it.
  answering write_trees() {
    auto trees = std::exchange(trees_, {});
    object_queue roots{&out_};
    for (auto& x : trees)
      roots.push(x.id);
    object_queue pages{&out_};
    std::vector<const std::string*> folder_of_page;
    for (auto& x : trees) {
      auto root = co_await co_await roots.pop_as<proto::FileTree>();
      for (auto& id : root.pages()) {
        pages.push(id);
        folder_of_page.push_back(&x.folder);
      }
    }
    auto is_wanted = false;
    for (auto* folder : folder_of_page) {
      auto page = co_await co_await pages.pop_as<proto::FilePage>();
      for (auto& x : *page.mutable_entries()) {
        // An entry without a path has further chunks of the previous one.
        if (!x.path().empty()) {
          x.set_path(join_paths(*folder, x.path()));
          is_wanted = pattern_.selects(x.path());
        }
        if (!is_wanted)
          continue;
        for (auto& id : x.chunks())
          chunks_.push(id);
        entries_.push_back(std::move(x));
      }
      if (entries_.size() >= max_message_objects)
        co_await co_await write_entries();
    }
    co_await co_await write_entries();
    if (missing_bytes_ > 0)
      co_return invalid_entry();
    co_return ok();
  }

  /// Writes *entries_*, and clears it.
  answering write_entries() {
    auto entries = std::exchange(entries_, {});
    for (auto& x : entries) {
      if (!x.path().empty()) {
        if (missing_bytes_ > 0 || !is_inner_path(x.path()))
          co_return invalid_entry();
        out_.part += tar_header(x);
        missing_bytes_ = file_bytes_ = tar_size(x);
      }
      for (auto i = 0; i < x.chunks_size(); ++i) {
        auto data = co_await co_await chunks_.pop();
        if (data.empty() || data.size() > missing_bytes_)
          co_return invalid_entry();
        out_.part += data;
        missing_bytes_ -= data.size();
        if (missing_bytes_ == 0)
          out_.part += tar_padding(file_bytes_);
      }
    }
    co_return ok();
  }

  static error invalid_entry() {
    return {ec::corrupt_store, "the stored list of files has an invalid entry"};
  }

  stream::step& out_;
  output_pattern pattern_;
  bool has_head_ = false;

  /// The trees that are still to be read.
  std::vector<placed_tree> trees_;

  /// The entries that are still to be written, and their chunks.
  manifest entries_;
  object_queue chunks_{&out_};

  /// The size of the current file, and how much of it is still to be written.
  uint64_t file_bytes_ = 0;
  uint64_t missing_bytes_ = 0;
};

answering send_archive(stream::step& out, std::string task,
                       std::string pattern) {
  archive_writer writer{out, pattern};
  co_return co_await writer.write(std::move(task));
}

} // namespace

std::string warning_about_outputs(const proto::OutputsReply& x) {
  auto out = x.warning();
  if (x.is_removed())
    out.append(out.empty() ? "" : "; ").append(removed_outputs_text);
  if (x.omits_undeclared())
    out.append(out.empty() ? "" : "; ").append(undeclared_text);
  return out;
}

proto::Request outputs_request(const std::string& task, uint32_t after) {
  proto::Request out;
  out.mutable_outputs()->set_id(task);
  out.mutable_outputs()->set_after(after);
  out.mutable_outputs()->set_with_undeclared(true);
  return out;
}

result<stream_ptr> open_archive(const call& x) {
  auto id = COPPICE_TRY(task(x));
  return stream_of(send_archive, std::move(id),
                   std::string{x.parameter("path").value_or("")});
}

} // namespace coppice::api
