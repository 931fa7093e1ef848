// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/flow/start.hpp"

#include "apps/commands/flow/backfill.hpp"
#include "apps/commands/flow/dry_run.hpp"
#include "apps/commands/flow/follow_flow.hpp"
#include "apps/commands/flow/start_request.hpp"
#include "apps/commands/task/split_option.hpp"
#include "apps/commands/task/watch.hpp"
#include "apps/render/json.hpp"
#include "apps/render/text.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>

namespace coppice {

namespace {

/// What `flow start` does once the run is accepted.
struct after_start {
  bool prints_json = false;
  bool waits = false;
  /// With `--follow`: the folder for the results.
  std::string folder{};
};

/// A file that is named like a flow, PRODUCT/NAME, needs "./" or ".toml".
bool names_flow_file(const std::string& x) {
  std::error_code ignored;
  auto exists = std::filesystem::exists(x, ignored)
                && !std::filesystem::is_directory(x, ignored);
  auto is_like_flow = std::ranges::count(x, '/') == 1 && !x.starts_with('/')
                      && !x.starts_with("./") && !x.starts_with("../");
  return is_like_flow ? exists && x.ends_with(".toml")
                      : exists || x.ends_with(".toml") || x == "-";
}

exit_code start_flow_run(context& ctx, const start_options& what,
                         const after_start& then) {
  proto::Request request;
  *request.mutable_start_flow() = COPPICE_TRY(make_start_request(ctx, what));
  auto item = COPPICE_TRY(start_task(ctx, std::move(request)));
  // Progress goes to standard error, because programs only want to read the id.
  ctx.out << (then.prints_json ? to_json(item) : item.id()) << std::endl;
  if (!then.folder.empty())
    return follow_flow(ctx, item.id(), then.folder);
  return then.waits ? watch_tasks(ctx, {item.id()}, ctx.err, ctx.err_screen)
                    : exit_code::success;
}

result<start_options> read_start_options(const arguments& args) {
  start_options out;
  if (names_flow_file(args.words[1]))
    out.file = args.words[1];
  else
    out.request.set_name(args.words[1]);
  COPPICE_TRY(read_parameters(args, out.request));
  if (!is_valid_utf8(args.text("key")))
    return usage_error("--key: " + quote(args.text("key"))
                       + " is not valid UTF-8");
  out.request.set_idempotency_key(args.has("key") ? args.text("key")
                                                  : make_idempotency_key());
  out.request.set_fresh(args.has("fresh"));
  out.tables = args.texts("table");
  out.table_comments = COPPICE_TRY(table_comments(args));
  if (out.table_comments && out.tables.empty() && out.file.empty())
    return usage_error("the options for comments need --table, or a FILE");
  for (auto& text : args.texts("input")) {
    auto sign = text.find('=');
    if (sign == text.npos || sign == 0 || sign + 1 == text.size()
        || !is_valid_utf8(text))
      return usage_error("--input: " + quote(text) + " is not NAME=SOURCE");
    if (!out.inputs.emplace(text.substr(0, sign), text.substr(sign + 1)).second)
      return usage_error("--input: " + quote(text.substr(0, sign))
                         + " is given twice");
  }
  return out;
}

} // namespace

void declare_start_options(boost::program_options::options_description& x) {
  auto add = x.add_options();
  add("table", texts_value("[JOB=]FILE"),
      "start: use this table for one run; may be repeated");
  add("input", texts_value("NAME=SOURCE"),
      "start: use a file, a folder or TASK:PATH in place of the input NAME; "
      "may be repeated");
  add("fresh", "start: run all jobs, even those that could be reused");
  add("dry-run", "start: only print what is known to need a run");
  add("follow,f", "start: show the progress of each job, then fetch the "
                  "outputs that no job takes");
  declare_table_comments(x);
}

result<> expect_no_start_options(const arguments& args) {
  boost::program_options::options_description own;
  declare_start_options(own);
  for (auto& x : own.options())
    if (args.has(x->long_name()))
      return usage_error("--" + x->long_name() + " is for 'flow start'");
  return ok();
}

result<action> prepare_start(const arguments& args) {
  auto what = COPPICE_TRY(read_start_options(args));
  after_start then{args.has("json"), args.has("wait")};
  if (args.has("follow"))
    then.folder = args.has("to") ? args.text("to") : ".";
  if (args.has("to") && then.folder.empty())
    return usage_error("--to needs --follow, and the name of a folder");
  if (args.has("dry-run"))
    return action{[what, then](context& ctx) {
      return dry_run(ctx, what, then.prints_json);
    }};
  return action{
    [what, then](context& ctx) { return start_flow_run(ctx, what, then); }};
}

} // namespace coppice
