// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/object_writer.hpp"

#include "files/s3/calls.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/files/store_requests.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace coppice {

result<object_writer> object_writer::open(const file_access& how) {
  object_writer out{how};
  if (auto asked = out.touch({}); !asked)
    return asked.error();
  return out;
}

result<> object_writer::put(std::vector<proto::FileObject> xs) {
  // Nothing names them before the end, which may be far off.
  if (clock::now() - kept_at_
      > std::chrono::milliseconds{terms_.grace_ms() / 2}) {
    kept_at_ = clock::now();
    if (auto asked = touch(kept_); !asked)
      return asked.error();
  }
  std::vector<std::string> ids(xs.size());
  std::ranges::transform(xs, ids.begin(), &proto::FileObject::id);
  auto missing = touch(ids);
  if (!missing)
    return missing.error();
  kept_.insert(kept_.end(), ids.begin(), ids.end());
  std::set<std::string> wanted{missing.value().begin(), missing.value().end()};
  std::erase_if(xs, [&](auto& x) { return wanted.erase(x.id()) == 0; });
  if (xs.empty())
    return ok();
  if (!is_object_id(xs.front().id(), object_kind::chunk)) {
    // Requests may overtake each other, and the tree needs its pages.
    std::vector<proto::FileObject> last;
    if (xs.size() > 2) {
      last.push_back(std::move(xs.back()));
      xs.pop_back();
    }
    auto sent = send(std::move(xs));
    return sent ? send(std::move(last)) : sent;
  }
  if (xs.front().size() > chunk_bytes())
    return error{ec::overloaded, "files.store has changed during the transfer"};
  for (auto& x : xs)
    sent_bytes_ += x.size();
  auto uploaded = writes_to_bucket() ? upload(xs) : ok();
  return uploaded ? send(std::move(xs)) : uploaded;
}

uint32_t object_writer::chunk_bytes() const {
  return writes_to_bucket() ? bucket_chunk_bytes : max_message_data;
}

bool object_writer::writes_to_bucket() const {
  return terms_.has_bucket() && !how_->keys.empty();
}

result<std::vector<std::string>>
object_writer::touch(const std::vector<std::string>& ids) {
  auto replies = ask_all(*how_, touch_requests(ids));
  if (!replies)
    return replies.error();
  std::vector<std::string> out;
  for (auto& x : replies.value())
    for (auto& id : x.store_files().missing())
      out.push_back(id);
  terms_ = replies.value().back().store_files();
  return out;
}

result<> object_writer::upload(std::vector<proto::FileObject>& xs) const {
  std::vector<s3::call> calls;
  for (auto& x : xs) {
    x.set_bucket(terms_.bucket_number());
    x.set_ticket_ms(terms_.ticket_ms());
    calls.push_back({.what = s3::call::verb::put,
                     .bucket = terms_.bucket(),
                     .target = s3::key_of(terms_.bucket(), x),
                     .data = x.data(),
                     .hash = std::string_view{x.id()}.substr(1)});
  }
  auto done = s3::run_calls(calls, how_->keys, how_->is_cancelled);
  for (auto& x : xs)
    x.clear_data();
  return done;
}

result<> object_writer::send(std::vector<proto::FileObject> xs) const {
  auto is_relayed = terms_.has_bucket() && !writes_to_bucket();
  auto replies = ask_all(*how_, store_requests(std::move(xs), is_relayed));
  return replies ? result<>{ok()} : replies.error();
}

} // namespace coppice
