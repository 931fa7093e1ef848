// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/stored_logs.hpp"

#include "files/object_reader.hpp"
#include "files/object_writer.hpp"
#include "files/s3/calls.hpp"
#include "files/tree_writer.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/os/output_guard.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/output/output_end.hpp"
#include "runtime/text/strings.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace coppice {

namespace {

/// As much as one `LogRequest` reads, so that it needs at most two chunks.
constexpr uint32_t log_chunk_bytes = max_message_data;

constexpr size_t log_chunks_per_batch = 16;

/// Returns the path of the file that describes the streams of the output up to
/// *end*, from where the previous one ends. It holds a `LogReply` without data.
/// These paths sort after those of the output, which are numbers.
std::string path_of_streams(uint64_t end) {
  return fmt::format("streams-{:020}", end);
}

bool describes_streams(const proto::FileEntry& x) {
  return x.path() >= path_of_streams(0);
}

uint64_t offset_in_log(const proto::FileEntry& x) {
  return leading_number<uint64_t>(x.path()).value_or(0);
}

/// Uploads one log file.
class log_writer {
public:
  log_writer(const file_access& how, const attempt_key& key, int fd,
             const secret_store* secrets, const log_describer& describe)
    : how_(how),
      fd_(fd),
      secrets_(secrets),
      describe_(describe) {
    for (auto x = find_kept(fd, 0); x.from < x.to; x = find_kept(fd, x.to))
      parts_.push_back(x);
    attach_.set_id(to_string(key.task));
    attach_.set_attempt(key.attempt);
    attach_.set_log_size(parts_.empty() ? 0 : parts_.back().to);
    *attach_.mutable_uploader() = how.uploader;
  }

  result<> store(uint64_t max_bytes) {
    // Try a single request first. A store in a bucket rejects it.
    if (attach_.log_size() <= std::min<uint64_t>(max_bytes, small_chunk_bytes))
      if (auto done = store_packed(max_bytes);
          done || done.error().code != ec::invalid_argument)
        return done;
    auto to = COPPICE_TRY(object_writer::open(how_));
    auto& limits = to.limits();
    max_bytes = std::min(
      {max_bytes, limits.max_tree_bytes() / 100, limits.free_bytes()});
    if (max_bytes <= max_output_end)
      return ok();
    auto entries = last_parts(max_bytes);
    auto put = [&](auto& xs) { return to.put(std::exchange(xs, {})); };
    COPPICE_TRY(read_chunks(entries, max_bytes, put));
    auto tree = COPPICE_TRY(store_manifest(how_, entries));
    return attach(entries, tree, {});
  }

private:
  using objects = std::vector<proto::FileObject>;

  result<> store_packed(uint64_t max_bytes) {
    auto entries = last_parts(small_chunk_bytes);
    objects all;
    COPPICE_TRY(read_chunks(entries, max_bytes, [&](objects& xs) -> result<> {
      std::ranges::move(std::exchange(xs, {}), std::back_inserter(all));
      return ok();
    }));
    auto pages = COPPICE_TRY(encode_tree(entries));
    all.insert(all.end(), pages.begin(), pages.end());
    return attach(entries, all.back().id(), all);
  }

  /// Returns entries, without chunks, for the last *max_bytes* of the file.
  manifest last_parts(uint64_t max_bytes) const {
    manifest out;
    for (auto i = parts_.rbegin(); i != parts_.rend() && max_bytes > 0; ++i) {
      auto& x = out.emplace_back();
      x.set_size(std::min(i->to - i->from, max_bytes));
      x.set_path(fmt::format("{:020}", i->to - x.size()));
      x.set_mode(0600);
      x.set_chunk_bytes(log_chunk_bytes);
      max_bytes -= x.size();
    }
    sort_manifest(out);
    return out;
  }

  /// Appends the files that describe the streams of *entries*, unless the total
  /// would exceed *max_bytes*.
  /// @returns Their chunks.
  objects add_streams(manifest& entries, uint64_t max_bytes) const {
    objects out;
    auto all = entries;
    auto bytes = measure(entries).bytes();
    for (auto& x : entries) {
      auto end = offset_in_log(x) + x.size();
      for (auto at = offset_in_log(x); at < end;) {
        auto part = streams_from(at, std::min(end, at + log_chunk_bytes));
        auto data = part.SerializeAsString();
        if (bytes += data.size(); bytes > max_bytes)
          return {};
        at = part.next();
        auto& file = all.emplace_back();
        file.set_path(path_of_streams(at));
        file.set_size(data.size());
        file.set_mode(0600);
        file.set_chunk_bytes(log_chunk_bytes);
        out.push_back(make_object(object_kind::chunk, std::move(data)));
        file.add_chunks(out.back().id());
      }
    }
    entries = std::move(all);
    return out;
  }

  /// Describes the output from *begin* on: at least one byte, at most to *end*.
  proto::LogReply streams_from(uint64_t begin, uint64_t end) const {
    proto::LogReply out;
    out.mutable_data()->resize(end - begin);
    out.set_next(end);
    describe_(out);
    out.clear_data();
    if (out.next() <= begin) {
      out.set_next(end);
      out.mutable_streams()->set_is_incomplete(true);
    }
    return out;
  }

  /// Reads and masks the chunks of *entries*, adds the streams, and passes all
  /// chunks on in batches.
  template <class F>
  result<> read_chunks(manifest& entries, uint64_t max_bytes, F take) const {
    objects batch;
    for (auto& x : entries)
      for (uint64_t at = 0; at < x.size(); at += log_chunk_bytes) {
        if (batch.size() == log_chunks_per_batch)
          COPPICE_TRY(take(batch));
        auto offset = offset_in_log(x) + at;
        std::string data(std::min<uint64_t>(x.size() - at, log_chunk_bytes), 0);
        if (std::cmp_not_equal(::pread(fd_, data.data(), data.size(),
                                       static_cast<off_t>(offset)),
                               data.size()))
          return error{ec::invalid_argument, "the output cannot be read"};
        if (secrets_)
          secrets_->mask(data, fd_, offset);
        batch.push_back(make_object(object_kind::chunk, std::move(data)));
        x.add_chunks(batch.back().id());
      }
    for (auto& x : describe_ ? add_streams(entries, max_bytes) : objects{}) {
      if (batch.size() == log_chunks_per_batch)
        COPPICE_TRY(take(batch));
      batch.push_back(std::move(x));
    }
    return take(batch);
  }

  result<> attach(const manifest& entries, const std::string& tree,
                  const objects& packed) const {
    proto::Request request;
    auto& x = *request.mutable_attach_files() = attach_;
    *x.mutable_tree() = measure(entries);
    x.mutable_tree()->set_id(tree);
    x.mutable_objects()->Assign(packed.begin(), packed.end());
    COPPICE_TRY(send_one_request(how_, std::move(request)));
    return ok();
  }

  const file_access& how_;
  int fd_;
  const secret_store* secrets_;
  const log_describer& describe_;
  std::vector<kept_part> parts_;
  proto::AttachFilesRequest attach_;
};

/// Returns what *files* say about the output from *offset* on; an empty reply
/// if the log was stored without its streams.
result<proto::LogReply> read_streams(const file_access& how,
                                     const manifest& files, uint64_t offset) {
  proto::LogReply out;
  auto file = std::ranges::upper_bound(files, path_of_streams(offset), {},
                                       &proto::FileEntry::path);
  if (file == files.end() || file->chunks_size() != 1)
    return out;
  auto chunks = COPPICE_TRY(read_objects(how, {file->chunks(0)}));
  if (!out.ParseFromString(chunks.front()) || out.next() <= offset)
    out.Clear();
  return out;
}

} // namespace

result<> store_log(file_access how, const attempt_key& key,
                   const std::filesystem::path& file,
                   const secret_store* secrets, const log_describer& describe) {
  proto::Request query;
  query.mutable_outputs()->set_id(to_string(key.task));
  query.mutable_outputs()->set_log_attempt(key.attempt);
  auto reply = send_one_request(how, std::move(query));
  if (!reply) // The task may have left the history.
    return reply.error().code == ec::not_found ? result<>{ok()} : reply.error();
  auto& terms = reply.value().outputs();
  const unique_fd fd{::open(file.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!fd)
    return error{ec::invalid_argument, "the output cannot be opened"};
  if (terms.free_log_bytes() <= max_output_end)
    return ok();
  how.uploader.set_product(terms.product());
  how.uploader.set_is_optional(true);
  auto done = log_writer{how, key, fd.get(), secrets, describe}.store(
    terms.free_log_bytes());
  auto is_full = !done && done.error().code == ec::storage_failure
                 && !s3::is_bucket_error(done.error());
  return is_full ? ok() : done;
}

result<proto::LogReply> read_stored_log(const file_access& how,
                                        const proto::StoredLog& log,
                                        const proto::LogRequest& what) {
  auto trees = COPPICE_TRY(read_manifests(how, {log.tree().id()}));
  auto& parts = trees.front();
  auto part = std::ranges::find_if(parts, [&](auto& x) {
    return !describes_streams(x) && offset_in_log(x) + x.size() > what.offset();
  });
  auto from = what.offset();
  std::string data;
  proto::LogReply out;
  if (part != parts.end()) {
    from = std::max(from, offset_in_log(*part));
    auto at = from - offset_in_log(*part);
    auto limit = what.limit() == 0 ? log_chunk_bytes : what.limit();
    auto size = std::min<uint64_t>({limit, log_chunk_bytes, part->size() - at});
    if (what.wants_streams()) {
      out = COPPICE_TRY(read_streams(how, parts, from));
      if (out.has_streams())
        size = std::min(size, out.next() - from);
    }
    auto chunk_at = [&](uint64_t x) {
      return part->chunks().begin() + static_cast<int>(x / part->chunk_bytes());
    };
    auto chunks = COPPICE_TRY(
      read_objects(how, {chunk_at(at), std::next(chunk_at(at + size - 1))}));
    for (auto& x : chunks)
      data += x;
    data = data.substr(std::min(at % part->chunk_bytes(), data.size()), size);
  }
  out.set_is_stored(true);
  out.set_attempt(log.attempt());
  out.set_left_out(from - what.offset());
  out.set_next(from + data.size());
  out.set_size(log.size());
  out.set_complete(out.next() >= log.size());
  out.set_data(std::move(data));
  return out;
}

} // namespace coppice
