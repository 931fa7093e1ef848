// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/backup/chunk_census.hpp"

#include "runtime/files/file_object.hpp"
#include "runtime/group_name.hpp"
#include "runtime/key_codec.hpp"
#include "runtime/task/task_id.hpp"
#include "runtime/text/size_text.hpp"
#include "storage/old_formats.hpp"
#include "storage/tables/table.hpp"
#include "storage/tables/tables_transfer.hpp"

#include <algorithm>
#include <set>

namespace coppice {

namespace {

using id_set = std::set<std::string, std::less<>>;

/// Calls *f* with the key and value of each row of a table, in all groups.
result<> scan_table(const closed_tables& in, table which, const auto& f) {
  const check_step step{.visit = [&](auto name, auto key, auto value) {
    if (name == to_string(which))
      f(key, value);
  }};
  for (size_t i = 0; i < in.groups.size(); ++i)
    if ((in.groups[i] == files_group) != (which == table::task_files))
      if (auto why = in.scan(i, step).broken)
        return *why;
  return ok();
}

/// Adds the pages and trees that refer to any of *ids*.
void add_parents(const closed_tables& in, id_set& ids) {
  // Ids of pages sort before those of trees, so one pass is enough.
  std::ignore = scan_table(in, table::file_data, [&](auto id, auto data) {
    if (auto children = children_of(id, data);
        children && std::ranges::any_of(children.value(), [&](auto& x) {
          return ids.contains(x);
        }))
      ids.emplace(id);
  });
}

std::vector<task_id> tasks_using_trees(const closed_tables& in,
                                       const id_set& trees) {
  std::vector<task_id> out;
  auto is_hit = [&](auto& id) { return trees.contains(id); };
  std::ignore = scan_table(in, table::task_files, [&](auto key, auto value) {
    proto::TaskFilesRow x;
    if (key.size() == task_key_size
        && x.ParseFromArray(value.data(), static_cast<int>(value.size()))
        && (is_hit(x.outputs().id()) || is_hit(x.checkpoint())
            || std::ranges::any_of(x.inputs(), is_hit)))
      out.push_back(task_id_from_key(key));
  });
  std::sort(out.begin(), out.end());
  return out;
}

} // namespace

closed_tables tables_in_folder(const std::filesystem::path& groups,
                               std::vector<std::string> names) {
  return {names, [groups, names](size_t i, const check_step& step) {
            auto found = check_folder(groups / names[i] / tables_folder_name,
                                      checksums_format, step);
            return found ? found.value() : file_findings{{}, found.error()};
          }};
}

result<std::vector<proto::FileObject>>
list_chunk_files(const closed_tables& in) {
  std::vector<proto::FileObject> out;
  COPPICE_TRY(scan_table(in, table::file_object, [&](auto id, auto value) {
    proto::FileObject x;
    if (!x.ParseFromArray(value.data(), static_cast<int>(value.size()))
        || !is_chunk_file(x))
      return;
    x.set_id(std::string{id});
    out.push_back(std::move(x));
  }));
  std::ranges::sort(out, {}, &proto::FileObject::number);
  return out;
}

std::string describe_missing(const closed_tables& in,
                             const std::vector<proto::FileObject>& missing) {
  id_set ids;
  uint64_t bytes = 0;
  for (auto& x : missing) {
    ids.insert(x.id());
    bytes += x.size();
  }
  add_parents(in, ids);
  std::string tasks;
  for (auto& id : tasks_using_trees(in, ids))
    tasks += ' ' + to_string(id);
  return render_bytes(bytes) + " of stored files are missing or damaged; "
         + (tasks.empty() ? "no task uses them"
                          : "these tasks use them:" + tasks);
}

} // namespace coppice
