// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/file_requests.hpp"

#include "runtime/files/file_object.hpp"
#include "storage/query/file_query.hpp"

#include <utility>

namespace coppice {

namespace {

result<> check_objects(const proto::StoreFilesRequest& x) {
  if (static_cast<size_t>(x.ids_size()) > max_kept_ids
      || static_cast<size_t>(x.objects_size()) > max_message_objects)
    return error{ec::invalid_argument,
                 "one request names too many stored inputs"};
  for (auto& y : x.objects())
    if (y.bucket() != 0
          ? y.size() > bucket_chunk_bytes
          : y.data().size() > max_message_data || !is_intact(y.id(), y.data()))
      return error{ec::invalid_argument,
                   "a chunk is too large, or was damaged on its way"};
  return ok();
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

bool changes_files(const proto::Request& x) {
  return x.has_store_files() || x.has_attach_files()
         || x.sweep_files().has_change();
}

result<proto::Command> command_for_files(proto::Request x,
                                         const file_policy& policy) {
  proto::Command out;
  if (x.has_attach_files()) {
    *out.mutable_attach_files() = x.attach_files();
  } else if (x.has_sweep_files()) {
    *out.mutable_sweep_files() = x.sweep_files().change();
    out.mutable_sweep_files()->set_grace_ms(policy.grace.count());
  } else if (auto okay = check_objects(x.store_files()); !okay) {
    return okay.error();
  } else {
    auto& from = *x.mutable_store_files();
    auto& to = *out.mutable_store_files();
    to.mutable_touch()->Swap(from.mutable_ids());
    to.mutable_objects()->Swap(from.mutable_objects());
    to.mutable_damaged()->Swap(from.mutable_damaged());
    to.set_max_own_bytes(policy.max_own_bytes);
    if (policy.bucket)
      *to.mutable_bucket() = *policy.bucket;
  }
  return out;
}

result<proto::Reply> reply_for_files(const proto::Outcome& x,
                                     const file_policy& policy) {
  if (auto& why = x.has_error() ? x.error() : x.files().error();
      why.code() != 0)
    return error{static_cast<ec>(why.code()), why.message()};
  proto::Reply out;
  auto& said = *out.mutable_store_files() = x.files().stored();
  said.set_max_tree_bytes(policy.max_tree_bytes);
  said.set_grace_ms(policy.grace.count());
  return out;
}

result<proto::Reply> query_files(const table_view& view,
                                 const proto::Request& x) {
  using reply = proto::Reply;
  if (x.has_read_files())
    return as_reply(read_objects(view, x.read_files()),
                    &reply::mutable_read_files);
  if (x.has_outputs())
    return as_reply(find_outputs(view, x.outputs()), &reply::mutable_outputs);
  if (x.has_file_marks())
    return as_reply(
      result<proto::FileMarksReply>{list_marks(view, x.file_marks())},
      &reply::mutable_file_marks);
  return as_reply(
    result<proto::SweepFilesReply>{list_objects(view, x.sweep_files())},
    &reply::mutable_sweep_files);
}

} // namespace coppice
