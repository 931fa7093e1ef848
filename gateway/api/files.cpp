// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The routes for stored files: outputs, inputs and checkpoints.

#include "files/attempt_files.hpp"
#include "gateway/api/conversation_stream.hpp"
#include "gateway/api/handlers.hpp"
#include "gateway/api/object_queue.hpp"
#include "gateway/api/outputs.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/files/file_patches.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/files/manifest.hpp"
#include "runtime/json/encoding.hpp"
#include "runtime/text/spelling.hpp"

#include <optional>
#include <string>
#include <utility>

namespace coppice::api {

namespace {

/// Where the files of a request are.
struct file_source {
  std::string task{};
  /// Set for a checkpoint: the attempt that saved it, or 0.
  std::optional<uint32_t> checkpoint_of{};
  /// A tree, or the version of a checkpoint that is not one; empty for the
  /// task's current files.
  std::string version{};
};

/// What a source has: a tree, a small checkpoint, or neither.
struct found_files {
  file_source source;
  /// See `FileList`.
  std::string warning{};
  std::optional<proto::FileTree> tree{};
  /// A checkpoint that is stored in the shard's tables, not as a tree.
  std::optional<std::string> small_checkpoint{};
  proto::OutputsReply outputs{};

  /// Returns the path under which users know an entry of the tree.
  std::string shown_path(const std::string& x) const {
    return source.checkpoint_of ? path_in_checkpoint(x) : x;
  }
};

template <class Message>
conversation<result<Message>> read_stored_message(std::string id) {
  object_queue objects;
  objects.push(std::move(id));
  co_return co_await objects.pop_as<Message>();
}

/// @param begun See `object_queue`.
conversation<result<std::string>> read_chunk(file_chunk x,
                                             stream::step* begun) {
  object_queue objects{begun};
  objects.push(*x.id);
  for (auto& patch : x.patches)
    objects.push(*patch.id);
  auto data = co_await co_await objects.pop();
  for (auto& patch : x.patches) {
    auto patch_data = co_await co_await objects.pop();
    if (!x.apply(patch, patch_data, data))
      co_return object_is_damaged(*patch.id);
  }
  co_return data;
}

/// Returns the id of the checkpoint's tree, or puts a small one into *out*.
conversation<result<std::string>> find_checkpoint(found_files& out) {
  auto& source = out.source;
  proto::Request request;
  auto& wanted = *request.mutable_checkpoint();
  wanted.set_id(source.task);
  for (std::string data;;) {
    wanted.set_attempt(source.checkpoint_of.value_or(0));
    auto& reply = (co_await granted{request}).checkpoint();
    auto& head = reply.head();
    auto version = head.tree().empty() ? std::to_string(head.attempt()) + '.'
                                           + std::to_string(head.version())
                                       : head.tree();
    if (!source.version.empty() && source.version != version)
      co_return error{
        ec::conflict,
        "the task has saved a newer checkpoint meanwhile; try again"};
    if (reply.is_old() && source.checkpoint_of == 0u)
      out.warning = "the task has started from scratch since attempt "
                    + std::to_string(head.attempt()) + " saved this checkpoint";
    source.version = version;
    source.checkpoint_of = head.attempt();
    if (!head.tree().empty())
      co_return head.tree();
    data += reply.data();
    wanted.set_chunk(wanted.chunk() + 1);
    if (wanted.chunk() >= head.chunks()) {
      out.small_checkpoint = std::move(data);
      co_return "";
    }
  }
}

/// @param after The first of the parts to list, if the task has parts.
conversation<result<found_files>> find_files(file_source source,
                                             uint32_t after) {
  found_files out{source};
  std::string tree;
  if (is_object_id(source.version, object_kind::tree)) {
    tree = source.version;
  } else if (source.checkpoint_of) {
    tree = co_await co_await find_checkpoint(out);
  } else {
    out.outputs
      = (co_await granted{outputs_request(source.task, after)}).outputs();
    out.warning = warning_about_outputs(out.outputs);
    tree = out.outputs.tree().id();
  }
  if (!tree.empty())
    out.tree = co_await co_await read_stored_message<proto::FileTree>(tree);
  co_return out;
}

answering send_file_list(stream::step& out, file_source source,
                         uint32_t after) {
  auto found = co_await co_await find_files(source, after);
  proto::FileList list;
  list.set_warning(found.warning);
  list.set_attempt(found.source.checkpoint_of.value_or(0));
  list.set_version(found.source.version);
  if (found.small_checkpoint) {
    *list.add_files()
      = describe_file(small_checkpoint_entry(found.small_checkpoint->size()));
  } else if (!found.tree) {
    *list.mutable_parts() = found.outputs.parts();
    *list.mutable_unstored() = found.outputs.unstored();
    list.set_next(found.outputs.next());
  } else if (std::cmp_less(after, found.tree->pages_size())) {
    auto page = co_await co_await read_stored_message<proto::FilePage>(
      found.tree->pages(static_cast<int>(after)));
    for (auto& entry : *page.mutable_entries()) {
      entry.set_path(found.shown_path(entry.path()));
      if (!entry.path().empty())
        *list.add_files() = describe_file(entry);
    }
    if (std::cmp_less(after + 1, found.tree->pages_size()))
      list.set_next(after + 1);
  }
  out.head = json(list);
  co_return ok();
}

error why_no_tree(const proto::OutputsReply& x) {
  if (x.is_removed() && x.parts().empty())
    return {ec::not_found, removed_outputs_text};
  if (x.omits_undeclared() && x.parts().empty())
    return {ec::forbidden, undeclared_text};
  if (!x.unstored().empty() && x.unstored(0).name().empty())
    return {ec::not_found,
            "the task's files were not stored; request them from /v1/folders"};
  return {ec::not_found, x.parts().empty()
                           ? "the task has no outputs, or has not succeeded"
                           : "the outputs belong to the task's jobs or pieces; "
                             "request the files of one of them"};
}

/// Returns the entry at *path* with all its chunks, if there is one.
conversation<result<std::optional<proto::FileEntry>>>
find_entry(found_files found, std::string path) {
  std::optional<proto::FileEntry> file;
  auto tree = std::move(found.tree).value_or(proto::FileTree{});
  for (auto& id : tree.pages()) {
    auto page = co_await co_await read_stored_message<proto::FilePage>(id);
    for (auto& entry : *page.mutable_entries())
      if (file && entry.path().empty())
        continue_entry(entry, *file);
      else if (file || (entry.path() > path && !found.source.checkpoint_of))
        co_return file;
      else if (found.shown_path(entry.path()) == path)
        file = std::move(entry);
  }
  co_return file;
}

/// Verifies each chunk before any of it is sent.
answering send_file(stream::step& out, file_source source, std::string path) {
  auto found = co_await co_await find_files(source, 0);
  if (!found.tree && !found.small_checkpoint)
    co_return why_no_tree(found.outputs);
  auto head = download_head(path);
  if (!found.warning.empty())
    head.headers.emplace_back(
      "Coppice-Warning",
      encode_for(destination::url, found.warning).value_or("incomplete"));
  if (found.small_checkpoint && path == checkpoint_entry) {
    out = {head, std::move(*found.small_checkpoint)};
    co_return ok();
  }
  auto file = co_await co_await find_entry(std::move(found), path);
  if (!file || file->kind() != proto::FileEntry::FILE)
    co_return error{
      ec::not_found,
      std::string{"no "}
        + (source.checkpoint_of ? "entry of the checkpoint" : "output")
        + " is a regular file with the path " + in_quotes(path)};
  auto chunks = chunks_of(*file);
  if (!chunks.empty())
    out.part = co_await co_await read_chunk(chunks[0], nullptr);
  out.head = head;
  for (size_t i = 1; i < chunks.size(); ++i)
    out.part = co_await co_await read_chunk(chunks[i], &out);
  co_return ok();
}

result<file_source> outputs_in(const call& x) {
  auto id = COPPICE_TRY(task(x));
  return file_source{id};
}

result<file_source> checkpoint_in(const call& x) {
  auto id = COPPICE_TRY(task(x));
  auto attempt = COPPICE_TRY(number(x, "attempt", 1'000'000'000));
  return file_source{id, attempt,
                     std::string{x.parameter("version").value_or("")}};
}

template <auto ReadSource>
result<stream_ptr> open_file_list(const call& x) {
  auto source = COPPICE_TRY(ReadSource(x));
  auto after = COPPICE_TRY(number(x, "after", 1'000'000'000));
  return stream_of(send_file_list, source, after);
}

result<stream_ptr> open_file_of(const call& x, file_source source) {
  auto path = COPPICE_TRY(file_path(x));
  return stream_of(send_file, std::move(source), std::move(path));
}

template <auto ReadSource>
result<stream_ptr> open_task_file(const call& x) {
  auto source = COPPICE_TRY(ReadSource(x));
  return open_file_of(x, source);
}

result<stream_ptr> open_input_file(const call& x) {
  auto& tree = x.path.at("tree");
  if (!is_object_id(tree, object_kind::tree))
    return error{ec::invalid_argument,
                 in_quotes(tree) + " is not a tree from POST /v1/inputs"};
  return open_file_of(x, {.version = tree});
}

} // namespace

void add_file_routes(std::vector<route>& xs) {
  xs.push_back({"GET",
                "/v1/files/{id}",
                "listFiles",
                {{"after"}},
                body_use::none,
                streaming{open_file_list<outputs_in>}});
  xs.push_back({"GET",
                "/v1/files/{id}/content",
                "getFile",
                {{"path"}},
                body_use::none,
                streaming{open_task_file<outputs_in>}});
  xs.push_back({"GET",
                "/v1/archives/{id}",
                "getArchive",
                {{"path"}},
                body_use::none,
                streaming{open_archive}});
  xs.push_back({"GET",
                "/v1/checkpoints/{id}",
                "listCheckpoint",
                {{"attempt"}, {"version"}, {"after"}},
                body_use::none,
                streaming{open_file_list<checkpoint_in>},
                proto::OPERATOR});
  xs.push_back({"GET",
                "/v1/checkpoints/{id}/content",
                "getCheckpointFile",
                {{"path"}, {"attempt"}, {"version"}},
                body_use::none,
                streaming{open_task_file<checkpoint_in>},
                proto::OPERATOR});
  xs.push_back({"GET",
                "/v1/inputs/{tree}/content",
                "getInputFile",
                {{"path"}},
                body_use::none,
                streaming{open_input_file}});
}

} // namespace coppice::api
