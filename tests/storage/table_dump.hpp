// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/tables/table_view.hpp"

#include <map>
#include <string>

namespace coppice::test {

/// Returns the rows of all tables but the flush's own, by "table/key".
inline std::map<std::string, std::string> dump(const table_view& view) {
  std::map<std::string, std::string> out;
  for (size_t i = 0; i < table_count; ++i) {
    auto where = static_cast<table>(i);
    table_cursor cursor{view, where};
    for (auto row = cursor.seek({}); row; row = cursor.next())
      out.emplace(std::string{to_string(where)} + '/' + std::string{row->first},
                  row->second);
  }
  // The time of the last flush is not part of the state.
  out.erase("meta/applied");
  out.erase("meta/format");
  out.erase("meta/checksums");
  return out;
}

} // namespace coppice::test
