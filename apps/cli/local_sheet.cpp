// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/local_sheet.hpp"

#include "files/tree_writer.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/spec/row_files.hpp"
#include "runtime/spec/table_header.hpp"
#include "runtime/text/spelling.hpp"

#include <set>
#include <utility>

namespace coppice {

namespace {

/// A thousand rows may all cause the same warning.
constexpr size_t max_row_warnings = 3;

/// Returns the options of *x* that decide which files of a folder are sent.
std::string filter_of(proto::TaskFiles x) {
  proto::TaskFiles out;
  out.mutable_excludes()->Swap(x.mutable_excludes());
  out.mutable_exclude_from()->Swap(x.mutable_exclude_from());
  if (x.has_gitignore())
    out.set_gitignore(x.gitignore());
  return out.SerializeAsString();
}

/// Returns whether *inner* arrives at or below *outer*, but comes from
/// elsewhere.
bool intrudes(const file_source& inner, const file_source& outer) {
  if (!(inner.name + '/').starts_with(outer.name + '/'))
    return false;
  std::error_code ignored;
  return !std::filesystem::equivalent(outer.from.string()
                                        + inner.name.substr(outer.name.size()),
                                      inner.from, ignored);
}

} // namespace

result<local_sheet>
local_sheet::read(std::string_view text, const std::filesystem::path& file,
                  const std::vector<proto::TaskSpec*>& tasks,
                  table_options how) {
  local_sheet out;
  out.name_ = file.lexically_normal().string();
  // Standard input and pipes have no folder.
  std::error_code ignored;
  auto has_folder = file.has_parent_path() && is_regular_file(file, ignored)
                    && file != "/dev/stdin";
  out.folder_ = has_folder ? file.parent_path() : ".";
  if (auto okay = out.parse(text, tasks, std::move(how)); !okay)
    return out.with_name(okay.error());
  return out;
}

result<> local_sheet::parse(std::string_view text,
                            const std::vector<proto::TaskSpec*>& tasks,
                            table_options how) {
  for (auto* x : tasks) {
    mark_row_files(*x);
    COPPICE_TRY(add_wanted_columns(*x, how));
  }
  table_ = COPPICE_TRY(read_table(text, how));
  for (auto* x : tasks)
    for (auto& input : x->exec().files().inputs())
      if (input.is_row() && !paths_.contains(input.path()))
        paths_[input.path()] = COPPICE_TRY(paths_in_rows(table_, input.path()));
  for (auto& [input, paths] : paths_)
    COPPICE_TRY(set_arrival_paths(input));
  return check_row_names(table_, tasks.front()->split());
}

result<> local_sheet::set_arrival_paths(const std::string& input) {
  auto column = column_of_input(input);
  for (size_t i = 0; auto& path : paths_.at(input)) {
    auto name = path.empty() ? path : source_at(folder_, path).name;
    // Some sheets have "." for a missing value.
    if (name.empty() && !path.empty())
      return refuse_row(i, "has " + in_quotes(path)
                             + " as a file; leave the cell empty for none");
    auto& row = *table_.mutable_rows(static_cast<int>(i++));
    if (name != path && !column.empty())
      row = with_cell(row, column, name);
  }
  return ok();
}

result<> local_sheet::scan(const proto::TaskFiles& x, const scanner& list,
                           std::vector<std::string>& warnings) {
  std::vector<const std::vector<std::string>*> earlier;
  std::vector<std::string> found;
  for (auto& input : x.inputs()) {
    if (!input.is_row() || !input.tree().empty())
      continue;
    auto& paths = paths_.at(input.path());
    auto okay = scan_paths(paths, list, scans_[filter_of(x)], found);
    for (auto* other : earlier)
      okay = okay ? check_collisions(*other, paths) : okay;
    if (!okay)
      return with_name(okay.error());
    earlier.push_back(&paths);
  }
  warnings.insert(warnings.end(), found.begin(), found.end());
  return ok();
}

result<> local_sheet::scan_paths(const std::vector<std::string>& paths,
                                 const scanner& list, scans_by_path& out,
                                 std::vector<std::string>& warnings) const {
  size_t entries = 0;
  for (size_t i = 0; i < paths.size(); ++i) {
    auto& path = paths[i];
    if (path.empty())
      continue;
    if (!out.contains(path)) {
      // A cell is no pattern.
      std::error_code err;
      if (!exists(folder_ / path, err) && !err)
        return refuse_row(i, "names " + in_quotes(path)
                               + ", which does not exist"
                               + (folder_ == "." || path.starts_with('/')
                                    ? ""
                                    : " in " + in_quotes(folder_.string())
                                        + ", the folder of the table"));
      auto found = list(path, folder_);
      if (!found)
        return refuse_row(i, "names " + in_quotes(path) + ": "
                               + found.error().message);
      for (auto& text : found.value().warnings)
        if (warnings.size() < max_row_warnings)
          warnings.push_back(text);
      // A sample that is still being written must not run as a part of itself.
      for (auto& file : found.value().files)
        file.may_grow = false;
      out[path] = std::move(found.value().files);
    }
    entries += out[path].size();
    if (entries > max_manifest_entries)
      return refuse_row(i, "is beyond a limit: " + too_many_files().message);
  }
  return ok();
}

result<>
local_sheet::check_collisions(const std::vector<std::string>& xs,
                              const std::vector<std::string>& ys) const {
  for (size_t i = 0; i < xs.size(); ++i) {
    if (xs[i].empty() || ys[i].empty()
        || (stays_inside(xs[i]) && stays_inside(ys[i])))
      continue;
    auto x = source_at(folder_, xs[i]);
    auto y = source_at(folder_, ys[i]);
    if (intrudes(x, y) || intrudes(y, x))
      return refuse_row(i, "names " + in_quotes(xs[i]) + " and "
                             + in_quotes(ys[i]) + ", which would both use "
                             + in_quotes(std::min(x.name, y.name))
                             + " in the task's folder; rename one of them");
  }
  return ok();
}

result<std::string>
local_sheet::store(const file_access& how, const proto::TaskFiles& of,
                   const proto::FileInput& x, hash_cache* hashes) {
  auto identity = [](const scanned_file& y) {
    return file_identity{y.stamp.device, y.stamp.inode, y.stamp.size,
                         y.stamp.written_ns};
  };
  auto& paths = paths_.at(x.path());
  auto& scans = scans_.at(filter_of(of));
  auto for_each_file = [&](const auto& visit) {
    for (size_t i = 0; i < paths.size(); ++i)
      if (!paths[i].empty())
        for (auto& file : scans.at(paths[i]))
          visit(i, file);
  };
  std::vector<scanned_file> unread;
  std::set<file_identity> seen;
  for_each_file([&](size_t, const scanned_file& y) {
    if (y.entry.size() > 0 && !contents_.contains(identity(y))
        && seen.insert(identity(y)).second)
      unread.push_back(y);
  });
  auto stored = COPPICE_TRY(store_contents(how, unread, hashes));
  for (size_t i = 0; i < unread.size(); ++i)
    contents_[identity(unread[i])] = std::move(stored[i]);
  manifest all;
  for_each_file([&](size_t row, const scanned_file& y) {
    all.push_back(y.entry.size() > 0 ? contents_.at(identity(y)) : y.entry);
    all.back().set_path(std::to_string(row) + '/' + y.entry.path());
  });
  sort_manifest(all);
  auto out = store_manifest(how, all);
  if (!out)
    contents_.clear(); // The store may have dropped their chunks.
  return out;
}

error local_sheet::refuse_row(size_t row, const std::string& what) const {
  return bad_table_line(table_.lines(static_cast<int>(row)), what);
}

error local_sheet::with_name(const error& x) const {
  return {ec::invalid_argument, in_quotes(name_) + ' ' + x.message};
}

} // namespace coppice
