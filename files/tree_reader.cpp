// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/tree_reader.hpp"

#include "files/object_reader.hpp"
#include "runtime/files/file_object.hpp"

#include <algorithm>
#include <type_traits>
#include <utility>

namespace coppice {

namespace {

/// Encoded size of the objects beyond which all are dropped from memory.
constexpr size_t max_decoded_bytes = size_t{4} << 20;

} // namespace

path_range paths_below(const std::string& folder) {
  static_assert('/' + 1 == '0');
  return {folder + '/', folder + '0'};
}

template <class T>
result<std::vector<std::shared_ptr<const T>>>
tree_reader::load(const file_access& how, const std::vector<std::string>& ids) {
  constexpr auto kind = std::is_same_v<T, proto::FileTree> ? object_kind::tree
                                                           : object_kind::page;
  std::vector<std::shared_ptr<const T>> out;
  std::vector<std::string> missing;
  std::unique_lock guard{lock_};
  for (auto& id : ids) {
    if (!is_object_id(id, kind))
      return object_is_damaged(id);
    auto known = objects_.find(id);
    out.push_back(known == objects_.end()
                    ? nullptr
                    : std::static_pointer_cast<const T>(known->second));
    if (!out.back())
      missing.push_back(id);
  }
  if (missing.empty())
    return out;
  guard.unlock();
  auto fetched = COPPICE_TRY(read_objects(how, missing));
  guard.lock();
  if (bytes_ > max_decoded_bytes) {
    objects_.clear();
    bytes_ = 0;
  }
  auto data = fetched.begin();
  for (size_t i = 0; i < ids.size(); ++i) {
    if (out[i])
      continue;
    auto decoded = std::make_shared<T>();
    bytes_ += data->size() + ids[i].size();
    if (!decoded->ParseFromString(*data++))
      return object_is_damaged(ids[i]);
    objects_[ids[i]] = out[i] = std::move(decoded);
  }
  return out;
}

template <class T>
result<std::shared_ptr<const T>>
tree_reader::load_one(const file_access& how, const std::string& id) {
  auto all = COPPICE_TRY(load<T>(how, {id}));
  return std::move(all.front());
}

result<int> tree_reader::find_page(const file_access& how,
                                   const proto::FileTree& root,
                                   const std::string& path) {
  auto out = 0;
  for (auto low = 0, high = path.empty() ? 0 : root.pages_size();
       high - low > 1;) {
    auto middle = low + (high - low) / 2;
    // Go back over the pages that continue the chunks of a large file.
    auto at = middle;
    std::string first;
    for (; at > low; --at) {
      auto page = COPPICE_TRY(load_one<proto::FilePage>(how, root.pages(at)));
      first = page->entries().empty() ? "" : page->entries(0).path();
      if (!first.empty())
        break;
    }
    if (first > path) {
      high = at;
    } else {
      low = middle;
      out = first.empty() ? out : at;
    }
  }
  return out;
}

result<manifest> tree_reader::entries(const file_access& how,
                                      const std::string& tree,
                                      const path_range& range) {
  auto root = COPPICE_TRY(load_one<proto::FileTree>(how, tree));
  auto at = COPPICE_TRY(find_page(how, *root, range.first));
  manifest out;
  for (auto is_past = false; !is_past && at < root->pages_size(); ++at) {
    auto page = COPPICE_TRY(load_one<proto::FilePage>(how, root->pages(at)));
    for (auto& x : page->entries()) {
      is_past = !range.end.empty() && x.path() >= range.end;
      if (is_past)
        break;
      if (x.path().empty() && !out.empty())
        continue_entry(x, out.back());
      else if (!out.empty() && x.path() <= out.back().path())
        return object_is_damaged(tree);
      else if (x.path() >= range.first)
        out.push_back(x);
    }
    if (out.size() > max_manifest_entries || page->items_size() > 0)
      return object_is_damaged(tree);
  }
  if (!std::ranges::all_of(out, is_valid_entry))
    return object_is_damaged(tree);
  return out;
}

result<std::string> tree_reader::item(const file_access& how,
                                      const std::string& tree,
                                      uint32_t number) {
  auto root = COPPICE_TRY(load_one<proto::FileTree>(how, tree));
  auto at = 0;
  for (; at < root->counts_size() && number >= root->counts(at); ++at)
    number -= root->counts(at);
  if (at >= std::min(root->counts_size(), root->pages_size()))
    return error{ec::invalid_argument, "the stored list has too few items"};
  auto page = COPPICE_TRY(load_one<proto::FilePage>(how, root->pages(at)));
  if (number >= static_cast<uint32_t>(page->items_size()))
    return object_is_damaged(root->pages(at));
  return page->items(static_cast<int>(number));
}

result<> tree_reader::prefetch(const file_access& how,
                               const std::vector<std::string>& trees) {
  auto roots = COPPICE_TRY(load<proto::FileTree>(how, trees));
  std::vector<std::string> pages;
  for (auto& root : roots)
    if (root->pages_size() == 1)
      pages.push_back(root->pages(0));
  COPPICE_TRY(load<proto::FilePage>(how, pages));
  return ok();
}

} // namespace coppice
