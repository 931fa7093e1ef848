// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/files/rank_merge.hpp"

#include "runtime/files/input_update.hpp"
#include "runtime/stable_hash.hpp"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

namespace coppice {

namespace {

constexpr std::string_view ranks_prefix = ".ranks/";

std::string prefix_of_rank(uint32_t rank) {
  return std::string{ranks_prefix} + std::to_string(rank) + '/';
}

uint64_t version_of_entry(const proto::FileEntry& x) {
  auto text = std::to_string(x.kind()) + x.target();
  for (auto& chunk : x.chunks())
    text += chunk;
  return stable_hash(text) | 1;
}

proto::FileEntry removed_entry(const std::string& path) {
  proto::FileEntry out;
  out.set_path(path);
  out.set_kind(proto::FileEntry::FOLDER);
  out.set_change(proto::FileEntry::REMOVED);
  return out;
}

/// Returns the entry of *xs* that leaves no place for *x*: one above it that is
/// no folder, or a different one at its path.
const proto::FileEntry* find_obstacle(const manifest& xs,
                                      const proto::FileEntry& x) {
  const std::string_view path = x.path();
  for (auto end = path.find('/'); end != path.npos;
       end = path.find('/', end + 1))
    if (auto* above = find_entry(xs, path.substr(0, end));
        above && above->kind() != proto::FileEntry::FOLDER)
      return above;
  auto* twin = find_entry(xs, path);
  return has_same_content(twin, &x) ? nullptr : twin;
}

void append_entries(manifest xs, manifest& out) {
  if (xs.empty())
    return;
  out.insert(out.end(), std::move_iterator{xs.begin()},
             std::move_iterator{xs.end()});
  sort_manifest(out);
}

} // namespace

manifest mark_changes(const manifest& began, manifest files) {
  manifest removed;
  for (auto& x : began)
    if (!find_entry(files, x.path()))
      removed.emplace_back(removed_entry(x.path()))
        .set_began_as(version_of_entry(x));
  for (auto& x : files) {
    auto* old = find_entry(began, x.path());
    x.set_began_as(old ? version_of_entry(*old) : 0);
    if (!has_same_content(old, &x) || old->written_ns() != x.written_ns()
        || old->mode() != x.mode())
      x.set_change(proto::FileEntry::WRITTEN);
  }
  append_entries(std::move(removed), files);
  return files;
}

void rank_merge::add(const manifest& part) {
  for (auto& x : part) {
    auto& known
      = versions_[x.path()].try_emplace(x.began_as(), x).first->second;
    if (known.change() == proto::FileEntry::UNCHANGED
        && x.change() != proto::FileEntry::UNCHANGED)
      known = x;
  }
}

manifest rank_merge::files_of(const manifest& part) const {
  manifest out;
  for (auto& [path, versions] : versions_) {
    auto* own = find_entry(part, path);
    auto known = versions.find(own ? own->began_as() : 0);
    if (known == versions.end())
      continue;
    auto is_own = own && own->change() != proto::FileEntry::UNCHANGED;
    auto x = is_own ? *own : known->second;
    if (x.change() == proto::FileEntry::REMOVED || find_obstacle(out, x))
      continue;
    // Each rank has numbered its hard links by itself.
    x.set_link_group(own && own->change() == x.change() ? own->link_group()
                                                        : 0);
    x.clear_began_as();
    x.clear_change();
    out.push_back(std::move(x));
  }
  return out;
}

void add_rank_outputs(uint32_t rank, manifest files, manifest& outputs) {
  manifest added;
  for (auto& x : files) {
    while (auto* taken = find_obstacle(outputs, x))
      x.mutable_path()->insert(taken->path().size(),
                               ".rank" + std::to_string(rank));
    if (!find_entry(outputs, x.path()))
      added.push_back(std::move(x));
  }
  append_entries(std::move(added), outputs);
}

manifest pack_rank_files(uint32_t rank, const manifest& files,
                         const manifest& first) {
  manifest out;
  for (auto& x : first)
    if (!find_entry(files, x.path()))
      out.push_back(removed_entry(x.path()));
  for (auto& x : files)
    if (auto* y = find_entry(first, x.path());
        !y || !is_same_entry(x, *y) || x.link_group() != y->link_group())
      out.push_back(x);
  for (auto& x : out)
    x.mutable_path()->insert(0, prefix_of_rank(rank));
  return out;
}

manifest unpack_rank_files(uint32_t rank, manifest checkpoint) {
  manifest own;
  for (auto prefix = prefix_of_rank(rank); auto& x : checkpoint)
    if (x.path().starts_with(prefix))
      own.emplace_back(x).mutable_path()->erase(0, prefix.size());
  append_entries(std::move(own), checkpoint);
  std::erase_if(checkpoint, [](auto& x) {
    return x.path().starts_with(ranks_prefix)
           || x.change() == proto::FileEntry::REMOVED;
  });
  return checkpoint;
}

} // namespace coppice
