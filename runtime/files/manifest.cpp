// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/files/manifest.hpp"

#include "runtime/files/file_object.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/text/size_text.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

constexpr auto too_large_text = " are more than the store takes at once (";

/// Size at which a page is full. Small, because each piece reads a whole page
/// to find its item.
constexpr size_t page_bytes = size_t{64} << 10;

/// A tree can list only a limited number of pages, so a manifest above this
/// size uses larger pages.
constexpr size_t long_manifest_bytes = size_t{192} << 20;

constexpr size_t large_page_bytes = size_t{240} << 10;

/// Maximum chunks in one entry of a page. A larger file continues in further
/// entries.
constexpr int entry_chunks = 1'000;

/// Cuts a tree into pages.
class page_writer {
public:
  explicit page_writer(size_t limit = page_bytes) : limit_(limit) {}

  /// Returns the page to add *bytes* to, starting a new page if the current one
  /// is full.
  proto::FilePage& room_for(size_t bytes) {
    if (bytes_ > 0 && bytes_ + bytes > limit_)
      end_page();
    bytes_ += bytes + 4;
    return page_;
  }

  result<std::vector<proto::FileObject>> finish() {
    if (bytes_ > 0)
      end_page();
    if (tree_.ByteSizeLong() > max_message_data)
      return error{ec::invalid_argument,
                   std::string{"the list is too long: at most "}
                     + (limit_ == page_bytes ? "200" : "700")
                     + " MiB are allowed"};
    out_.push_back(make_object(object_kind::tree, tree_.SerializeAsString()));
    return std::move(out_);
  }

private:
  void end_page() {
    out_.push_back(make_object(object_kind::page, page_.SerializeAsString()));
    tree_.add_pages(out_.back().id());
    if (page_.items_size() > 0)
      tree_.add_counts(static_cast<uint32_t>(page_.items_size()));
    page_.Clear();
    bytes_ = 0;
  }

  size_t limit_;
  proto::FileTree tree_;
  proto::FilePage page_;
  size_t bytes_ = 0;
  std::vector<proto::FileObject> out_;
};

} // namespace

bool is_valid_entry(const proto::FileEntry& x) {
  uint32_t last_place = 0;
  auto is_in_order = [&](auto& patch) {
    return std::exchange(last_place, patch.place()) < patch.place()
           && std::cmp_less(patch.place(), x.chunks_size());
  };
  if (!is_inner_path(x.path()) || x.mode() > 0777
      || !std::ranges::all_of(x.patches(), is_in_order))
    return false;
  auto chunks = static_cast<uint64_t>(x.chunks_size() - x.patches_size());
  if (x.kind() == proto::FileEntry::LINK)
    return chunks == 0 && !x.target().empty()
           && x.target().find('\0') == std::string::npos;
  if (x.kind() == proto::FileEntry::FOLDER)
    return chunks == 0;
  if (x.kind() != proto::FileEntry::FILE || chunks == 0)
    return x.kind() == proto::FileEntry::FILE && x.size() == 0;
  return x.chunk_bytes() <= large_chunk_bytes
         && x.size() > (chunks - 1) * x.chunk_bytes()
         && x.size() <= chunks * x.chunk_bytes();
}

error too_many_files() {
  return {ec::invalid_argument,
          "there are more than " + std::to_string(max_manifest_entries)
            + " files and folders; leave some out, or pack them with tar",
          error_cause::beyond_limits};
}

void sort_manifest(manifest& xs) {
  std::ranges::reverse(xs);
  std::ranges::stable_sort(xs, {}, &proto::FileEntry::path);
  auto are_twins = [](auto& x, auto& y) { return x.path() == y.path(); };
  xs.erase(std::unique(xs.begin(), xs.end(), are_twins), xs.end());
}

const proto::FileEntry* find_entry(const manifest& xs, std::string_view path) {
  auto i = std::ranges::lower_bound(
    xs, path, {}, [](auto& x) -> std::string_view { return x.path(); });
  return i != xs.end() && i->path() == path ? &*i : nullptr;
}

bool is_same_entry(const proto::FileEntry& x, const proto::FileEntry& y) {
  return x.kind() == y.kind() && x.mode() == y.mode()
         && x.target() == y.target() && x.written_ns() == y.written_ns()
         && std::ranges::equal(x.chunks(), y.chunks());
}

void copy_chunks(const proto::FileEntry& from, proto::FileEntry& to) {
  *to.mutable_chunks() = from.chunks();
  *to.mutable_patches() = from.patches();
  to.set_chunk_bytes(from.chunk_bytes());
}

void continue_entry(const proto::FileEntry& rest, proto::FileEntry& x) {
  x.mutable_chunks()->MergeFrom(rest.chunks());
  x.mutable_patches()->MergeFrom(rest.patches());
}

uint32_t chunk_size(const proto::FileEntry& x, int chunk) {
  auto left = x.size() - static_cast<uint64_t>(chunk) * x.chunk_bytes();
  return static_cast<uint32_t>(std::min<uint64_t>(left, x.chunk_bytes()));
}

proto::FileList::File describe_file(const proto::FileEntry& x) {
  proto::FileList::File out;
  out.set_path(to_valid_utf8(x.path()));
  out.set_kind(x.kind());
  out.set_mode(x.mode());
  out.set_size(x.size());
  out.set_target(to_valid_utf8(x.target()));
  return out;
}

proto::StoredTree measure(const manifest& xs) {
  proto::StoredTree out;
  for (auto& x : xs)
    if (x.kind() == proto::FileEntry::FILE) {
      out.set_files(out.files() + 1);
      out.set_bytes(out.bytes() + x.size());
    }
  return out;
}

result<> check_size(const manifest& xs, const proto::StoreFilesReply& limits) {
  auto max_bytes = limits.max_tree_bytes();
  auto bytes = measure(xs).bytes();
  if (bytes <= max_bytes)
    return ok();
  std::vector<const proto::FileEntry*> largest;
  for (auto& x : xs)
    if (x.size() > 0)
      largest.push_back(&x);
  std::ranges::stable_sort(largest, std::greater{}, &proto::FileEntry::size);
  largest.resize(std::min<size_t>(largest.size(), 3));
  auto names = join(largest, ", ", [](auto* x) {
    return in_quotes(x->path()) + " (" + render_bytes(x->size()) + ")";
  });
  return error{ec::invalid_argument,
               render_bytes(bytes) + too_large_text + render_bytes(max_bytes)
                 + (limits.is_total_limit() ? ", see files.max_total"
                                            : ", see files.max_size")
                 + "); the largest: " + names,
               error_cause::beyond_limits};
}

bool is_beyond_limits(const error& x) {
  return x.cause == error_cause::beyond_limits
         || x.cause == error_cause::missing_and_oversized_output;
}

bool mentions_limits(std::string_view stored_message) {
  return stored_message.contains(too_many_files().message)
         || stored_message.contains(too_large_text);
}

result<std::vector<proto::FileObject>> encode_tree(const manifest& xs) {
  if (xs.size() > max_manifest_entries)
    return too_many_files();
  size_t bytes = 0;
  for (auto& x : xs)
    bytes += x.ByteSizeLong();
  page_writer out{bytes > long_manifest_bytes ? large_page_bytes : page_bytes};
  for (auto part : xs) {
    google::protobuf::RepeatedPtrField<std::string> chunks;
    chunks.Swap(part.mutable_chunks());
    google::protobuf::RepeatedPtrField<proto::FileEntry::Patch> patches;
    patches.Swap(part.mutable_patches());
    auto next = chunks.begin();
    auto patch = patches.begin();
    do {
      for (; next != chunks.end() && part.chunks_size() < entry_chunks; ++next)
        part.add_chunks(std::move(*next));
      while (patch != patches.end() && part.patches_size() < entry_chunks)
        *part.add_patches() = *patch++;
      out.room_for(part.ByteSizeLong()).add_entries()->Swap(&part);
    } while (next != chunks.end());
  }
  return out.finish();
}

result<std::vector<proto::FileObject>>
encode_tree(const google::protobuf::RepeatedPtrField<std::string>& items) {
  page_writer out;
  for (auto& x : items)
    out.room_for(x.size()).add_items(x);
  return out.finish();
}

result<manifest> decode_manifest(const std::vector<std::string>& pages) {
  auto damaged = [](const std::string& why) {
    return error{ec::corrupt_store, "the stored list of files " + why};
  };
  manifest out;
  for (auto& bytes : pages) {
    proto::FilePage page;
    if (!page.ParseFromString(bytes) || page.items_size() > 0)
      return damaged("cannot be decoded");
    for (auto& x : *page.mutable_entries())
      if (x.path().empty() && !out.empty())
        continue_entry(x, out.back());
      else if (out.empty() || out.back().path() < x.path())
        out.push_back(std::move(x));
      else
        return damaged("is out of order");
    if (out.size() > max_manifest_entries)
      return damaged("is too long");
  }
  for (auto& x : out)
    if (!is_valid_entry(x))
      return damaged("has the invalid entry " + in_quotes(x.path()));
  return out;
}

} // namespace coppice
