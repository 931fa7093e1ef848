// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace coppice {

/// Returns whether a program only starts what follows it, like "sudo" and
/// "php".
bool is_starter(std::string_view program);

/// Returns a name for a shell command: that of the program or script that
/// matters, without folder and extension, e.g. "backup" for
/// `cd /srv && python3 bin/backup.py --full`.
std::string name_of_command(std::string_view command);

/// Makes the names in a file unique.
class unique_names {
public:
  /// Returns *name*, with a number appended if it was returned before. The
  /// result depends only on earlier calls.
  std::string add(const std::string& name);

private:
  std::set<std::string> taken_;

  /// Last number appended to each name.
  std::map<std::string, uint32_t> numbers_;
};

} // namespace coppice
