// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/chunk_cutter.hpp"

#include "files/file_changes.hpp"
#include "files/tree_placer.hpp"
#include "runtime/batch.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/os/files.hpp"
#include "runtime/text/spelling.hpp"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace coppice {

namespace {

/// Enough to keep a window of requests busy; two are in memory at a time.
constexpr batch_limit cut_batch_limit{max_message_objects,
                                      size_t{4} * large_chunk_bytes};

/// Unchanged parts of a file also end a batch, so that progress is reported.
constexpr uint64_t max_batch_file_bytes = uint64_t{64} * large_chunk_bytes;

} // namespace

result<chunk_cutter::batch> chunk_cutter::next() {
  batch out;
  for (batch_size size; at_ < order_.size()
                        && !size.has_reached(cut_batch_limit)
                        && out.file_bytes < max_batch_file_bytes;) {
    if (offset_ == entry().size()) {
      ++at_;
      offset_ = 0;
      continue;
    }
    auto chunk = chunk_at(offset_, entry().chunk_bytes(), entry().size());
    auto head_bytes = file().head ? file().head->bytes() : 0;
    if (offset_ == 0 || offset_ == head_bytes)
      COPPICE_TRY(open(offset_ < head_bytes ? file().head->file : file().from));
    auto before = out.objects.size();
    COPPICE_TRY(offset_ < head_bytes ? keep_head(chunk) : cut(chunk, out));
    if (out.objects.size() > before)
      size += {1, out.objects.back().size()};
    offset_ += chunk.size;
    out.file_bytes += chunk.size;
  }
  return out;
}

result<> chunk_cutter::cut(byte_range chunk, batch& out) {
  auto blocks = COPPICE_TRY(compare(chunk));
  std::string data;
  if (blocks == whole_chunk) {
    data = COPPICE_TRY(read(chunk));
  } else {
    data = patch_header(blocks);
    for (auto [offset, size] : ranges_of(blocks, chunk.size))
      data += COPPICE_TRY(read({chunk.offset + offset, size}));
    file().changes->keep_old(chunk, blocks, entry());
  }
  COPPICE_TRY(check_unchanged(chunk));
  if (blocks == 0)
    return ok();
  auto& id
    = out.objects.emplace_back(make_object(object_kind::chunk, std::move(data)))
        .id();
  if (blocks == whole_chunk)
    entry().add_chunks(id);
  else
    add_patch({&id, blocks, file().changes->sum_of(chunk)}, entry());
  return ok();
}

result<> chunk_cutter::keep_head(byte_range chunk) {
  auto& head = *file().head;
  auto& id = head.chunks[chunk.offset / head.chunk_bytes];
  auto is_same = [&] {
    if (auto& changes = file().changes; changes && changes->has_old(chunk))
      return changes->scan(fd_.get(), chunk)
             && changes->blocks_to_store(chunk) == 0;
    auto data = read(chunk);
    return data && is_intact(id, data.value());
  };
  if (chunk.size != head.chunk_bytes || !is_same()) {
    head.is_rewritten = true;
    return changed_error();
  }
  entry().add_chunks(id);
  return ok();
}

result<block_set> chunk_cutter::compare(byte_range chunk) {
  auto* changes = file().changes.get();
  if (!changes)
    return whole_chunk;
  // The size of chunks depends on `files.store`, which may have changed.
  if (changes->is_sparse_copy
        ? entry().chunk_bytes()
            != std::min<uint64_t>(changes->old_chunk_bytes(), entry().size())
        : changes->has_old(chunk) && !changes->scan(fd_.get(), chunk))
    return changed_error();
  return changes->blocks_to_store(chunk);
}

result<> chunk_cutter::open(const std::filesystem::path& path) {
  // O_NONBLOCK: the file may have been replaced by a FIFO since the scan.
  fd_ = unique_fd{::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC)};
  if (fd_)
    return ok();
  if (errno == ENOENT)
    return changed_error();
  return error{ec::invalid_argument, "cannot read " + in_quotes(entry().path())
                                       + ": " + std::strerror(errno)};
}

result<std::string> chunk_cutter::read(byte_range x) {
  auto data = read_part(fd_.get(), x.offset, x.size, entry().path());
  if (!data) // Unlike a full store, a read error is not worth a retry.
    return error{ec::invalid_argument, data.error().message};
  if (data.value().size() != x.size)
    return changed_error();
  if (file().changes)
    file().changes->record(x.offset, data.value());
  return data;
}

result<> chunk_cutter::check_unchanged(byte_range chunk) const {
  struct stat info{};
  if (::fstat(fd_.get(), &info) != 0)
    return changed_error();
  if (file().stamp.matches(info))
    return ok();
  if (!file().has_grown_to(stamp_of(info)))
    return changed_error();
  if (chunk.offset + chunk.size < entry().size())
    return ok();
  // Only reading the earlier chunks again shows that the file was appended to.
  auto earlier = chunks_of(entry());
  return count_same_chunks(fd_.get(), earlier) == earlier.size()
           ? result<>{ok()}
           : changed_error();
}

error chunk_cutter::changed_error() const {
  return {ec::conflict,
          in_quotes(entry().path()) + " changed while it was read"};
}

} // namespace coppice
