// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/lmdb/tree_walk.hpp"

#include <utility>

namespace coppice {

// -- page_reader --------------------------------------------------------------

page_reader::page_reader(const lmdb_file& file, const lmdb_pages::head& head)
  : file_(&file),
    page_bytes_(head.page_bytes),
    last_page_(head.last_page),
    is_page_used_(file.size / head.page_bytes) {
  // nop
}

result<> page_reader::take(uint64_t number) {
  if (number < lmdb_pages::first_page || number > last_page_)
    return bad_page(number, "does not exist");
  if (number >= is_page_used_.size())
    return ok();
  if (is_page_used_[number])
    return bad_page(number, "is used twice");
  is_page_used_[number] = true;
  return ok();
}

result<std::string> page_reader::read(uint64_t number, size_t bytes) const {
  if (number >= is_page_used_.size()
      || bytes > (is_page_used_.size() - number) * page_bytes_)
    return file_is_damaged(file_->name, "it is shorter than its header says");
  return file_->read(number * page_bytes_, bytes);
}

result<std::string> page_reader::read_page(uint64_t number) {
  COPPICE_TRY(take(number));
  return read(number, page_bytes_);
}

result<std::string> page_reader::read_value(uint64_t number, size_t bytes) {
  auto size = lmdb_pages::header_bytes + bytes;
  auto all = read(number, size);
  if (!all)
    return all;
  auto count = lmdb_pages::decode_overflow(all.value(), number);
  if (!count || *count * page_bytes_ < size
      || *count > is_page_used_.size() - number)
    return bad_page(number, "is invalid");
  for (uint64_t i = 0; i < *count; ++i)
    COPPICE_TRY(take(number + i));
  all.value().erase(0, lmdb_pages::header_bytes);
  return all;
}

error page_reader::bad_page(uint64_t number, const char* what) const {
  return file_is_damaged(file_->name,
                         "page " + std::to_string(number) + ' ' + what);
}

error page_reader::wrong_row_count_error() const {
  return file_is_damaged(file_->name, "a table has the wrong number of rows");
}

// -- tree_walk ----------------------------------------------------------------

tree_walk::tree_walk(page_reader& pages, const lmdb_pages::tree& tree,
                     const visitor& f)
  : pages_(&pages),
    tree_(tree),
    visit_(&f),
    order_({}, tree.flags) {
  // nop
}

result<std::optional<std::string>> tree_walk::run(std::string_view from,
                                                  size_t bytes) {
  from_ = from;
  room_ = bytes;
  if (tree_.root != lmdb_pages::no_page)
    COPPICE_TRY(visit_page(tree_.root, 1, {}));
  // The table changes between steps, so only a complete walk can check the row
  // count.
  if (from.empty() && !rest_ && rows_ != tree_.rows)
    return pages_->wrong_row_count_error();
  return std::move(rest_);
}

// NOLINTNEXTLINE(misc-no-recursion): `decode_tree` limits the depth.
result<> tree_walk::visit_page(uint64_t number, unsigned depth,
                               key_range range) {
  auto page = COPPICE_TRY(pages_->read_page(number));
  auto is_leaf = depth == tree_.depth;
  auto nodes = lmdb_pages::decode_page(page, number, is_leaf);
  if (!nodes)
    return pages_->bad_page(number, "is invalid");
  auto& xs = *nodes;
  if (!are_in_order(xs, is_leaf, range))
    return pages_->bad_page(number, "has keys that are out of order");
  for (size_t i = 0; i < xs.size() && !rest_; ++i) {
    key_range below{i == 0 ? range.lower : xs[i].key,
                    i + 1 == xs.size() ? range.upper : xs[i + 1].key};
    if (!below.upper.empty() && !order_.is_before(from_, below.upper))
      continue;
    COPPICE_TRY(is_leaf ? visit_row(xs[i])
                        : visit_page(xs[i].page.value_or(0), depth + 1, below));
  }
  return ok();
}

result<> tree_walk::visit_row(lmdb_pages::node x) {
  if (order_.is_before(x.key, from_))
    return ok();
  if (bytes_ > room_) {
    rest_ = x.key;
    return ok();
  }
  ++rows_;
  bytes_ += lmdb_pages::header_bytes + x.key.size() + x.value_bytes;
  if (!x.page)
    return (*visit_)(x);
  auto value = COPPICE_TRY(pages_->read_value(*x.page, x.value_bytes));
  x.value = value;
  return (*visit_)(x);
}

bool tree_walk::are_in_order(const std::vector<lmdb_pages::node>& xs,
                             bool is_leaf, key_range range) const {
  // A branch ignores its first key.
  size_t first = is_leaf ? 0 : 1;
  for (auto i = first; i < xs.size(); ++i) {
    auto key = xs[i].key;
    if (key.empty()
        || (order_.has_integer_keys && key.size() != sizeof(uint64_t))
        || (i == first ? order_.is_before(key, range.lower)
                       : !order_.is_before(xs[i - 1].key, key))
        || (!range.upper.empty() && !order_.is_before(key, range.upper)))
      return false;
  }
  return true;
}

} // namespace coppice
