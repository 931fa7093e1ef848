// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/ignore_files.hpp"

#include "apps/cli/arguments.hpp"
#include "config/definitions/user_input.hpp"
#include "runtime/text/spelling.hpp"

namespace coppice {

result<> read_ignore_file(const std::filesystem::path& file,
                          ignore_rules& out) {
  auto text = read_user_input(file, size_t{1} << 20);
  if (!text)
    return usage_error(text.error().message);
  auto non_utf8_line = out.add(text.value());
  if (out.size() > 10'000) {
    out = {};
    return usage_error(in_quotes(file.string())
                       + " has more than 10000 patterns");
  }
  // A pattern in another encoding would match nothing, so files that the user
  // meant to exclude would be uploaded.
  if (non_utf8_line != 0)
    return usage_error("line " + std::to_string(non_utf8_line) + " of "
                       + in_quotes(file.string())
                       + " is not UTF-8; save the file in that encoding");
  return ok();
}

namespace {

/// Returns the folder above *x* that has this name.
file_source folder_named(file_source x, std::string_view name) {
  while (x.name.size() > name.size())
    x = source_above(x);
  return x;
}

} // namespace

std::optional<bool> ignore_files::decide(const file_source& x, bool is_folder) {
  for (std::string_view above = x.name; !above.empty();) {
    auto slash = above.rfind('/');
    above = above.substr(0, slash == above.npos ? 0 : slash);
    // Most folders are known, and paths are slow to take apart.
    auto known = by_folder_.find(above);
    auto& rules = known != by_folder_.end() ? known->second
                                            : rules_in(folder_named(x, above));
    if (auto decision
        = rules.judge(std::string_view{x.name}.substr(slash + 1), is_folder))
      return decision;
  }
  for (auto i = others_.rbegin(); i != others_.rend(); ++i)
    if (auto decision = (*i)->judge(x.name, is_folder))
      return decision;
  return std::nullopt;
}

bool ignore_files::covers(file_source x) {
  while (!x.name.empty()) {
    x = source_above(x);
    rules_in(x);
    if (folders_with_file_.contains(x.name))
      return true;
  }
  return false;
}

const ignore_rules& ignore_files::rules_in(const file_source& folder) {
  auto [i, is_new] = by_folder_.try_emplace(folder.name);
  if (!is_new)
    return i->second;
  auto file = (folder.name.empty() ? base_ : folder.from) / name_;
  std::error_code ignored;
  if (!exists(symlink_status(file, ignored)))
    return i->second;
  folders_with_file_.insert(folder.name);
  auto read
    = is_regular_file(file, ignored)
        ? read_ignore_file(file, i->second)
        : usage_error(in_quotes(file.string()) + " is not a regular file");
  if (okay_)
    okay_ = read;
  return i->second;
}

} // namespace coppice
