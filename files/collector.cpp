// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/collector.hpp"

#include "files/bucket_cleaner.hpp"
#include "files/store_state.hpp"
#include "runtime/batch.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/files/store_rules.hpp"
#include "runtime/group_name.hpp"
#include "runtime/stable_hash.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// Sorted hashes of the ids of the trees in use. A collision only keeps an
/// unused tree for longer.
using tree_marks = std::vector<uint64_t>;

/// Limits what one command erases, because erasing a page updates the rows of
/// all its chunks.
constexpr batch_limit sweep_limit{max_message_objects, size_t{1} << 20};

/// Adds to *out* the trees that the rows of *group* refer to.
/// @returns The number of shards if *group* is the cluster group.
result<uint32_t> mark_group(const file_access& how, const std::string& group,
                            tree_marks& out) {
  proto::Request request;
  request.mutable_file_marks()->set_group(group);
  for (;;) {
    auto reply = COPPICE_TRY(send_one_request(how, request));
    auto& x = reply.file_marks();
    for (auto& tree : x.trees())
      out.push_back(stable_hash(tree));
    if (x.next().empty())
      return x.shards();
    request.mutable_file_marks()->set_after(x.next());
  }
}

result<tree_marks> mark_trees_of_all_groups(const file_access& how) {
  tree_marks out;
  auto shards = COPPICE_TRY(mark_group(how, cluster_group, out));
  for (uint32_t i = 0; i < shards; ++i)
    COPPICE_TRY(mark_group(how, shard_group(i), out));
  std::ranges::sort(out);
  return out;
}

bool is_due_at(const proto::FileObject& x, const store_state& began) {
  proto::SweepFilesCommand rules;
  rules.set_grace_ms(began.grace_ms);
  rules.set_checkpoint_grace_ms(checkpoint_grace_ms(began.grace_ms));
  return x.unused_ms() != 0
         && x.unused_ms() + grace_of(x, began.head, rules) <= began.now_ms;
}

/// Returns commands that mark objects as used or unused. Skips the objects
/// whose state would not change.
std::vector<proto::SweepFilesCommand>
plan_sweep_commands(const proto::SweepFilesReply& xs, const tree_marks& marks,
                    const store_state& began) {
  std::vector<proto::SweepFilesCommand> out;
  batch_room room{sweep_limit};
  for (auto& x : xs.objects()) {
    auto is_used = std::ranges::binary_search(marks, stable_hash(x.id()));
    if (is_used ? x.unused_ms() == 0
                : x.unused_ms() != 0 && !is_due_at(x, began))
      continue;
    auto is_chunk = is_object_id(x.id(), object_kind::chunk);
    if (room.begins_batch(is_chunk ? x.size() / 64 : x.size()))
      out.emplace_back().set_began_ms(began.now_ms);
    *(is_used ? out.back().add_used() : out.back().add_unused()) = x.id();
  }
  return out;
}

/// Makes the store reject old upload tickets, so that a chunk with an old
/// ticket and no row can safely be deleted.
result<> expire_tickets(const file_access& how, store_state& began) {
  if (began.head.buckets().empty() && began.head.last_chunk() == 0
      && !began.takes_parts)
    return ok();
  proto::SweepFilesCommand x;
  x.set_least_ticket_ms(began.now_ms
                        - ticket_life_ms(began.head, began.grace_ms));
  began.head.set_least_ticket_ms(x.least_ticket_ms());
  return change_store(how, std::move(x));
}

result<> sweep_objects_of_kind(const file_access& how, object_kind kind,
                               const tree_marks& marks,
                               const store_state& began) {
  proto::SweepFilesRequest request;
  request.set_loose_after(std::string(1, static_cast<char>(kind)));
  for (;;) {
    auto loose = COPPICE_TRY(query_store(how, request));
    auto& xs = *loose.mutable_objects();
    while (!xs.empty() && !is_object_id(xs.rbegin()->id(), kind))
      xs.RemoveLast();
    if (xs.empty())
      return ok();
    for (auto& command : plan_sweep_commands(loose, marks, began))
      COPPICE_TRY(change_store(how, std::move(command)));
    // Delete erased objects from buckets right away. Whatever this misses is
    // found by listing the buckets, which is expensive and therefore rare.
    std::vector<proto::FileObject> erased;
    std::ranges::copy_if(xs, std::back_inserter(erased), [&](auto& x) {
      return x.bucket() != 0 && is_due_at(x, began);
    });
    std::ignore = delete_erased(how, began.head, erased);
    request.set_loose_after(xs.rbegin()->id());
  }
}

} // namespace

result<> collect_files(const file_access& how) {
  auto began = COPPICE_TRY(read_store(how));
  auto marks = COPPICE_TRY(mark_trees_of_all_groups(how));
  COPPICE_TRY(expire_tickets(how, began));
  for (auto kind : {object_kind::tree, object_kind::page, object_kind::chunk})
    COPPICE_TRY(sweep_objects_of_kind(how, kind, marks, began));
  return ok();
}

} // namespace coppice
