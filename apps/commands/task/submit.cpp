// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/commands/task/bulk_submit.hpp"
#include "apps/commands/task/watch.hpp"
#include "apps/render/text.hpp"

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iostream>

namespace po = boost::program_options;

namespace coppice {

namespace {

void declare_submit(po::options_description& x) {
  x.add_options()("wait,w", "show progress until all tasks have ended")(
    "json", "print a JSON object per task: its id, and 'duplicate' if its "
            "idempotency key was already used")("quiet,q",
                                                "print only errors, for cron");
}

struct submit_order {
  std::string file;
  submit_output output;
  bool wait = false;
};

exit_code submit_all(context& ctx, std::istream& input,
                     const submit_order& what) {
  bulk_submit bulk{ctx, what.output};
  auto code = bulk.run(input);
  if (!what.wait || code == exit_code::no_cluster || bulk.ids().empty())
    return code;
  auto watched = what.output == submit_output::nothing
                   ? watch_quietly(ctx, bulk.ids())
                   : watch_tasks(ctx, bulk.ids(), ctx.err, ctx.err_screen);
  return code == exit_code::success ? watched : code;
}

exit_code submit(context& ctx, const submit_order& what) {
  auto& name = what.file;
  if (name == "-")
    return submit_all(ctx, std::cin, what);
  std::error_code code;
  std::ifstream file{name};
  // A folder can be opened but not read, and a stream reports no error for it.
  if (!file || std::filesystem::is_directory(name, code)) {
    ctx.complain("cannot read " + quote(name) + ": "
                 + (file ? "it is a folder" : strerror(errno)));
    return exit_code::usage;
  }
  auto first = file.peek();
  auto outcome = submit_all(ctx, file, what);
  if (outcome != exit_code::success && (first == '#' || name.ends_with(".sh")))
    ctx.complain(
      "'submit' reads JSON; to run a script, use 'coppice run --script " + name
      + "', or 'coppice slurm sbatch " + name + "'");
  return outcome;
}

result<action> prepare_submit(const arguments& args) {
  COPPICE_TRY(expect_words(args, 1, 1, "the file (- is the standard input)"));
  if (args.has("quiet") && args.has("json"))
    return usage_error("--quiet and --json contradict each other");
  submit_order what{args.words[0], submit_output::ids, args.has("wait")};
  if (args.has("quiet"))
    what.output = submit_output::nothing;
  else if (args.has("json"))
    what.output = submit_output::json;
  return action{[what](context& ctx) { return submit(ctx, what); }};
}

} // namespace

const command submit_command_info{
  .name = "submit",
  .brief = "submit many tasks from a JSON file",
  .synopsis = "[options] FILE|-",
  .text
  = "Each JSON object is a task (docs/reference/commands.md lists the "
    "fields).\n"
    "Objects may be one per line, span several lines, or be in a list:\n"
    "\n"
    "  "
    "{\"kind\":\"exec\",\"exec\":{\"argv\":[\"/bin/"
    "true\"]},\"product\":\"p\",\"idempotencyKey\":\"k1\"}\n"
    "\n"
    "Prints the ids in order. A refused task is reported with its line; the\n"
    "others are still submitted.\n"
    "\n"
    "Example: coppice submit --wait tasks.jsonl\n",
  .declare = declare_submit,
  .prepare = prepare_submit,
};

} // namespace coppice
