// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/last_run_rows.hpp"

#include "storage/rows/codec.hpp"

namespace coppice {

using namespace row_codec;

namespace {

std::string last_run_key(definition_kind what, std::string_view name) {
  return static_cast<char>(what) + std::string{name};
}

} // namespace

std::optional<proto::LastRun> get_last_run(const table_view& view,
                                           definition_kind what,
                                           std::string_view name) {
  return get_message<proto::LastRun>(view, table::last_run,
                                     last_run_key(what, name));
}

void put_last_run(table_view& view, const proto::LastRun& x) {
  put_message(view, table::last_run,
              x.trigger().empty()
                ? last_run_key(definition_kind::flow, x.flow())
                : last_run_key(definition_kind::trigger, x.trigger()),
              x);
}

void erase_last_run(table_view& view, definition_kind what,
                    std::string_view name) {
  if (auto key = last_run_key(what, name); view.get(table::last_run, key))
    view.erase(table::last_run, key);
}

void for_each_last_firing(
  const table_view& view,
  const std::function<void(const proto::LastRun&)>& fun) {
  for_each_row(
    view, table::last_run, last_run_key(definition_kind::trigger, ""),
    [&](auto key, auto value) {
      auto x = decode<proto::LastRun>(view, table::last_run, key, value);
      if (x)
        fun(*x);
      return x.has_value();
    });
}

} // namespace coppice
