// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/stored_inputs.hpp"

#include "apps/cli/file_transfer.hpp"
#include "apps/cli/job_names.hpp"
#include "apps/render/text.hpp"
#include "files/task_outputs.hpp"
#include "files/tree_writer.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/names/name_finder.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace coppice {

namespace {

/// Stores the manifest of a task's outputs, unless some of them are missing.
result<std::string> store_outputs_of(const file_access& how,
                                     const std::string& id,
                                     const std::string& pattern) {
  manifest all;
  const output_sink collect = [&](manifest xs) -> result<> {
    std::ranges::move(xs, std::back_inserter(all));
    if (all.size() > max_manifest_entries)
      return too_many_files();
    return ok();
  };
  auto found = COPPICE_TRY(read_outputs(how, id, pattern, collect));
  COPPICE_TRY(collect(std::move(found.files)));
  auto refuse = [&](const std::string& why) {
    return error{ec::not_found, "task " + id + ' ' + why};
  };
  if (!found.has_succeeded)
    return refuse("has not succeeded");
  if (found.is_removed)
    return refuse("has outputs that were removed");
  if (!found.unstored.empty() || (all.empty() && found.omits_undeclared))
    return refuse("has not stored its files as outputs");
  if (all.empty())
    return refuse("has no such output; see 'coppice files " + id + "'");
  sort_manifest(all);
  return store_manifest(how, all);
}

cli_result<> store_task_input(context& ctx, proto::FileInput& x,
                              std::string_view product) {
  auto colon = x.path().find(':');
  auto store = [&](context&, const std::vector<std::string>& ids) {
    file_transfer transfer{ctx, "", product};
    auto tree = store_outputs_of(transfer.access(), ids.front(),
                                 x.path().substr(colon + 1));
    if (!tree)
      return transfer.fail({tree.error().code, "input " + quote(x.path()) + ": "
                                                 + tree.error().message});
    x.set_tree(tree.value());
    return exit_code::success;
  };
  auto is_found = false;
  auto code = with_tasks({x.path().substr(0, colon)}, [&](auto&, auto& ids) {
    is_found = true;
    return store(ctx, ids);
  })(ctx);
  if (code == exit_code::success)
    return ok();
  if (is_found || code == exit_code::no_cluster)
    return code;
  ctx.complain("input " + quote(x.path())
               + ": there is no such file or folder, and no such task");
  return exit_code::usage;
}

} // namespace

bool names_task_outputs(const std::string& path,
                        const std::filesystem::path& base) {
  auto colon = path.find(':');
  return colon != path.npos && check_task_name(path.substr(0, colon))
         && stays_inside(path.substr(colon + 1))
         && find_sources(base, path, {}).empty();
}

cli_result<> store_task_outputs(context& ctx, proto::TaskSpec& x,
                                const std::filesystem::path& base,
                                std::string_view product) {
  if (x.exec().files().inputs().empty())
    return ok();
  for (auto& y : *x.mutable_exec()->mutable_files()->mutable_inputs())
    if (y.job().empty() && y.tree().empty() && !y.is_row()
        && names_task_outputs(y.path(), base))
      COPPICE_TRY(store_task_input(ctx, y, product));
  return ok();
}

} // namespace coppice
