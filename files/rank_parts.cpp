// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/rank_parts.hpp"

#include "files/changed_inputs.hpp"
#include "files/internal_file.hpp"
#include "files/object_reader.hpp"
#include "files/placed_inputs.hpp"
#include "files/restart_scan.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/files/rank_merge.hpp"
#include "runtime/flow/reuse_key.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/stable_hash.hpp"

#include <unistd.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <system_error>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

using rank_parts = google::protobuf::RepeatedPtrField<proto::RankPart>;

/// A rank without inputs or a checkpoint has no list.
manifest read_began(const attempt_context& at) {
  proto::FilePage page;
  std::ignore = page.ParseFromString(
    read_internal_file(at.folder / began_entry, ::geteuid()));
  return {page.entries().begin(), page.entries().end()};
}

/// Calls *f* with the merged files of each rank, in order. Reads each part
/// twice, because all of them together may not fit into memory.
result<> for_each_rank(const file_access& how, const rank_parts& parts,
                       const std::function<void(uint32_t, manifest)>& f) {
  rank_merge all;
  for (auto& x : parts) {
    auto part = COPPICE_TRY(read_manifests(how, {x.tree()}));
    all.add(part.front());
  }
  for (uint32_t rank = 0; auto& x : parts) {
    auto part = COPPICE_TRY(read_manifests(how, {x.tree()}));
    f(rank++, all.files_of(part.front()));
  }
  return ok();
}

result<proto::StoredTree> store_tree(const file_access& how,
                                     const manifest& xs) {
  auto out = measure(xs);
  out.set_id(COPPICE_TRY(store_manifest(how, xs)));
  return out;
}

/// Returns the checkpoint of rank 0, with the digest and time of all *parts*.
proto::CheckpointCommand describe_merged(const rank_parts& parts) {
  proto::CheckpointCommand out;
  std::ignore = out.ParseFromString(parts[0].checkpoint());
  auto& info = *out.mutable_info();
  std::string digests;
  auto ending = proto::RankPart::RUNNING;
  for (auto& x : parts) {
    // A failure may have left a file half written only if it changed any.
    if (x.digest() != 0 || x.ending() != proto::RankPart::FAILED)
      ending = std::max(ending, x.ending());
    if (x.digest() == 0)
      continue;
    digests += std::to_string(x.digest()) + ' ';
    info.set_written_ms(std::max(info.written_ms(), x.written_ms()));
  }
  info.set_digest(digests.empty() ? 0 : stable_hash(digests) | 1);
  info.set_is_failure_copy(ending == proto::RankPart::FAILED);
  info.set_needs_retry(info.needs_retry() && info.is_failure_copy());
  return out;
}

} // namespace

result<> record_began(const attempt_context& at, const manifest& inputs,
                      const manifest& restored) {
  if (std::error_code ignored; !exists(at.working_folder, ignored))
    return ok();
  proto::FilePage page;
  auto found = COPPICE_TRY(scan_working_folder(at, {}));
  for (auto& x : found) {
    auto& entry = *page.add_entries() = std::move(x.entry);
    auto* own = find_entry(restored, entry.path());
    if (auto* y = own ? own : find_entry(inputs, path_in_work(entry.path())))
      copy_chunks(*y, entry);
  }
  return write_internal_file(at.folder / began_entry, page.SerializeAsString());
}

result<stored_files> store_checkpoint_part(file_access how,
                                           const attempt_context& at,
                                           const std::vector<scanned_file>& xs,
                                           const std::string& named) {
  how.uploader.set_is_checkpoint(true);
  stored_files out;
  out.entries = COPPICE_TRY(store_contents(how, xs, nullptr));
  repeat_named_files(named, out.entries);
  out.tree
    = COPPICE_TRY(store_tree(how, mark_changes(read_began(at), out.entries)));
  return out;
}

result<std::optional<bool>> attach_checkpoint_part(file_access how,
                                                   const attempt_context& at,
                                                   proto::RankPart part) {
  how.uploader.set_is_checkpoint(true);
  proto::AttachFilesRequest x;
  x.set_is_checkpoint(true);
  x.mutable_tree()->set_id(part.tree());
  *x.mutable_part() = std::move(part);
  auto set = COPPICE_TRY(attach_tree(how, at, x));
  if (set.parts().empty())
    return {std::nullopt};
  auto checkpoint = describe_merged(set.parts());
  if (checkpoint.info().digest() == 0)
    return {std::optional{false}};
  manifest first;
  manifest all;
  COPPICE_TRY(for_each_rank(how, set.parts(), [&](auto rank, auto files) {
    if (rank == 0)
      all = first = std::move(files);
    else
      std::ranges::move(pack_rank_files(rank, files, first),
                        std::back_inserter(all));
  }));
  sort_manifest(all);
  *x.mutable_tree() = COPPICE_TRY(store_tree(how, all));
  checkpoint.set_sent_ms(wall_clock_ms());
  x.mutable_part()->set_checkpoint(checkpoint.SerializeAsString());
  x.set_is_merged(true);
  COPPICE_TRY(attach_tree(how, at, std::move(x)));
  return {std::optional{true}};
}

result<> store_outputs_part(const file_access& how, const attempt_context& at,
                            const proto::TaskFiles& files,
                            const std::vector<scanned_file>& xs,
                            std::optional<manifest>& merged) {
  // The list marks the folder as that of a rank, which is kept for a corrected
  // output. On a full disk, the upload matters more.
  if (std::error_code ignored; !exists(at.folder / began_entry, ignored))
    std::ignore = write_internal_file(at.folder / began_entry, "");
  manifest began;
  for (auto& y : read_began(at))
    if (auto path = path_in_work(y.path());
        !path.empty() && std::ranges::any_of(files.outputs(), [&](auto& z) {
          return is_selected(z, path);
        }))
      began.emplace_back(y).set_path(std::move(path));
  auto own = COPPICE_TRY(store_contents(how, xs, nullptr));
  proto::AttachFilesRequest x;
  *x.mutable_tree()
    = COPPICE_TRY(store_tree(how, mark_changes(began, std::move(own))));
  x.mutable_part()->set_tree(x.tree().id());
  auto set = COPPICE_TRY(attach_tree(how, at, x));
  if (set.parts().empty())
    return ok();
  auto& all = merged.emplace();
  COPPICE_TRY(for_each_rank(how, set.parts(), [&](auto rank, auto ys) {
    add_rank_outputs(rank, std::move(ys), all);
  }));
  *x.mutable_tree() = COPPICE_TRY(store_tree(how, all));
  x.mutable_tree()->set_content(digest_files(all));
  x.set_is_merged(true);
  COPPICE_TRY(attach_tree(how, at, std::move(x)));
  return ok();
}

} // namespace coppice
