// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/local_definitions.hpp"

#include "apps/cli/file_transfer.hpp"
#include "apps/render/text.hpp"
#include "config/definitions/toml_limits.hpp"
#include "config/definitions/user_input.hpp"
#include "files/tree_writer.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/spec/option_fields.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/trigger/definition_review.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// If a flow has more, the rows for its commands go to the store of files.
constexpr size_t max_flow_row_bytes = size_t{256} << 10;

/// Stands for a list of rows until it is stored.
std::string unstored_rows_id() {
  return object_id(object_kind::tree, "unstored");
}

std::string product_of_definition(const std::string& name) {
  auto slash = name.find('/');
  return slash == name.npos ? std::string{default_product}
                            : name.substr(0, slash);
}

/// Returns *x*, and the jobs that get its rows through `each`.
std::vector<proto::FlowJob*> with_followers(proto::Flow& flow,
                                            proto::FlowJob& x) {
  std::multimap<std::string_view, proto::FlowJob*> followers;
  for (auto& job : *flow.mutable_jobs())
    if (!job.each().empty() && job.has_task())
      followers.emplace(job.each(0), &job);
  std::vector out{&x};
  for (size_t i = 0; i < out.size(); ++i)
    while (auto next = followers.extract(out[i]->name()))
      out.push_back(next.mapped());
  return out;
}

/// Refuses a `split` value that names an existing file, in the current folder
/// or next to the definition. `split` does not read files.
result<> check_split_files(const definition_file& x) {
  std::error_code ignored;
  for (auto& flow : x.change.put())
    for (auto& job : flow.jobs())
      for (auto& base : {std::filesystem::path{},
                         std::filesystem::path{x.name}.parent_path()})
        if (auto file = file_in_split(job);
            !file.empty() && is_regular_file(base / file, ignored))
          return x.locate(
            usage_error("jobs." + job.name() + '.' + split_from_file_error));
  return ok();
}

/// Uploads the rows of a long table.
cli_result<> store_rows(context& ctx, proto::Table& rows, proto::FlowJob& x,
                        std::string_view product) {
  auto& split = *x.mutable_task()->mutable_split();
  split.mutable_items()->Swap(rows.mutable_rows());
  file_transfer transfer{ctx, "", product};
  if (auto done = store_items(transfer.access(), split); !done)
    return transfer.fail(done.error());
  return ok();
}

} // namespace

std::filesystem::path folder_of_file(const std::string& file) {
  auto base = std::filesystem::path{file}.parent_path();
  return base.empty() ? "." : base;
}

result<definition_file> parse_definitions(const std::string& file) {
  auto text = COPPICE_TRY(read_user_input(file, max_toml_bytes));
  auto parsed = parse_definition_file(text, file == "-" ? "(input)" : file);
  if (!parsed && text.contains("[service."))
    return usage_error(quote(file)
                       + " defines services: use 'coppice service apply'");
  return parsed;
}

result<> local_definitions::read_tables(proto::Flow& x,
                                        const std::filesystem::path& base) {
  std::vector<std::pair<proto::FlowJob*, bool>> with_table;
  size_t bytes = 0;
  for (auto& job : *x.mutable_jobs()) {
    if (job.table().empty())
      continue;
    auto may_store = read_job_table(x, job, base);
    if (!may_store)
      return usage_error("jobs." + job.name()
                         + ".table: " + may_store.error().message);
    with_table.emplace_back(&job, may_store.value());
    bytes += sheet_of(x, job)->table().ByteSizeLong();
  }
  // Equal tables must get the same form, so that a job can follow them all.
  for (auto [job, may_store] : with_table) {
    auto& rows = sheet_of(x, *job)->table();
    if (may_store && bytes > max_flow_row_bytes) {
      auto& split = *job->mutable_task()->mutable_split();
      split.set_stored_items(unstored_rows_id());
      split.set_count(static_cast<uint32_t>(rows.rows_size()));
    } else {
      job->set_split(as_split_text(rows));
    }
  }
  return ok();
}

result<> local_definitions::read(definition_file& x) {
  for (auto& flow : *x.change.mutable_put())
    if (auto okay = read_tables(flow, folder_of_file(x.name)); !okay)
      return x.locate(okay.error());
  COPPICE_TRY(x.check());
  return check_split_files(x);
}

result<> local_definitions::scan(const definition_file& x,
                                 std::vector<std::string>& warnings) {
  auto scan_task = [&](const std::string& section, const proto::TaskSpec& task,
                       local_sheet* rows) -> result<> {
    auto okay = uses_files(task)
                  ? inputs_.scan(task, folder_of_file(x.name), warnings, rows)
                  : ok();
    if (!okay)
      return usage_error(section + '.'
                         + with_option_keys(okay.error()).message);
    return ok();
  };
  return x.check_with([&](const proto::DefinitionCommand& all) -> result<> {
    for (auto& flow : all.put())
      for (auto& job : flow.jobs())
        COPPICE_TRY(
          scan_task("jobs." + job.name(), job.task(), sheet_of(flow, job)));
    for (auto& y : all.put_triggers())
      COPPICE_TRY(scan_task("trigger." + y.name(), y.task(), nullptr));
    return ok();
  });
}

cli_result<> local_definitions::store(context& ctx, proto::Flow& x,
                                      const std::filesystem::path& base) {
  auto product = product_of_definition(x.name());
  for (auto& job : *x.mutable_jobs()) {
    if (!uses_files(job.task()))
      continue;
    auto* rows = sheet_of(x, job);
    if (auto code
        = inputs_.store(ctx, *job.mutable_task(), base, product, rows);
        code != exit_code::success)
      return code;
    if (!rows || job.task().split().stored_items() != unstored_rows_id())
      continue;
    COPPICE_TRY(store_rows(ctx, rows->table(), job, product));
  }
  return ok();
}

cli_result<> local_definitions::store(context& ctx, proto::Trigger& x,
                                      const std::filesystem::path& base) {
  if (!uses_files(x.task()))
    return ok();
  auto code = inputs_.store(ctx, *x.mutable_task(), base,
                            product_of_definition(x.name()));
  if (code != exit_code::success)
    return code;
  return ok();
}

result<bool>
local_definitions::read_job_table(proto::Flow& flow, proto::FlowJob& x,
                                  const std::filesystem::path& base) {
  auto file = base / std::exchange(*x.mutable_table(), {});
  if (is_split(x) || !x.flow().empty())
    return usage_error(
      "cannot be used together with 'split', 'split_files', 'each' or 'flow'");
  if (!x.has_task())
    return usage_error("the job runs nothing; give it a command or a kind");
  auto jobs = with_followers(flow, x);
  std::vector<proto::TaskSpec*> tasks;
  for (auto* job : jobs)
    tasks.push_back(job->mutable_task());
  auto may_store = std::ranges::all_of(tasks, &proto::TaskSpec::has_exec);
  table_options how{.max_bytes
                    = may_store ? max_table_bytes : max_inline_table_bytes};
  if (x.has_table_comments())
    how.comments = x.table_comments();
  auto text = COPPICE_TRY(read_user_input(file, max_sheet_bytes));
  auto sheet = std::make_shared<local_sheet>(
    COPPICE_TRY(local_sheet::read(text, file, tasks, how)));
  for (auto* job : jobs)
    sheets_[{flow.name(), job->name()}] = sheet;
  return may_store;
}

local_sheet* local_definitions::sheet_of(const proto::Flow& flow,
                                         const proto::FlowJob& x) const {
  auto found = sheets_.find({flow.name(), x.name()});
  return found == sheets_.end() ? nullptr : found->second.get();
}

} // namespace coppice
