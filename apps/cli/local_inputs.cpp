// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/local_inputs.hpp"

#include "apps/cli/file_transfer.hpp"
#include "apps/render/text.hpp"
#include "files/tree_writer.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/spec/task_files.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// A virtual environment has dozens of links that all mean the same.
constexpr size_t max_input_warnings = 3;

bool is_local_input(const proto::FileInput& x) {
  return x.job().empty() && x.tree().empty();
}

result<stored_files> store_input(const file_access& how,
                                 const std::vector<scanned_file>& xs) {
  auto out = store_files(how, xs);
  // The collector may have overtaken a transfer that stood still.
  return !out && out.error().code == ec::not_found ? store_files(how, xs) : out;
}

error about_input(const proto::FileInput& x, const error& why) {
  return {why.code, "input " + quote(x.path()) + ": " + why.message};
}

/// Paths from elsewhere keep only their last part, so two may become one.
result<> check_flattened(const proto::TaskFiles& x,
                         const std::filesystem::path& base) {
  std::map<std::string, std::string> paths;
  for (auto& y : x.inputs())
    if (is_local_input(y) && !stays_inside(y.path()))
      for (auto& source : find_sources(base, y.path(), {}))
        if (auto& first = paths.emplace(source.name, y.path()).first->second;
            first != y.path())
          return usage_error("the inputs " + quote(first) + " and "
                             + quote(y.path()) + " would both be "
                             + quote(source.name)
                             + "; name a folder above them");
  return ok();
}

} // namespace

result<> local_inputs::scan(const proto::TaskSpec& x,
                            const std::filesystem::path& base,
                            std::vector<std::string>& warnings) {
  if (auto okay = check_files(x.exec()); !okay)
    return okay;
  for (auto& y : x.exec().files().inputs())
    if (is_local_input(y))
      if (auto found = find(y, x.exec().files(), base, warnings); !found)
        return about_input(y, found.error());
  return check_flattened(x.exec().files(), base);
}

exit_code local_inputs::store(context& ctx, proto::TaskSpec& x,
                              const std::filesystem::path& base) {
  auto code = exit_code::success;
  if (!uses_files(x))
    return code;
  std::vector<std::string> warnings;
  if (auto okay = scan(x, base, warnings); !okay)
    return file_transfer{ctx, ""}.fail(okay.error());
  for (auto& text : warnings)
    if (!is_quiet_)
      ctx.complain("warning: " + text);
  if (!ctx.expect_format(format_needed_by(x), code) || !x.exec().has_files())
    return code;
  for (auto& y : *x.mutable_exec()->mutable_files()->mutable_inputs()) {
    if (!is_local_input(y))
      continue;
    auto& known = *find(y, x.exec().files(), base, warnings).value();
    if (known.tree.empty()) {
      file_transfer transfer{ctx, is_quiet_ ? "" : "sending " + y.path()};
      auto stored = store_input(transfer.access(), known.files);
      if (!stored)
        return transfer.fail(about_input(y, stored.error()));
      known = {{}, stored.value().tree.id()};
    }
    y.set_tree(known.tree);
  }
  return code;
}

result<local_inputs::input*>
local_inputs::find(const proto::FileInput& x, const proto::TaskFiles& of,
                   const std::filesystem::path& base,
                   std::vector<std::string>& warnings) {
  scan_rules rules{{of.excludes().begin(), of.excludes().end()}};
  rules.excludes.emplace_back(".git");
  auto key = rules.excludes;
  key.insert(key.end(), {base.string(), x.path()});
  if (auto known = inputs_.find(key); known != inputs_.end())
    return &known->second;
  auto sources = find_sources(base, x.path(), rules);
  if (sources.empty())
    return usage_error("there is no such file or folder"
                       + (base == "." ? "" : " in " + quote(base.string())));
  auto found = scan_files(sources, rules);
  if (!found)
    return found.error();
  auto& said = found.value().warnings;
  auto more = said.size() - std::min(said.size(), max_input_warnings);
  said.resize(said.size() - more);
  if (more > 0)
    said.back() += "; " + std::to_string(more) + " more are like these";
  warnings.insert(warnings.end(), said.begin(), said.end());
  return &(inputs_[key] = {std::move(found.value().files)});
}

} // namespace coppice
