// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/tables/table_view.hpp"

#include "runtime/invariant.hpp"

#include <string>
#include <utility>

namespace coppice {

namespace {

constexpr size_t max_key_bytes = 511;

bool is_key(std::string_view x) {
  return !x.empty() && x.size() <= max_key_bytes;
}

error bad_key(table where, std::string_view key) {
  return {ec::invalid_argument, "a key of " + std::to_string(key.size())
                                  + " bytes for the table '" + to_string(where)
                                  + "'; it takes 1 to "
                                  + std::to_string(max_key_bytes)};
}

} // namespace

// -- table_view: modifiers ----------------------------------------------------

// Refused here, because LMDB would refuse the key only when the overlay is
// flushed: again and again, with nobody to tell.

void table_view::put(table where, std::string_view key,
                     std::string_view value) {
  if (!is_key(key))
    return fail(bad_key(where, key));
  layers_.active->put(where, key, value);
}

void table_view::insert_new(table where, std::string_view key,
                            std::string_view value) {
  if (!is_key(key))
    return fail(bad_key(where, key));
  COPPICE_AUDIT(!get(where, key));
  layers_.active->insert_new(where, key, value);
}

void table_view::erase(table where, std::string_view key) {
  if (!is_key(key))
    return fail(bad_key(where, key));
  layers_.active->erase(where, key);
}

// -- table_view: properties ---------------------------------------------------

std::optional<std::string_view> table_view::get(table where,
                                                std::string_view key) const {
  if (!is_key(key))
    return std::nullopt;
  const overlay* tops[] = {layers_.active, layers_.frozen};
  for (auto* layer : tops) {
    if (!layer)
      continue;
    if (auto* x = layer->find(where, key))
      return x->erased ? std::nullopt : std::optional{x->value};
  }
  auto* base = base_cursor(where);
  if (!base || base->is_known_absent(key))
    return std::nullopt;
  auto value = base->get(key);
  if (value)
    return value.value();
  fail(std::move(value).error());
  return std::nullopt;
}

std::optional<table_row> table_view::lower_bound(table where,
                                                 std::string_view key) const {
  return first_within(where, {}, key);
}

std::optional<table_row> table_view::first_within(table where,
                                                  std::string_view prefix,
                                                  std::string_view key) const {
  auto* base = base_cursor(where);
  if (!base && layers_.base)
    return std::nullopt;
  if (base && base->is_known_absent(prefix))
    base = nullptr;
  return table_cursor{*this, where, base}.seek_within(prefix, key);
}

lmdb_cursor* table_view::base_cursor(table where) const {
  auto& cached = cursors_[to_index(where)];
  if (!cached && layers_.base) {
    auto x = layers_.base->cursor((*layers_.handles)[to_index(where)]);
    if (!x) {
      fail(std::move(x).error());
      return nullptr;
    }
    cached = std::move(x).value();
    cached->defer_value_checks();
  }
  return cached ? &*cached : nullptr;
}

void table_view::fail(error x) const {
  if (!failure_)
    failure_ = std::move(x);
}

// -- table_cursor -------------------------------------------------------------

table_cursor::table_cursor(const table_view& view, table where)
  : table_cursor(view, where, nullptr) {
  auto& layers = view.layers_;
  if (!layers.base)
    return;
  auto x = layers.base->cursor((*layers.handles)[to_index(where)]);
  if (!x) {
    view.fail(std::move(x).error());
    return;
  }
  own_base_ = std::move(x).value();
  base_ = &*own_base_;
  base_->defer_value_checks();
}

table_cursor::table_cursor(const table_view& view, table where,
                           lmdb_cursor* base)
  : view_(&view),
    where_(where),
    base_(base) {
  auto& layers = view.layers_;
  if (layers.active)
    tops_[0].rows = &layers.active->rows(where);
  if (layers.frozen)
    tops_[1].rows = &layers.frozen->rows(where);
}

std::optional<table_row> table_cursor::seek(std::string_view key) {
  return seek_within({}, key);
}

std::optional<table_row> table_cursor::seek_within(std::string_view prefix,
                                                   std::string_view key) {
  changes_ = count_changes();
  for (auto& top : tops_)
    if (top.rows)
      top.at = top.rows->lower_bound(key);
  base_used_ = false;
  if (base_)
    take(base_->seek(key));
  return next_within(prefix);
}

std::optional<table_row> table_cursor::next() {
  return next_within({});
}

void table_cursor::take(result<std::optional<lmdb_row>> x) {
  base_row_.reset();
  if (x)
    base_row_ = x.value();
  else
    view_->fail(std::move(x).error());
}

std::optional<table_row> table_cursor::checked_base_row() const {
  auto checked = base_->check_value();
  if (checked)
    return base_row_;
  view_->fail(std::move(checked).error());
  return std::nullopt;
}

std::optional<std::string_view> table_cursor::smallest() const {
  std::optional<std::string_view> key;
  for (auto& top : tops_)
    if (top.stands() && (!key || top.at->key < *key))
      key = top.at->key;
  if (base_row_ && (!key || base_row_->first < *key))
    key = base_row_->first;
  return key;
}

size_t table_cursor::count_changes() const {
  auto* top = view_->layers_.active;
  return top ? top->changes(where_) : 0;
}

std::optional<table_row> table_cursor::next_within(std::string_view prefix) {
  COPPICE_AUDIT(changes_ == count_changes());
  for (;;) {
    // Fetched late, because most seeks want only one row.
    if (std::exchange(base_used_, false))
      take(base_->next());
    auto key = smallest();
    if (!key || !key->starts_with(prefix))
      return std::nullopt;
    // The topmost layer that knows the key decides; all layers at this key
    // advance.
    const overlay::entry* decides = nullptr;
    for (auto& top : tops_) {
      if (!top.stands() || top.at->key != *key)
        continue;
      if (!decides)
        decides = &*top.at;
      ++top.at;
    }
    base_used_ = base_row_ && base_row_->first == *key;
    if (!decides)
      return checked_base_row();
    if (!decides->erased)
      return table_row{*key, decides->value};
  }
}

} // namespace coppice
