// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/object_reader.hpp"

#include "files/chunk_cache.hpp"
#include "files/s3/calls.hpp"
#include "runtime/batch.hpp"
#include "runtime/files/file_object.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace coppice {

namespace {

/// Limit for one fetch. No batch of pages, or of chunks from a valid manifest,
/// is that large.
constexpr uint64_t max_fetch_bytes = uint64_t{256} << 20;

/// No valid tree has this many pages.
constexpr size_t max_tree_pages = 4'096;

/// Maximum bucket calls that a manager makes for one request, so that it
/// answers in time.
constexpr size_t max_relayed_calls = 64;

error unexpected_store_reply() {
  return {ec::protocol_violation, "the file store sent an unexpected reply"};
}

/// Returns whether the sender of *asked* reads *x* from its bucket.
bool is_read_directly(const proto::ReadFilesRequest& asked,
                      const proto::FilesHead& head,
                      const proto::FileObject& x) {
  if (x.bucket() == 0 || std::cmp_greater(x.bucket(), head.buckets_size()))
    return false;
  auto& folder = head.buckets(static_cast<int>(x.bucket() - 1)).folder();
  return folder.empty() ? asked.is_direct() : folder == asked.folder();
}

result<s3::call> make_bucket_get_call(const proto::ReadFilesReply& from,
                                      const proto::FileObject& x) {
  if (x.bucket() > static_cast<uint32_t>(from.head().buckets_size()))
    return unexpected_store_reply();
  auto& bucket = from.head().buckets(static_cast<int>(x.bucket() - 1));
  s3::call out{.bucket = bucket, .target = s3::key_of(bucket, x)};
  auto& now = from.current();
  if (now.name() == bucket.name() && bucket.folder().empty()
      && (now.endpoint() != bucket.endpoint()
          || now.region() != bucket.region()))
    out.former = std::exchange(out.bucket, now);
  return out;
}

/// Fetches objects, each once.
class object_fetch {
public:
  using object_map = std::map<std::string, std::string>;

  /// @param xs Its keys are the ids to fetch; its values receive the data.
  object_fetch(const file_access& how, object_map& xs) : how_(how), xs_(xs) {
    blank_.set_is_direct(!how.keys.empty());
    blank_.set_folder(how.shared_folder);
    blank_.set_knows_patches(true); // For 0.14.
  }

  result<> run() {
    for (auto& [id, data] : xs_)
      add_range(id, 0, 0);
    while (!ranges_.empty())
      COPPICE_TRY(fetch_queued_ranges());
    COPPICE_TRY(s3::run_calls(calls_, how_.keys, how_.is_cancelled));
    for (size_t i = 0; i < calls_.size(); ++i)
      *called_[i] = std::move(calls_[i].answer);
    return check();
  }

private:
  /// Asks for data from *offset* on, of which *bytes* are expected.
  void add_range(const std::string& id, size_t offset, size_t bytes) {
    if (ranges_.empty())
      room_ = batch_room{limit};
    if (room_.begins_batch(bytes))
      *ranges_.emplace_back().mutable_read_files() = blank_;
    auto& x = *ranges_.back().mutable_read_files()->add_ranges();
    x.set_id(id);
    x.set_offset(static_cast<uint32_t>(offset));
  }

  result<> fetch_queued_ranges() {
    auto asked = std::exchange(ranges_, {});
    auto replies = COPPICE_TRY(ask_all(how_, asked));
    for (size_t i = 0; i < asked.size(); ++i) {
      auto& ranges = asked[i].read_files().ranges();
      auto& response = replies[i].read_files();
      if (response.objects_size() != ranges.size())
        return unexpected_store_reply();
      for (auto j = 0; j < ranges.size(); ++j)
        COPPICE_TRY(take(ranges[j], response, j));
    }
    return ok();
  }

  result<> take(const proto::ReadFilesRequest::Range& range,
                const proto::ReadFilesReply& response, int place) {
    auto& x = response.objects(place);
    auto& data = xs_.at(range.id());
    auto [row, is_first] = rows_.try_emplace(range.id());
    if (is_first) {
      row->second.set_id(range.id());
      row->second.set_size(x.size());
      *row->second.mutable_sums() = x.sums();
      bytes_ += x.size();
    }
    if (bytes_ > max_fetch_bytes || x.size() != row->second.size()
        || range.offset() + x.data().size() > x.size())
      return object_is_damaged(range.id());
    if (is_read_directly(blank_, response.head(), x)) {
      calls_.push_back(COPPICE_TRY(make_bucket_get_call(response, x)));
      called_.push_back(&data);
      return ok();
    }
    data.resize(x.size());
    std::ranges::copy(x.data(), data.begin() + range.offset());
    // The first range of a request always fits in the reply, so empty data
    // means that the object is lost.
    if (place == 0 && x.data().empty())
      return ok();
    auto end = is_first ? x.size()
                        : std::min(x.size(), range.offset() + max_message_data);
    for (size_t at = range.offset() + x.data().size(); at < end;
         at += max_message_data)
      add_range(range.id(), at, std::min<size_t>(end - at, max_message_data));
    return ok();
  }

  result<> check() const {
    proto::Request report;
    for (auto& [id, data] : xs_)
      if (!is_whole(rows_.at(id), data))
        report.mutable_store_files()->add_damaged(id);
    if (!report.has_store_files())
      return ok();
    auto why = object_is_damaged(report.store_files().damaged(0));
    // If this fails, the next reader reports it.
    if (how_.is_node)
      how_.ask({report});
    return why;
  }

  static constexpr batch_limit limit{max_message_objects, max_message_data};

  const file_access& how_;
  object_map& xs_;
  /// A request without ranges.
  proto::ReadFilesRequest blank_;

  /// The sizes and checksums of the objects.
  std::map<std::string, proto::FileObject> rows_;
  uint64_t bytes_ = 0;
  std::vector<proto::Request> ranges_;
  batch_room room_{limit};
  std::vector<s3::call> calls_;
  /// Where the answer of each call belongs.
  std::vector<std::string*> called_;
};

/// Moves what the cache has from *missing* to *found*.
void take_cached(chunk_cache& cache, object_fetch::object_map& missing,
                 object_fetch::object_map& found) {
  std::erase_if(missing, [&](auto& x) {
    auto data = cache.get(x.first);
    return data && found.emplace(x.first, std::move(*data)).second;
  });
}

/// Fetches the objects in *missing*, and moves them to *found*.
result<> fetch_objects(const file_access& how,
                       object_fetch::object_map& missing,
                       object_fetch::object_map& found) {
  if (how.cache)
    take_cached(*how.cache, missing, found);
  COPPICE_TRY(object_fetch{how, missing}.run());
  if (how.cache && how.fills_cache)
    for (auto& [id, data] : missing)
      how.cache->put(id, data);
  found.merge(missing);
  return ok();
}

/// Does the same for those that no other thread is downloading.
result<> fetch_unclaimed(const file_access& how,
                         object_fetch::object_map& missing,
                         object_fetch::object_map& found) {
  chunk_cache::download download{*how.cache};
  object_fetch::object_map own;
  std::erase_if(missing, [&](auto& x) {
    return download.claim(x.first) && own.insert(x).second;
  });
  return fetch_objects(how, own, found);
}

result<std::vector<proto::FileTree>>
read_trees(const file_access& how, const std::vector<std::string>& ids) {
  auto all = COPPICE_TRY(read_objects(how, ids));
  std::vector<proto::FileTree> out(ids.size());
  for (size_t i = 0; i < ids.size(); ++i)
    if (!out[i].ParseFromString(all[i]))
      return object_is_damaged(ids[i]);
  return out;
}

} // namespace

result<std::vector<std::string>>
read_objects(const file_access& how, const std::vector<std::string>& ids) {
  object_fetch::object_map missing;
  object_fetch::object_map found;
  std::map<std::string_view, size_t> uses;
  for (auto& id : ids) {
    missing[id];
    ++uses[id];
  }
  if (how.cache && how.fills_cache) {
    take_cached(*how.cache, missing, found);
    while (!missing.empty() && !how.is_cancelled()) {
      how.cache->await_download(missing.begin()->first, how.is_cancelled);
      COPPICE_TRY(fetch_unclaimed(how, missing, found));
    }
  }
  COPPICE_TRY(fetch_objects(how, missing, found));
  std::vector<std::string> out;
  out.reserve(ids.size());
  for (auto& id : ids)
    out.push_back(--uses[id] == 0 ? std::move(found[id])
                                  : std::string{found[id]});
  return out;
}

result<std::vector<manifest>>
read_manifests(const file_access& how, const std::vector<std::string>& trees) {
  auto roots = COPPICE_TRY(read_trees(how, trees));
  std::vector<std::string> ids;
  for (auto& x : roots)
    ids.insert(ids.end(), x.pages().begin(), x.pages().end());
  // A tree may name the same page again and again.
  if (ids.size() > trees.size() + max_tree_pages)
    return too_many_files();
  std::vector<std::string> pages;
  for (auto at = ids.begin(); at != ids.end();) {
    auto n = std::min<ptrdiff_t>(ids.end() - at, max_message_objects);
    auto some = COPPICE_TRY(read_objects(how, {at, at + n}));
    std::ranges::move(some, std::back_inserter(pages));
    at += n;
  }
  std::vector<manifest> out;
  auto next = std::make_move_iterator(pages.begin());
  for (auto& x : roots) {
    out.push_back(COPPICE_TRY(decode_manifest({next, next + x.pages_size()})));
    next += x.pages_size();
  }
  return out;
}

bool needs_relay(const proto::ReadFilesRequest& x,
                 const proto::ReadFilesReply& reply) {
  return std::ranges::any_of(reply.objects(), [&](auto& y) {
    return is_chunk_file(y)
           || (y.bucket() != 0 && !is_read_directly(x, reply.head(), y));
  });
}

result<> relay_reads(const file_access& how, const proto::ReadFilesRequest& x,
                     proto::ReadFilesReply& reply, const chunk_source& chunks) {
  std::vector<s3::call> calls;
  std::vector<std::pair<proto::FileObject*, size_t>> wanted;
  auto room = max_message_data;
  for (auto i = 0; i < reply.objects_size(); ++i) {
    auto& object = *reply.mutable_objects(i);
    if (is_read_directly(x, reply.head(), object))
      continue;
    auto first = std::min(x.ranges(i).offset(), object.size());
    auto n = std::min(object.size() - first, room);
    // Checksums cover whole blocks, so a part of one costs as much as all of
    // it.
    if (is_chunk_file(object)
        && n < std::min(object.size() - first, max_message_data))
      continue;
    room -= n;
    if (is_chunk_file(object)) {
      object.set_data(COPPICE_TRY(chunks(object, first, n)));
    } else if (object.bucket() == 0) {
      object.mutable_data()->resize(std::min<size_t>(n, object.data().size()));
    } else if (n > 0 && calls.size() < max_relayed_calls) {
      auto call = COPPICE_TRY(make_bucket_get_call(reply, object));
      call.range = std::to_string(first) + '-' + std::to_string(first + n - 1);
      calls.push_back(std::move(call));
      wanted.emplace_back(&object, n);
    }
  }
  COPPICE_TRY(s3::run_calls(calls, how.keys, how.is_cancelled));
  for (size_t i = 0; i < calls.size(); ++i)
    if (!calls[i].is_missing)
      wanted[i].first->set_data(calls[i].answer.substr(0, wanted[i].second));
  return ok();
}

} // namespace coppice
