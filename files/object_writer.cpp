// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/object_writer.hpp"

#include "files/s3/calls.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/files/store_requests.hpp"
#include "runtime/text/size_text.hpp"

#include <algorithm>
#include <iterator>
#include <random>
#include <set>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

/// Clients split files up to this size into the same small chunks as the HTTP
/// API. An input then has the same id whoever uploads it, which idempotency
/// keys and definitions rely on. Only the file's own size counts, so that other
/// files never change its chunks, or the keys of the work that reads it.
constexpr uint64_t max_small_chunked_tree_bytes = uint64_t{256} << 20;

/// How often the parts of a chunk are sent again. They are lost if the leader
/// changes before the chunk is committed.
constexpr int max_part_repeats = 2;

std::vector<proto::Request>
commit_requests(const std::vector<proto::FileObject>& xs, bool is_relayed) {
  std::vector<proto::FileObject> rows;
  for (auto& x : xs) {
    rows.emplace_back().set_id(x.id());
    rows.back().set_size(x.size());
  }
  return store_requests(std::move(rows), is_relayed);
}

uint64_t random_upload_number() {
  std::random_device source;
  return uint64_t{source()} << 32 | source() | 1;
}

} // namespace

object_writer::object_writer(const file_access& how)
  : how_(&how),
    upload_(random_upload_number()) {
  // nop
}

result<object_writer> object_writer::open(const file_access& how) {
  object_writer out{how};
  COPPICE_TRY(out.touch({}));
  return out;
}

result<> object_writer::put(std::vector<proto::FileObject> xs) {
  COPPICE_TRY(put_unflushed(std::move(xs)));
  return flush();
}

result<> object_writer::flush() {
  return uncommitted_.empty() ? result<>{ok()} : send_in_parts({});
}

result<> object_writer::put_unflushed(std::vector<proto::FileObject> xs) {
  // Touch the objects uploaded so far, so that they are not collected. Nothing
  // refers to them until the upload ends, which may take long.
  if (clock::now() - last_touched_at_
      > std::chrono::milliseconds{terms_.grace_ms() / 2}) {
    last_touched_at_ = clock::now();
    COPPICE_TRY(touch(kept_));
  }
  std::vector<std::string> ids(xs.size());
  std::ranges::transform(xs, ids.begin(), &proto::FileObject::id);
  auto missing = COPPICE_TRY(keep(ids));
  std::set<std::string> wanted{missing.begin(), missing.end()};
  for (auto& x : uncommitted_)
    wanted.erase(x.id());
  std::erase_if(xs, [&](auto& x) { return wanted.erase(x.id()) == 0; });
  if (xs.empty())
    return ok();
  if (!is_object_id(xs.front().id(), object_kind::chunk)) {
    // Send the tree last: requests may be reordered, and its pages must exist
    // first.
    std::vector<proto::FileObject> last;
    if (xs.size() > 2) {
      last.push_back(std::move(xs.back()));
      xs.pop_back();
    }
    COPPICE_TRY(send(std::move(xs)));
    return send(std::move(last));
  }
  return put_chunks(std::move(xs));
}

result<std::vector<std::string>>
object_writer::keep(const std::vector<std::string>& ids) {
  kept_.insert(kept_.end(), ids.begin(), ids.end());
  return touch(ids);
}

bool object_writer::has_space(uint64_t bytes) const {
  return bytes <= terms_.free_bytes();
}

result<> object_writer::check_space(uint64_t bytes) const {
  if (has_space(bytes))
    return ok();
  if (!how_->uploader.is_optional()) {
    proto::Request request;
    request.mutable_store_files()->set_wanted_bytes(bytes);
    std::ignore = ask({std::move(request)});
  }
  auto& why = terms_.why_full();
  return error{ec::storage_failure, !why.empty()
                                      ? why
                                      : "the store of files has space for only "
                                          + render_bytes(terms_.free_bytes())};
}

result<> object_writer::put_chunks(std::vector<proto::FileObject> xs) {
  uint64_t bytes = 0;
  for (auto& x : xs) {
    if (x.size() > chunk_bytes(UINT64_MAX))
      return store_has_changed();
    bytes += x.size();
  }
  if (!terms_.why_full().empty() && bytes > terms_.free_bytes())
    return check_space(bytes);
  sent_bytes_ += bytes;
  result<> done = ok();
  if (writes_to_bucket()) {
    done = upload(xs);
  } else if (terms_.takes_parts()) {
    auto most = is_relayed() ? max_message_data : small_chunk_bytes;
    auto large = std::stable_partition(
      xs.begin(), xs.end(), [most](auto& x) { return x.size() <= most; });
    done = send_in_parts(
      {std::make_move_iterator(large), std::make_move_iterator(xs.end())});
    xs.erase(large, xs.end());
  }
  return done ? send(std::move(xs)) : done;
}

result<> object_writer::send_in_parts(std::vector<proto::FileObject> xs) {
  auto requests = commit_requests(uncommitted_, is_relayed());
  std::ranges::move(part_requests(xs), std::back_inserter(requests));
  auto earlier = std::exchange(uncommitted_, std::move(xs));
  auto done = ask(std::move(requests));
  if (done)
    return ok();
  if (done.error().code != ec::not_found)
    return done.error();
  std::ranges::move(std::exchange(uncommitted_, {}),
                    std::back_inserter(earlier));
  return repeat_parts(earlier);
}

result<>
object_writer::repeat_parts(const std::vector<proto::FileObject>& xs) const {
  for (auto round = 1;; ++round) {
    auto done = ask(part_requests(xs));
    if (done)
      done = ask(commit_requests(xs, is_relayed()));
    if (done)
      return ok();
    if (done.error().code != ec::not_found || round == max_part_repeats)
      return done.error();
  }
}

uint32_t object_writer::chunk_bytes(uint64_t tree_bytes) const {
  auto is_large
    = writes_to_bucket()
      || (terms_.takes_parts()
          && (how_->is_node || tree_bytes > max_small_chunked_tree_bytes));
  return is_large ? large_chunk_bytes : max_message_data;
}

const proto::Bucket& object_writer::bucket() const {
  return terms_.has_folder() ? terms_.folder() : terms_.bucket();
}

bool object_writer::writes_to_bucket() const {
  return terms_.has_folder() ? bucket().folder() == how_->shared_folder
                             : terms_.has_bucket() && !how_->keys.empty();
}

bool object_writer::is_relayed() const {
  return (terms_.has_bucket() || terms_.has_folder()) && !writes_to_bucket();
}

result<std::vector<std::string>>
object_writer::touch(const std::vector<std::string>& ids) {
  auto replies = COPPICE_TRY(ask(touch_requests(ids)));
  std::vector<std::string> out;
  for (auto& x : replies)
    for (auto& id : x.store_files().missing())
      out.push_back(id);
  terms_ = replies.back().store_files();
  return out;
}

result<> object_writer::upload(std::vector<proto::FileObject>& xs) const {
  std::vector<s3::call> calls;
  for (auto& x : xs) {
    x.set_bucket(terms_.bucket_number());
    x.set_ticket_ms(terms_.ticket_ms());
    calls.push_back({.what = s3::call::verb::put,
                     .bucket = bucket(),
                     .target = s3::key_of(bucket(), x),
                     .data = x.data(),
                     .hash = std::string_view{x.id()}.substr(1)});
  }
  auto done = s3::run_calls(calls, how_->keys, how_->is_cancelled);
  for (auto& x : xs)
    x.clear_data();
  return done;
}

result<> object_writer::send(std::vector<proto::FileObject> xs) const {
  COPPICE_TRY(ask(store_requests(std::move(xs), is_relayed())));
  return ok();
}

result<std::vector<proto::Reply>>
object_writer::ask(std::vector<proto::Request> xs) const {
  for (auto& x : xs) {
    *x.mutable_store_files()->mutable_uploader() = how_->uploader;
    x.mutable_store_files()->set_upload(upload_);
  }
  return ask_all(*how_, std::move(xs));
}

} // namespace coppice
