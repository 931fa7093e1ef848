// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/tree_writer.hpp"

#include "files/chunk_cache.hpp"
#include "files/chunk_cutter.hpp"
#include "files/hash_cache.hpp"
#include "files/object_writer.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/flow/reuse_key.hpp"
#include "runtime/text/size_text.hpp"

#include <algorithm>
#include <future>
#include <set>
#include <utility>

namespace coppice {

namespace {

/// With more small files, the order in which they are stored matters.
constexpr size_t many_small_files = 5'000;

manifest entries_of_scan(const std::vector<scanned_file>& xs) {
  manifest out(xs.size());
  std::ranges::transform(xs, out.begin(), &scanned_file::entry);
  return out;
}

uint32_t fit_chunk_bytes(uint32_t chunk_bytes, const proto::FileEntry& x) {
  return static_cast<uint32_t>(std::min<uint64_t>(chunk_bytes, x.size()));
}

/// Returns the files that have no chunks yet, and sets the size of these.
file_order plan_chunks(manifest& xs, uint32_t chunk_bytes) {
  file_order out;
  for (size_t i = 0; i < xs.size(); ++i)
    if (auto& x = xs[i]; x.size() > 0 && x.chunks().empty()) {
      x.set_chunk_bytes(fit_chunk_bytes(chunk_bytes, x));
      out.push_back(i);
    }
  return out;
}

/// Orders many small files by their hashes, which are the keys of their rows.
/// In any other order, each file would make the managers rewrite several pages.
result<file_order> upload_order(const std::vector<scanned_file>& xs,
                                file_order unread, manifest& entries) {
  file_order small;
  file_order others;
  for (auto i : unread)
    (entries[i].size() <= small_chunk_bytes ? small : others).push_back(i);
  if (small.size() < many_small_files)
    return unread;
  chunk_cutter hasher{xs, small, entries};
  auto batch = hasher.next();
  while (batch && batch.value().file_bytes > 0)
    batch = hasher.next();
  if (!batch)
    return batch.error();
  std::ranges::sort(small, {},
                    [&](size_t i) -> auto& { return entries[i].chunks(0); });
  for (auto i : small)
    entries[i].clear_chunks();
  small.insert(small.end(), others.begin(), others.end());
  return small;
}

result<std::string> put_tree(object_writer& to,
                             result<std::vector<proto::FileObject>> pages) {
  if (!pages)
    return pages.error();
  auto id = pages.value().back().id();
  COPPICE_TRY(to.put(std::move(pages.value())));
  return id;
}

result<> put_chunks(const file_access& how, object_writer& to,
                    chunk_cutter& from, uint64_t all_bytes) {
  auto read = [&] {
    auto out = from.next();
    // The next attempt, or the next job of its run, may need them here.
    if (out && how.cache && how.fills_cache
        && all_bytes <= how.cache->max_bytes())
      for (auto& x : out.value().objects)
        if (x.size() > small_chunk_bytes)
          how.cache->put(x.id(), x.data());
    return out;
  };
  uint64_t done = 0;
  auto batch = read();
  while (batch && batch.value().file_bytes > 0) {
    how.on_progress(done, all_bytes);
    done += batch.value().file_bytes;
    // Read and hash the next batch during the upload, if a thread is available.
    auto next = std::async(read);
    COPPICE_TRY(to.put_unflushed(std::move(batch.value().objects)));
    batch = next.get();
  }
  return batch ? to.flush() : batch.error();
}

/// Gives the files their cached chunks, if the store still has all of them.
result<> take_cached_chunks(object_writer& to,
                            const std::vector<scanned_file>& xs,
                            hash_cache& hashes, uint32_t chunk_bytes,
                            manifest& entries) {
  file_order found;
  std::vector<std::string> ids;
  for (size_t i = 0; i < xs.size(); ++i) {
    auto& x = entries[i];
    auto* known
      = x.size() > 0 && x.chunks().empty() ? hashes.find(xs[i]) : nullptr;
    if (!known || known->chunk_bytes() != fit_chunk_bytes(chunk_bytes, x))
      continue;
    copy_chunks(*known, x);
    ids.insert(ids.end(), x.chunks().begin(), x.chunks().end());
    found.push_back(i);
  }
  if (found.empty())
    return ok();
  auto missing = COPPICE_TRY(to.keep(ids));
  const std::set<std::string> lost{missing.begin(), missing.end()};
  for (auto i : found)
    if (std::ranges::any_of(entries[i].chunks(),
                            [&](auto& id) { return lost.contains(id); }))
      entries[i].clear_chunks();
  return ok();
}

result<manifest> put_contents(const file_access& how, object_writer& to,
                              const std::vector<scanned_file>& xs,
                              hash_cache* hashes, bool is_one_input) {
  auto entries = entries_of_scan(xs);
  auto chunk_bytes
    = to.chunk_bytes(is_one_input ? measure(entries).bytes() : UINT64_MAX);
  COPPICE_TRY(check_size(entries, to.limits()));
  if (hashes)
    COPPICE_TRY(take_cached_chunks(to, xs, *hashes, chunk_bytes, entries));
  auto unread = plan_chunks(entries, chunk_bytes);
  uint64_t unread_bytes = 0;
  for (auto i : unread)
    unread_bytes += entries[i].size();
  auto order = COPPICE_TRY(upload_order(xs, unread, entries));
  chunk_cutter cutter{xs, std::move(order), entries};
  if (auto okay = put_chunks(how, to, cutter, unread_bytes); !okay) {
    if (okay.error().code == ec::storage_failure)
      okay.error().message
        += " (the files total " + render_bytes(measure(entries).bytes()) + ')';
    return okay.error();
  }
  if (hashes) {
    for (auto i : unread)
      hashes->add(xs[i], entries[i]);
    hashes->save();
  }
  return entries;
}

} // namespace

result<stored_files> store_files(const file_access& how,
                                 const std::vector<scanned_file>& xs,
                                 hash_cache* hashes) {
  auto to = COPPICE_TRY(object_writer::open(how));
  auto entries = COPPICE_TRY(put_contents(how, to, xs, hashes, true));
  stored_files out{measure(entries)};
  out.tree.set_id(COPPICE_TRY(put_tree(to, encode_tree(entries))));
  out.sent_bytes = to.sent_bytes();
  out.entries = std::move(entries);
  return out;
}

result<manifest> store_contents(const file_access& how,
                                const std::vector<scanned_file>& xs,
                                hash_cache* hashes) {
  auto to = COPPICE_TRY(object_writer::open(how));
  return put_contents(how, to, xs, hashes, false);
}

std::optional<proto::AttachFilesRequest>
pack_small_files(const std::vector<scanned_file>& xs) {
  if (xs.size() > 32)
    return std::nullopt;
  auto entries = entries_of_scan(xs);
  proto::AttachFilesRequest out;
  *out.mutable_tree() = measure(entries);
  if (out.tree().bytes() > max_message_data / 4)
    return std::nullopt;
  auto unread = plan_chunks(entries, max_message_data);
  auto chunks = chunk_cutter{xs, std::move(unread), entries}.next();
  auto pages = chunks ? encode_tree(entries) : chunks.error();
  if (!pages)
    return std::nullopt;
  out.mutable_tree()->set_id(pages.value().back().id());
  out.mutable_tree()->set_content(digest_files(entries));
  for (auto* some : {&chunks.value().objects, &pages.value()})
    for (auto& x : *some)
      *out.add_objects() = std::move(x);
  return out;
}

result<std::string> store_manifest(const file_access& how, const manifest& xs) {
  auto to = COPPICE_TRY(object_writer::open(how));
  return put_tree(to, encode_tree(xs));
}

result<> store_items(const file_access& how, proto::Split& x) {
  auto to = COPPICE_TRY(object_writer::open(how));
  auto id = COPPICE_TRY(put_tree(to, encode_tree(x.items())));
  x.set_stored_items(id);
  x.set_count(static_cast<uint32_t>(x.items_size()));
  x.clear_items();
  return ok();
}

} // namespace coppice
