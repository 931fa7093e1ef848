// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The commands `files` and `get`.

#include "apps/commands/task/get.hpp"

#include "apps/cli/command_list.hpp"
#include "apps/cli/file_transfer.hpp"
#include "apps/cli/job_names.hpp"
#include "apps/cli/stored_inputs.hpp"
#include "apps/commands/task/file_choice.hpp"
#include "apps/commands/task/store_usage.hpp"
#include "apps/render/json.hpp"
#include "apps/render/text.hpp"
#include "files/changed_inputs.hpp"
#include "files/file_scan.hpp"
#include "files/local_edits.hpp"
#include "files/tree_placer.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/request/task_path.hpp"
#include "runtime/text/size_text.hpp"

#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Finds out what is needed to tell which local files have changed since the
/// submit.
result<local_edits> find_edit_rules(context& ctx, const file_access& how,
                                    const get_options& what) {
  // Allows for the resolution of file times, and for the drift of clocks.
  constexpr int64_t tick_ms = 10;
  constexpr int64_t ms_per_drift = 1'000;
  proto::Request request;
  request.mutable_get()->add_ids(what.id);
  request.mutable_get()->set_full(true);
  request.mutable_get()->set_wants_age(true);
  auto asked_ms = wall_clock_ms();
  auto reply = COPPICE_TRY(send_one_request(how, std::move(request)));
  auto x = COPPICE_TRY(only_task(reply, what.id));
  local_edits out{what.folder, x.id(), x.submitted_ms(),
                  x.submitted_ms() + x.age_ms(), what.submitted_ms};
  if (!out.local_submit_ms && x.has_age_ms())
    out.local_submit_ms
      = asked_ms - x.age_ms() - tick_ms - x.age_ms() / ms_per_drift;
  out.on_kept = [&ctx, folder = out.folder](auto& path, auto& copy) {
    ctx.complain(quote((folder / path).lexically_normal().string())
                 + " has changed since the submit; your version is now "
                 + quote((folder / copy).lexically_normal().string()));
  };
  std::vector<std::string> sent;
  for (auto& input : x.spec().exec().files().inputs())
    if (what.folder == "." && input.job().empty() && !input.is_row()
        && stays_inside(input.path()) && !names_task_outputs(input.path(), "."))
      sent.push_back(input.tree());
  // Damaged inputs must not keep anybody from their outputs.
  if (auto inputs = read_merged_manifest(how, sent))
    out.inputs = std::move(inputs.value());
  return out;
}

/// Removes from *xs* the outputs that are identical to uploaded inputs.
/// Fetching those would undo local edits, moves or deletions made while the
/// task ran.
void drop_untouched(context& ctx, const manifest& inputs, manifest& xs) {
  std::erase_if(xs, [&](auto& x) {
    auto* before = find_entry(inputs, x.path());
    if (!before || !is_same_entry(*before, x))
      return false;
    if (struct stat file_info{};
        x.kind() == proto::FileEntry::FILE
        && ::stat(x.path().c_str(), &file_info) == 0
        && stamp_of(file_info).written_ns != x.written_ns())
      ctx.complain("warning: " + quote(x.path())
                   + " was changed locally while the task ran, so it is not "
                     "overwritten with the task's older version");
    return true;
  });
}

std::string mode_text(const proto::FileEntry& x) {
  std::string out = x.kind() == proto::FileEntry::FOLDER ? "d"
                    : x.kind() == proto::FileEntry::LINK ? "l"
                                                         : "-";
  for (auto bit = 0u; bit < 9; ++bit)
    out += (x.mode() & (0400u >> bit)) != 0 ? "rwx"[bit % 3] : '-';
  return out;
}

/// Warns about files that could not be read from an attempt's folder, and
/// returns the exit code.
exit_code conclude(context& ctx, const get_options& what,
                   const file_choice& x) {
  auto is_partial = x.is_partial;
  for (auto& flaw : x.folder ? x.folder->flaws : std::vector<error>{}) {
    ctx.complain("warning: " + flaw.message);
    // The files of a running attempt are expected to change.
    is_partial |= flaw.code != ec::conflict || !what.attempt;
  }
  return is_partial ? exit_code::refused : exit_code::success;
}

result<> print_files(context& ctx, bool json, const manifest& xs) {
  for (auto& x : xs) {
    if (json) {
      ctx.out << to_json(describe_file(x)) << '\n';
      continue;
    }
    auto size
      = x.kind() == proto::FileEntry::FILE ? render_bytes(x.size()) : "";
    ctx.out << mode_text(x) << std::string(12 - size.size(), ' ') << size
            << "  " << printable(x.path())
            << (x.target().empty() ? "" : " -> " + printable(x.target()))
            << '\n';
  }
  return ok();
}

exit_code list_outputs(context& ctx, const get_options& what, bool json) {
  file_transfer transfer{ctx, ""};
  auto print = [&](const manifest& xs) { return print_files(ctx, json, xs); };
  auto chosen = choose_files(ctx, transfer.access(), what, print);
  auto done = chosen ? print(chosen.value().files) : chosen.error();
  if (done)
    for (auto& part : chosen.value().unstored)
      ctx.complain("the files of " + part.name()
                   + " are only on its node; see 'coppice files " + part.id()
                   + "'");
  if (done)
    repeat_warning(ctx, what.id);
  return done ? conclude(ctx, what, chosen.value())
              : transfer.fail(done.error());
}

/// Writes a checkpoint that has no tree, and adds its time to *x*.
result<> write_small_checkpoint(const std::filesystem::path& folder,
                                const target_folder& to, file_choice& x) {
  auto& entry = x.files[0];
  const entry_place at{to.top(), entry.path(), ".coppice-part-checkpoint"};
  auto done = replace_file(folder / at.draft, *x.data);
  if (struct stat info{}; ::stat((folder / at.draft).c_str(), &info) == 0)
    entry.set_written_ns(stamp_of(info).written_ns);
  return done ? to.publish(at, entry.path()) : done;
}

result<> write_files(const file_access& how, const local_edits& edits,
                     file_choice& x) {
  auto to = COPPICE_TRY(target_folder::open(edits.folder, {}));
  to.make_way = [&](auto& at, auto& path) { return edits.make_way(at, path); };
  COPPICE_TRY(x.data     ? write_small_checkpoint(edits.folder, to, x)
              : x.folder ? fetch_folder(how, *x.folder, x.files, to)
                         : place_files(how, x.files, to));
  edits.mark_as_fetched(x.files);
  return to.sync();
}

result<get_options> read_get_options(const arguments& args) {
  COPPICE_TRY(expect_words(args, 1, 2, "a task id"));
  COPPICE_TRY(expect_task_id(args.words[0]));
  get_options out{args.words[0], args.words.size() > 1 ? args.words[1] : "",
                  "."};
  if (!stays_inside(out.pattern))
    return usage_error(quote(out.pattern)
                       + " is not a path among the outputs; for the folder to "
                         "write to, use --to");
  out.is_checkpoint = args.has("checkpoint");
  if (!args.has("attempt"))
    return out;
  auto number
    = args.text("attempt") == "last"
        ? int64_t{0}
        : args.number("attempt", 0, 1, std::numeric_limits<uint32_t>::max());
  if (!number)
    return usage_error("--attempt: " + quote(args.text("attempt"))
                       + " is neither the number of an attempt nor 'last'");
  out.attempt = static_cast<uint32_t>(number.value());
  return out;
}

result<action> prepare_removal(const arguments& args) {
  if (args.words.size() != 1 || args.has("attempt") || args.has("checkpoint"))
    return usage_error("--remove takes a task id, and frees all its outputs");
  COPPICE_TRY(expect_task_id(args.words[0]));
  return with_tasks_to_change(
    {args.words[0]},
    [json = args.has("json")](context& ctx, auto& ids) {
      return free_outputs(ctx, ids[0], json);
    },
    proto::ResolveRequest::UNIQUE);
}

result<action> prepare_files(const arguments& args) {
  if (args.has("remove"))
    return prepare_removal(args);
  if (args.words.empty() && !args.has("attempt") && !args.has("checkpoint"))
    return action{[json = args.has("json")](context& ctx) {
      return show_store(ctx, json);
    }};
  auto order = COPPICE_TRY(read_get_options(args));
  return with_tasks({order.id}, [what = order, json = args.has("json")](
                                  context& ctx, auto& ids) {
    auto named = what;
    named.id = ids[0];
    return list_outputs(ctx, named, json);
  });
}

result<action> prepare_get(const arguments& args) {
  auto order = COPPICE_TRY(read_get_options(args));
  if (args.has("to") && args.text("to").empty())
    return usage_error("--to: the name of the folder is missing");
  if (args.has("to"))
    order.folder = args.text("to");
  order.is_quiet = args.has("quiet");
  order.prints_json = args.has("json");
  return with_tasks({order.id}, [what = order](context& ctx, auto& ids) {
    auto named = what;
    named.id = ids[0];
    auto code = get_outputs(ctx, named);
    if (code != exit_code::no_cluster)
      repeat_warning(ctx, named.id);
    return code;
  });
}

void declare_attempt(boost::program_options::options_description& x) {
  x.add_options()(
    "attempt", text_value("N|last"),
    "instead of the outputs, use this attempt's working folder on its node; "
    "the folder is available while the attempt runs, if it did not succeed, or "
    "if it wrote files that were not stored")(
    "checkpoint", "instead of the outputs, use the checkpoint in the store; "
                  "with --attempt, the one that this attempt saved");
}

void declare_files(boost::program_options::options_description& x) {
  declare_attempt(x);
  x.add_options()("json", "print a JSON object for each file")(
    "remove", "delete all outputs of the task, once it and its run have ended");
}

void declare_get(boost::program_options::options_description& x) {
  declare_attempt(x);
  x.add_options()("to", text_value("DIR"),
                  "folder to write to (default: the current one)")(
    "quiet,q",
    "print only errors")("json", "print a JSON object for each fetched file");
}

} // namespace

exit_code get_outputs(context& ctx, const get_options& what) {
  file_choice chosen;
  proto::StoredTree all;
  {
    file_transfer transfer{ctx, what.is_quiet        ? ""
                                : what.is_checkpoint ? "fetching the checkpoint"
                                                     : "fetching outputs"};
    auto edits = find_edit_rules(ctx, transfer.access(), what);
    if (!edits)
      return transfer.fail(edits.error());
    auto write = [&](file_choice& x) {
      if (what.submitted_ms)
        drop_untouched(ctx, edits.value().inputs, x.files);
      auto written = write_files(transfer.access(), edits.value(), x);
      all.set_files(all.files() + measure(x.files).files());
      all.set_bytes(all.bytes() + measure(x.files).bytes());
      return written && what.prints_json ? print_files(ctx, true, x.files)
                                         : written;
    };
    auto write_some = [&](manifest xs) {
      file_choice some{std::move(xs)};
      return write(some);
    };
    auto found = what.files
                   ? result<file_choice>{file_choice{*what.files}}
                   : choose_files(ctx, transfer.access(), what, write_some);
    auto done = found ? write(found.value()) : found.error();
    if (!done)
      return transfer.fail(done.error());
    chosen = std::move(found.value());
  }

  if (!what.is_quiet)
    ctx.complain("fetched " + std::to_string(all.files())
                 + (all.files() == 1 ? " file, " : " files, ")
                 + render_bytes(all.bytes()));
  auto code = conclude(ctx, what, chosen);
  for (auto& part : chosen.unstored) {
    auto own = what;
    own.id = part.id();
    own.folder = join_paths(what.folder, part.name());
    if (auto fetched = get_outputs(ctx, own); fetched != exit_code::success)
      code = fetched;
  }
  return code;
}

const command files_command_info{
  .name = "files",
  .brief = "list or remove the output files of a task",
  .synopsis = "[options] [ID [PATH]]",
  .text
  = "The outputs of a distributed job or a run have one folder for each piece\n"
    "or job that has succeeded. PATH selects a file or folder, and can\n"
    "contain wildcards. Without an ID, the command prints how much storage\n"
    "each product uses.\n"
    "\n"
    "Example: coppice files 1.1.42/work '*.csv'\n",
  .declare = declare_files,
  .prepare = prepare_files,
};

const command get_command_info{
  .name = "get",
  .brief = "fetch the output files of a task",
  .synopsis = "[options] ID [PATH]",
  .text
  = "Downloads the files that 'coppice files' lists, keeping their paths. "
    "They\n"
    "replace local files of the same names, but one that has changed since "
    "the\n"
    "submit is kept as NAME.local. If the download is interrupted, run the\n"
    "command again to resume it.\n"
    "\n"
    "Example: coppice get 1.1.42 out.json --to results\n",
  .declare = declare_get,
  .prepare = prepare_get,
};

void repeat_warning(context& ctx, const std::string& id) {
  proto::Request request;
  request.mutable_get()->add_ids(id);
  if (auto reply = ctx.cluster().ask(std::move(request)))
    for (auto& x : reply.value().get().items())
      if (!x.task().warning().empty())
        ctx.complain("warning: " + x.task().warning());
}

} // namespace coppice
