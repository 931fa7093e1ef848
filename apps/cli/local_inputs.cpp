// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/local_inputs.hpp"

#include "apps/cli/file_transfer.hpp"
#include "apps/cli/input_scan.hpp"
#include "apps/cli/local_setup.hpp"
#include "apps/cli/local_sheet.hpp"
#include "apps/cli/stored_inputs.hpp"
#include "apps/render/text.hpp"
#include "config/node/state_folder.hpp"
#include "files/hash_cache.hpp"
#include "files/tree_writer.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/spec/environment.hpp"
#include "runtime/spec/option_fields.hpp"
#include "runtime/spec/row_files.hpp"
#include "runtime/spec/task_files.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

bool is_local_input(const proto::FileInput& x,
                    const std::filesystem::path& base) {
  return x.job().empty() && x.tree().empty() && !x.is_row()
         && !names_task_outputs(x.path(), base);
}

/// If an upload stalled, garbage collection may have deleted its first objects,
/// so this tries once more.
auto upload_with_retry(const auto& upload) {
  auto out = upload();
  return !out && out.error().code == ec::not_found ? upload() : std::move(out);
}

/// Prefixes an error with the option name and path of the input that caused it.
/// @param x One of `all_inputs_of(exec)`.
error error_for_input(const proto::ExecPayload& exec, const proto::FileInput& x,
                      const error& why) {
  auto for_environment = files_of(exec.runs_in());
  std::string key = std::ranges::count(for_environment, &x) > 0
                      ? key_of_file(exec.runs_in(), x)
                    : x.is_readonly() ? "readonly_input"
                                      : "input";
  return {why.code, key + " " + quote(x.path()) + ": " + why.message};
}

void warn_of_grown_files(context& ctx, const std::vector<scanned_file>& xs,
                         const hash_cache& hashes) {
  for (auto& x : xs)
    if (struct stat file_info{}; x.entry.kind() == proto::FileEntry::FILE
                                 && !hashes.has_spared(x)
                                 && ::stat(x.from.c_str(), &file_info) == 0
                                 && file_info.st_size > x.stamp.size)
      ctx.complain("warning: " + quote(x.entry.path())
                   + " grew while it was being sent; the task gets its first "
                   + std::to_string(x.stamp.size) + " bytes");
}

/// Refuses two inputs that would have the same name in the task's folder. Paths
/// outside of *base* keep only their last component, so they can collide.
result<> check_flattened(const proto::TaskFiles& x,
                         const std::filesystem::path& base) {
  std::map<std::string, std::string> paths;
  for (auto& y : x.inputs())
    if (is_local_input(y, base) && !stays_inside(y.path()))
      for (auto& source : find_sources(base, y.path(), {}))
        if (auto& first = paths.emplace(source.name, y.path()).first->second;
            first != y.path())
          return usage_error("input: " + quote(first) + " and "
                             + quote(y.path()) + " would both be "
                             + quote(source.name)
                             + " in the task's folder; use a folder that "
                               "contains both as the input");
  return ok();
}

} // namespace

result<>
local_inputs::scan(const proto::TaskSpec& x, const std::filesystem::path& base,
                   std::vector<std::string>& warnings, local_sheet* rows) {
  COPPICE_TRY(check_files(x.exec()));
  auto& of = x.exec().files();
  for (auto& y : of.inputs())
    if (!rows && y.tree().empty() && names_row_file(y))
      return usage_error("input: " + quote(y.path())
                         + " names the file of a row, which needs a table");
  for (auto& y : of.excludes())
    if (auto warning
        = excludes_.insert(y).second ? warning_for_exclude(y, base) : "";
        !warning.empty())
      warnings.push_back(warning);
  COPPICE_TRY(read_local_setup(x.exec().runs_in(), base));
  for (auto* y : all_inputs_of(x.exec()))
    if (is_local_input(*y, base))
      COPPICE_TRY(find(*y, x.exec(), base, warnings));
  if (rows) {
    auto listed = COPPICE_TRY(read_lists(of, base));
    auto list = [&](auto& path, auto& folder) {
      return scan_input(path, of, folder, listed);
    };
    if (auto okay = rows->scan(of, list, warnings); !okay)
      return usage_error("input: " + okay.error().message);
  }
  return check_flattened(of, base);
}

exit_code local_inputs::store(context& ctx, proto::TaskSpec& x,
                              const std::filesystem::path& base,
                              std::string_view product, local_sheet* rows) {
  auto code = exit_code::success;
  if (!uses_files(x))
    return code;
  std::vector<std::string> warnings;
  if (auto okay = scan(x, base, warnings, rows); !okay)
    return file_transfer{ctx, ""}.fail(okay.error());
  for (auto& text : warnings)
    if (!is_quiet_)
      ctx.complain("warning: " + text);
  if (!x.has_exec())
    return code;
  COPPICE_TRY(store_task_outputs(ctx, x, base, product));
  if (x.exec().runs_in().has_setup())
    complete_setup(*x.mutable_exec()->mutable_runs_in(), base);
  hash_cache hashes{{user_hash_folder(), wall_clock_ms()}};
  for (auto* own : all_inputs_of(x.exec())) {
    auto& y = *const_cast<proto::FileInput*>(own); // A part of *x*.
    if (!y.job().empty() || !y.tree().empty())
      continue;
    file_transfer transfer{ctx, is_quiet_ ? "" : "sending " + y.path(),
                           product};
    if (rows && y.is_row()) {
      auto tree = upload_with_retry([&] {
        return rows->store(transfer.access(), x.exec().files(), y, &hashes);
      });
      if (!tree)
        return transfer.fail(error_for_input(x.exec(), y, tree.error()));
      y.set_tree(tree.value());
      continue;
    }
    auto found = find(y, x.exec(), base, warnings);
    if (!found)
      return transfer.fail(found.error());
    auto& known = *found.value();
    if (known.tree.empty()) {
      auto stored = upload_with_retry(
        [&] { return store_files(transfer.access(), known.files, &hashes); });
      if (!stored)
        return transfer.fail(error_for_input(x.exec(), y, stored.error()));
      warn_of_grown_files(ctx, known.files, hashes);
      known = {{}, stored.value().tree.id()};
    }
    y.set_tree(known.tree);
  }
  if (x.exec().has_files()) {
    auto& files = *x.mutable_exec()->mutable_files();
    files.clear_exclude_from();
    // The permission to send ignored files does not extend to a later change.
    if (!files.gitignore())
      files.clear_gitignore();
  }
  return code;
}

result<std::vector<const ignore_rules*>>
local_inputs::read_lists(const proto::TaskFiles& of,
                         const std::filesystem::path& base) {
  std::vector<const ignore_rules*> listed;
  for (auto& name : of.exclude_from()) {
    auto file = name == "-" ? std::filesystem::path{name} : base / name;
    auto [i, is_new] = lists_.try_emplace(file);
    if (auto read = is_new ? read_ignore_file(file, i->second) : ok(); !read) {
      lists_.erase(i);
      return error{read.error().code, "exclude_from: " + read.error().message};
    }
    listed.push_back(&i->second);
  }
  return listed;
}

result<local_inputs::input*>
local_inputs::find(const proto::FileInput& x, const proto::ExecPayload& exec,
                   const std::filesystem::path& base,
                   std::vector<std::string>& warnings) {
  auto& of = exec.files();
  std::vector<std::string> key{of.excludes().begin(), of.excludes().end()};
  key.insert(key.end(),
             {"", base.string(), x.path(),
              of.has_gitignore() ? std::to_string(of.gitignore()) : ""});
  key.insert(key.end(), of.exclude_from().begin(), of.exclude_from().end());
  if (auto known = inputs_.find(key); known != inputs_.end())
    return &known->second;
  auto listed = COPPICE_TRY(read_lists(of, base));
  auto found = scan_input(x.path(), of, base, std::move(listed));
  if (!found)
    return error_for_input(exec, x, found.error());
  auto& scan_warnings = found.value().warnings;
  warnings.insert(warnings.end(), scan_warnings.begin(), scan_warnings.end());
  return &(inputs_[key] = {std::move(found.value().files)});
}

} // namespace coppice
