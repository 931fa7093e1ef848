// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/task/file_choice.hpp"

#include "apps/cli/file_transfer.hpp"
#include "apps/render/text.hpp"
#include "files/attempt_files.hpp"
#include "files/object_reader.hpp"
#include "files/task_outputs.hpp"
#include "runtime/access/trust_concerns.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/request/task_path.hpp"

#include <utility>

namespace coppice {

namespace {

result<file_choice> choose_in_folder(const file_access& how,
                                     const get_options& what,
                                     bool only_outputs) {
  attempt_folder from{what.id, what.attempt.value_or(0)};
  auto files = COPPICE_TRY(list_folder(how, from, what.pattern, only_outputs));
  if (files.empty() && (only_outputs || !what.pattern.empty()))
    return error{ec::not_found,
                 "the folder of attempt " + std::to_string(from.attempt)
                   + (what.pattern.empty() ? " has no outputs"
                                           : " has no " + quote(what.pattern))};
  return file_choice{std::move(files), from};
}

result<file_choice> choose_in_tree(const file_access& how,
                                   const get_options& what,
                                   const std::string& tree) {
  auto all = COPPICE_TRY(read_manifests(how, {tree}));
  file_choice out{std::move(all.front()), std::nullopt, true};
  std::erase_if(out.files,
                [&](auto& x) { return !is_selected(what.pattern, x.path()); });
  return out;
}

/// Reads a checkpoint that is stored in the shard's tables, not as a file tree.
/// @param first The reply with its first chunk.
result<file_choice> read_small_checkpoint(const file_access& how,
                                          proto::Request request,
                                          const proto::CheckpointReply& first) {
  file_choice out{.files = manifest(1), .data = first.data()};
  auto& head = first.head();
  for (uint32_t i = 1; i < head.chunks(); ++i) {
    request.mutable_checkpoint()->set_chunk(i);
    auto reply = COPPICE_TRY(send_one_request(how, request));
    auto& x = reply.checkpoint();
    if (x.head().attempt() != head.attempt()
        || x.head().version() != head.version())
      return error{
        ec::conflict,
        "the task has saved a newer checkpoint meanwhile; try again"};
    *out.data += x.data();
  }
  out.files[0] = small_checkpoint_entry(out.data->size());
  return out;
}

/// Lists the files of a checkpoint tree, with paths relative to the command's
/// working folder.
result<file_choice> read_checkpoint_tree(const file_access& how,
                                         const std::string& tree) {
  auto all = COPPICE_TRY(read_manifests(how, {tree}));
  file_choice out{std::move(all.front())};
  for (auto& x : out.files)
    x.set_path(path_in_checkpoint(x.path()));
  std::erase_if(out.files, [](auto& x) {
    return x.path().empty() || x.change() == proto::FileEntry::REMOVED;
  });
  sort_manifest(out.files);
  return out;
}

result<file_choice> choose_in_checkpoint(context& ctx, const file_access& how,
                                         const get_options& what) {
  proto::Request request;
  request.mutable_checkpoint()->set_id(what.id);
  request.mutable_checkpoint()->set_attempt(what.attempt.value_or(0));
  auto reply = COPPICE_TRY(send_one_request(how, request));
  auto& x = reply.checkpoint();
  if (x.is_old() && !what.attempt)
    ctx.complain("warning: the task has started from scratch since attempt "
                 + std::to_string(x.head().attempt())
                 + " saved this checkpoint");
  auto out = x.head().tree().empty()
               ? read_small_checkpoint(how, request, x)
               : read_checkpoint_tree(how, x.head().tree());
  if (!out)
    return out;
  auto& files = out.value().files;
  std::erase_if(files,
                [&](auto& y) { return !is_selected(what.pattern, y.path()); });
  if (files.empty())
    return error{ec::not_found, "the checkpoint of " + what.id + " has no "
                                  + quote(what.pattern)};
  return out;
}

/// Finds the outputs of a task that failed although its command succeeded, e.g.
/// because one output was missing or too large.
result<file_choice> salvage_outputs(context& ctx, const file_access& how,
                                    const get_options& what,
                                    const std::string& partial_tree) {
  proto::Request request;
  request.mutable_get()->add_ids(what.id);
  auto reply = COPPICE_TRY(send_one_request(how, std::move(request)));
  auto x = COPPICE_TRY(only_task(reply, what.id));
  auto has_folder = x.kind() == "exec" && x.attempt() > 0 && !x.has_pieces();
  auto& code = x.error().code();
  auto why = restore_output_error(x.error().message());
  auto is_on_node = has_folder && x.state() == proto::FAILED
                    && (code == "bad_output" || code == "missing_output")
                    && left_outputs_unstored(why);
  if (!is_on_node && partial_tree.empty())
    return error{ec::not_found,
                 what.id + " has no such outputs: it has not succeeded"
                   + (has_folder ? "; for what it has written, add "
                                   "--attempt=last, or the number of an attempt"
                                 : "")};
  ctx.complain("warning: " + what.id + " has failed: " + why.message);
  if (!is_on_node)
    return choose_in_tree(how, what, partial_tree);
  auto out = choose_in_folder(how, what, true);
  if (out)
    out.value().is_partial = is_missing_output(why) || !is_beyond_limits(why);
  if (out || partial_tree.empty())
    return out;
  ctx.complain("warning: these are only the outputs that were stored: "
               + out.error().message);
  return choose_in_tree(how, what, partial_tree);
}

} // namespace

result<file_choice> choose_files(context& ctx, const file_access& how,
                                 const get_options& what,
                                 const output_sink& overflow) {
  if (what.is_checkpoint)
    return choose_in_checkpoint(ctx, how, what);
  if (what.attempt)
    return choose_in_folder(how, what, false);
  auto x = COPPICE_TRY(read_outputs(how, what.id, what.pattern, overflow));
  if (x.is_removed && x.files.empty())
    return error{ec::not_found, "the outputs of " + what.id + " were removed"};
  if (x.is_removed)
    ctx.complain("warning: the outputs of some parts were removed");
  if (x.unstored.size() == 1 && x.unstored[0].name().empty())
    return choose_in_folder(how, what, false);
  if (x.omits_undeclared && x.files.empty())
    return error{ec::forbidden, undeclared_text};
  if (x.omits_undeclared)
    ctx.complain(std::string{"warning: "} + undeclared_text);
  auto is_empty = x.files.empty() && x.unstored.empty();
  if (x.is_missed && is_empty)
    return error{ec::not_found,
                 "no output of " + what.id + " matches " + quote(what.pattern)
                   + "; --attempt=last finds other files that the task wrote"};
  if (is_empty && !x.has_succeeded)
    return salvage_outputs(ctx, how, what, x.partial_tree);
  if (is_empty && !x.has_outputs && what.must_have_outputs)
    return error{ec::not_found,
                 what.id
                   + " has no outputs; name them with --output, or with "
                     "'output' in a definition"};
  if (!x.has_succeeded)
    ctx.complain("warning: " + what.id
                 + " has not succeeded; these are the "
                   "outputs of the parts that have");
  return file_choice{std::move(x.files), std::nullopt, x.is_removed,
                     std::nullopt, std::move(x.unstored)};
}

void name_undeclared_files(context& ctx, const std::string& id) {
  file_transfer transfer{ctx, ""};
  proto::Request request;
  request.mutable_outputs()->set_id(id);
  request.mutable_outputs()->set_with_undeclared(true);
  auto reply = send_one_request(transfer.access(), std::move(request));
  if (!reply)
    return;
  auto& x = reply.value().outputs();
  std::vector<std::string> names;
  if (auto own = x.has_tree()
                   ? read_manifests(transfer.access(), {x.tree().id()})
                   : std::vector<manifest>(1))
    for (auto& entry : own.value().front())
      if (entry.kind() != proto::FileEntry::FOLDER)
        names.push_back(quote(entry.path()));
  if (x.has_tree() || !x.parts().empty() || !x.unstored().empty())
    ctx.complain("the task has written "
                 + (names.empty() ? "files" : some_names(names))
                 + (x.unstored().empty() ? "" : ", which are only on its node")
                 + "; to fetch: coppice get " + id);
}

} // namespace coppice
