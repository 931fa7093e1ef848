// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/collector.hpp"

#include "files/s3/calls.hpp"
#include "runtime/batch.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/group_name.hpp"
#include "runtime/stable_hash.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace coppice {

namespace {

/// Hashes of the ids of trees, sorted. Two with the same only keep one longer.
using tree_marks = std::vector<uint64_t>;

/// What one command may erase: each page changes the rows of all its chunks.
constexpr batch_limit sweep_limit{max_message_objects, size_t{1} << 20};

result<proto::SweepFilesReply> ask_store(const file_access& how,
                                         proto::SweepFilesRequest x) {
  proto::Request request;
  *request.mutable_sweep_files() = std::move(x);
  auto reply = ask_one(how, std::move(request));
  if (!reply)
    return reply.error();
  return std::move(*reply.value().mutable_sweep_files());
}

result<> change_store(const file_access& how, proto::SweepFilesCommand x) {
  proto::SweepFilesRequest request;
  *request.mutable_change() = std::move(x);
  auto reply = ask_store(how, std::move(request));
  return reply ? result<>{ok()} : reply.error();
}

/// The state of the store at the beginning of a round.
struct store_state {
  int64_t now_ms = 0;
  int64_t grace_ms = 0;
  proto::FilesHead head;
};

result<store_state> read_store(const file_access& how) {
  // A command, which brings the state time up to date.
  proto::Request nothing;
  nothing.mutable_store_files();
  auto terms = ask_one(how, std::move(nothing));
  auto state = terms ? ask_store(how, {}) : terms.error();
  if (!state)
    return state.error();
  return store_state{state.value().now_ms(),
                     terms.value().store_files().grace_ms(),
                     state.value().head()};
}

/// @returns The number of shards, if that is the cluster group.
result<uint32_t> mark_group(const file_access& how, const std::string& group,
                            tree_marks& out) {
  proto::Request request;
  request.mutable_file_marks()->set_group(group);
  for (;;) {
    auto reply = ask_one(how, request);
    if (!reply)
      return reply.error();
    auto& x = reply.value().file_marks();
    for (auto& tree : x.trees())
      out.push_back(stable_hash(tree));
    if (x.next().empty())
      return x.shards();
    request.mutable_file_marks()->set_after(x.next());
  }
}

result<tree_marks> mark_all(const file_access& how) {
  tree_marks out;
  auto shards = mark_group(how, cluster_group, out);
  if (!shards)
    return shards.error();
  for (uint32_t i = 0; i < shards.value(); ++i)
    if (auto okay = mark_group(how, shard_group(i), out); !okay)
      return okay.error();
  std::ranges::sort(out);
  return out;
}

/// Returns the commands for those of *xs* that would change.
std::vector<proto::SweepFilesCommand>
judge_objects(const proto::SweepFilesReply& xs, const tree_marks& marks,
              const store_state& began) {
  std::vector<proto::SweepFilesCommand> out;
  batch_room room{sweep_limit};
  for (auto& x : xs.objects()) {
    auto is_used = std::ranges::binary_search(marks, stable_hash(x.id()));
    auto is_due = x.unused_ms() + began.grace_ms <= began.now_ms;
    if (is_used ? x.unused_ms() == 0 : x.unused_ms() != 0 && !is_due)
      continue;
    auto is_chunk = is_object_id(x.id(), object_kind::chunk);
    if (room.begins_batch(is_chunk ? x.size() / 64 : x.size()))
      out.emplace_back().set_began_ms(began.now_ms);
    *(is_used ? out.back().add_used() : out.back().add_unused()) = x.id();
  }
  return out;
}

result<> sweep_kind(const file_access& how, object_kind kind,
                    const tree_marks& marks, const store_state& began) {
  proto::SweepFilesRequest request;
  request.set_loose_after(std::string(1, static_cast<char>(kind)));
  for (;;) {
    auto loose = ask_store(how, request);
    if (!loose)
      return loose.error();
    auto& xs = *loose.value().mutable_objects();
    while (!xs.empty() && !is_object_id(xs.rbegin()->id(), kind))
      xs.RemoveLast();
    if (xs.empty())
      return ok();
    for (auto& command : judge_objects(loose.value(), marks, began))
      if (auto okay = change_store(how, std::move(command)); !okay)
        return okay;
    request.set_loose_after(xs.rbegin()->id());
  }
}

/// Deletes those of *keys* that are older than *least_ticket_ms* and have no
/// row.
result<> delete_orphans(const file_access& how, const proto::Bucket& bucket,
                        const std::vector<std::string>& keys,
                        int64_t least_ticket_ms) {
  std::set<std::string> orphans;
  proto::SweepFilesRequest request;
  for (auto& key : keys)
    if (auto x = s3::parse_key(bucket, key);
        x && x->ticket_ms() < least_ticket_ms) {
      orphans.insert(key);
      request.add_find(x->id());
    }
  auto rows = ask_store(how, std::move(request));
  if (!rows)
    return rows.error();
  // Whatever its bucket: two of them may be one, at different addresses.
  for (auto& row : rows.value().objects())
    if (row.bucket() != 0)
      orphans.erase(s3::key_of(bucket, row));
  std::vector<s3::call> calls;
  calls.reserve(orphans.size());
  for (auto& key : orphans)
    calls.push_back({s3::call::verb::remove, bucket, key});
  return s3::run_calls(calls, how.keys, how.is_cancelled);
}

result<> clean_bucket(const file_access& how, const proto::Bucket& bucket,
                      int64_t least_ticket_ms) {
  std::string token;
  do {
    std::vector<s3::call> list{
      {s3::call::verb::get, bucket, s3::list_query(bucket, token)}};
    auto okay = s3::run_calls(list, how.keys, how.is_cancelled);
    auto page = okay ? s3::parse_key_page(list[0].answer) : okay.error();
    if (!page)
      return page.error();
    if (!token.empty() && page.value().next == token)
      return error{ec::unreachable, "S3 sends the same page of a list again"};
    okay = delete_orphans(how, bucket, page.value().keys, least_ticket_ms);
    if (!okay)
      return okay;
    token = page.value().next;
  } while (!token.empty());
  return ok();
}

} // namespace

result<> collect_files(const file_access& how) {
  auto began = read_store(how);
  if (!began)
    return began.error();
  auto marks = mark_all(how);
  if (!marks)
    return marks.error();
  for (auto kind : {object_kind::tree, object_kind::page, object_kind::chunk})
    if (auto okay = sweep_kind(how, kind, marks.value(), began.value()); !okay)
      return okay;
  return ok();
}

result<> clean_buckets(const file_access& how, bool former_too) {
  auto began = read_store(how);
  if (!began)
    return began.error();
  auto& [now_ms, grace_ms, head] = began.value();
  if (head.buckets().empty())
    return ok();
  proto::SweepFilesCommand close;
  close.set_least_ticket_ms(now_ms - grace_ms);
  auto out = change_store(how, close);
  if (!out)
    return out;
  // One that was given up must not keep the others from being cleaned.
  for (auto& bucket : head.buckets())
    if (former_too || bucket.owner() == head.owner())
      if (auto okay = clean_bucket(how, bucket, close.least_ticket_ms()); !okay)
        out = okay;
  return out;
}

} // namespace coppice
