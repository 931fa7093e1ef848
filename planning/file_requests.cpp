// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/file_requests.hpp"

#include "runtime/files/file_object.hpp"
#include "runtime/files/store_rules.hpp"
#include "runtime/refusal.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/text/size_text.hpp"
#include "storage/query/checkpoint_query.hpp"
#include "storage/query/file_query.hpp"
#include "storage/query/log_query.hpp"
#include "storage/query/reuse_query.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace coppice {

namespace {

bool is_large_chunk(const proto::FileObject& x) {
  return x.bucket() == 0 && x.size() > small_chunk_bytes
         && is_object_id(x.id(), object_kind::chunk);
}

bool is_acceptable_object(const proto::FileObject& x,
                          const file_policy& policy) {
  auto is_sent_in_parts
    = policy.has_chunk_files && is_large_chunk(x) && x.data().empty();
  if (x.bucket() != 0 || is_sent_in_parts)
    return x.size() <= large_chunk_bytes;
  return x.size() == x.data().size() && x.size() <= max_message_data
         && is_intact(x.id(), x.data());
}

result<> check_objects(const proto::StoreFilesRequest& x,
                       const file_policy& policy) {
  if (static_cast<size_t>(x.ids_size()) > max_kept_ids
      || static_cast<size_t>(x.objects_size()) > max_message_objects)
    return error{ec::invalid_argument,
                 "one request names too many stored inputs"};
  for (auto& y : x.objects())
    if (!is_acceptable_object(y, policy))
      return error{ec::invalid_argument,
                   "a chunk is too large, or was damaged on its way"};
  auto& product = x.uploader().product();
  return product.empty() ? ok() : check_product_name(product);
}

result<proto::StoreFilesCommand>
make_store_files_command(proto::StoreFilesRequest x,
                         const file_policy& policy) {
  COPPICE_TRY(check_objects(x, policy));
  proto::StoreFilesCommand out;
  out.mutable_touch()->Swap(x.mutable_ids());
  out.mutable_objects()->Swap(x.mutable_objects());
  out.mutable_damaged()->Swap(x.mutable_damaged());
  // Checksums mark a chunk as stored in a file; only managers may set them.
  for (auto& y : *out.mutable_objects())
    y.clear_sums();
  out.set_max_own_bytes(policy.max_own_bytes);
  if (policy.bucket)
    *out.mutable_bucket() = *policy.bucket;
  if (x.has_uploader())
    *out.mutable_uploader() = x.uploader();
  if (x.uploader().is_optional()) {
    out.set_max_own_bytes(policy.max_own_bytes / 4 * 3);
    if (auto& who = out.uploader(); who.has_max_bytes())
      out.mutable_uploader()->set_max_bytes(who.max_bytes() / 4 * 3);
  }
  return out;
}

template <class T>
result<proto::Reply> as_reply(result<T> x, T* (proto::Reply::*field)()) {
  if (!x)
    return x.error();
  proto::Reply out;
  (out.*field)()->Swap(&x.value());
  return out;
}

} // namespace

void set_limits(file_policy& x, const file_limits& given, uint64_t disk_bytes) {
  // Without chunk files, all data goes through the log.
  const file_policy for_log;
  x.max_own_bytes = given.max_total.value_or(
    std::max(for_log.max_own_bytes, x.has_chunk_files ? disk_bytes / 2 : 0));
  if (x.bucket) {
    x.bucket_budget_bytes = given.max_total.value_or(x.bucket_budget_bytes);
    x.max_tree_bytes = given.max_size.value_or(uint64_t{1} << 40);
    return;
  }
  // A tree above the total limit would wait for free space forever.
  x.max_tree_bytes
    = std::min(given.max_size.value_or(
                 x.has_chunk_files ? UINT64_MAX : for_log.max_tree_bytes),
               x.max_own_bytes);
}

bool changes_files(const proto::Request& x) {
  return x.has_store_files() || x.has_attach_files() || x.has_remove_outputs()
         || x.sweep_files().has_change();
}

result<proto::Command> command_for_files(proto::Request x,
                                         const file_policy& policy) {
  proto::Command out;
  if (x.has_attach_files()) {
    *out.mutable_attach_files() = x.attach_files();
    out.mutable_attach_files()->clear_uploader();
  } else if (x.has_remove_outputs()) {
    if (std::cmp_greater(x.remove_outputs().tasks_size(), max_message_objects))
      return error{ec::invalid_argument, "one request names too many tasks"};
    *out.mutable_remove_outputs() = x.remove_outputs();
  } else if (x.has_sweep_files()) {
    auto& sweep = *out.mutable_sweep_files() = x.sweep_files().change();
    sweep.set_grace_ms(policy.grace.count());
    sweep.set_checkpoint_grace_ms(checkpoint_grace_ms(sweep.grace_ms()));
  } else {
    auto store = COPPICE_TRY(
      make_store_files_command(std::move(*x.mutable_store_files()), policy));
    out.mutable_store_files()->Swap(&store);
  }
  return out;
}

std::optional<proto::ChunksRequest>
take_chunk_files(proto::StoreFilesCommand& x, uint64_t upload,
                 int64_t ticket_ms) {
  if (std::ranges::none_of(x.objects(), is_large_chunk))
    return std::nullopt;
  proto::ChunksRequest out;
  out.set_upload(upload);
  std::set<std::string> seen;
  google::protobuf::RepeatedPtrField<proto::FileObject> all;
  all.Swap(x.mutable_objects());
  for (auto& y : all) {
    if (!is_large_chunk(y)) {
      x.add_objects()->Swap(&y);
    } else if (seen.insert(y.id()).second) {
      auto& chunk = *out.add_commit();
      chunk.set_id(y.id());
      chunk.set_size(y.size());
      chunk.set_ticket_ms(ticket_ms);
      // The data has been checked already, unless it was sent in parts.
      set_sums(chunk, y.data());
      if (y.data().empty())
        continue;
      auto& part = *out.add_parts();
      part.set_id(y.id());
      part.mutable_data()->swap(*y.mutable_data());
    }
  }
  return out;
}

void add_chunk_files(const proto::ChunksReply& written,
                     proto::StoreFilesCommand& x) {
  // Chunks must come before the pages that refer to them.
  auto all = written.committed();
  all.MergeFrom(x.objects());
  x.mutable_objects()->Swap(&all);
  *x.mutable_holders() = written.holders();
}

result<proto::Reply> reply_for_files(const proto::Outcome& x,
                                     const file_policy& policy,
                                     bool is_checkpoint) {
  if (auto& why = x.has_error() ? x.error() : x.files().error();
      why.code() != 0)
    return to_error(why);
  proto::Reply out;
  auto& stored = *out.mutable_store_files() = x.files().stored();
  stored.set_max_tree_bytes(policy.max_tree_bytes);
  stored.set_is_total_limit(!policy.bucket
                            && policy.max_tree_bytes == policy.max_own_bytes);
  stored.set_grace_ms(is_checkpoint ? checkpoint_grace_ms(policy.grace.count())
                                    : policy.grace.count());
  stored.set_takes_parts(policy.has_chunk_files);
  stored.set_takes_patches(true); // For 0.14.
  if (!stored.bucket().folder().empty())
    stored.set_allocated_folder(stored.release_bucket());
  return out;
}

std::string warn_of_full_store(uint64_t own_bytes, const file_policy& policy) {
  if (policy.bucket || own_bytes < policy.max_own_bytes / 5 * 4)
    return {};
  return "the store of files has " + render_bytes(own_bytes) + " of "
         + render_bytes(policy.max_own_bytes)
         + " (files.max_total); 'coppice files' shows who uses it";
}

result<proto::Reply> query_files(const table_view& view,
                                 const proto::Request& x) {
  using reply = proto::Reply;
  if (x.has_read_files())
    return as_reply(read_objects(view, x.read_files()),
                    &reply::mutable_read_files);
  if (x.outputs().log_attempt() > 0)
    return as_reply(find_log_terms(view, x.outputs()), &reply::mutable_outputs);
  if (x.has_outputs())
    return as_reply(find_outputs(view, x.outputs()), &reply::mutable_outputs);
  if (x.has_find_work())
    return as_reply(find_work(view, x.find_work()), &reply::mutable_find_work);
  if (x.has_checkpoint())
    return as_reply(read_checkpoint(view, x.checkpoint()),
                    &reply::mutable_checkpoint);
  if (x.has_file_marks())
    return as_reply(
      result<proto::FileMarksReply>{list_marks(view, x.file_marks())},
      &reply::mutable_file_marks);
  return as_reply(
    result<proto::SweepFilesReply>{list_objects(view, x.sweep_files())},
    &reply::mutable_sweep_files);
}

} // namespace coppice
