// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/change_tasks.hpp"
#include "apps/cli/command_list.hpp"
#include "runtime/spec/placeholders.hpp"

#include <algorithm>
#include <string>
#include <string_view>

namespace po = boost::program_options;

namespace coppice {

namespace {

using retried_item = proto::RetryReply::Item;

auto& ids_to_retry(proto::Request& x) {
  return *x.mutable_retry()->mutable_ids();
}

auto& items_retried(const proto::Reply& x) {
  return x.retry().items();
}

void declare_retry(po::options_description& x) {
  declare_change(x);
  x.add_options()("from", text_value("JOB[,...]"),
                  "of a run: rerun these jobs, and all that depend on them")(
    "only", text_value("JOB[,...]"), "of a run: rerun only these jobs");
}

void add_names(std::string_view text, proto::RetryRequest& out) {
  for (size_t at = 0; at <= text.size();) {
    auto end = std::min(text.find(',', at), text.size());
    auto name = without_blanks(text.substr(at, end - at));
    if (!name.empty())
      out.add_jobs(std::string{name});
    at = end + 1;
  }
}

result<action> prepare_retry(const arguments& args) {
  if (args.has("from") && args.has("only"))
    return usage_error("--from and --only contradict each other");
  task_change<retried_item> what{
    ids_to_retry, items_retried,
    [](const retried_item&) { return "waits for another attempt"; }};
  auto& request = *what.request.mutable_retry();
  for (auto* option : {"from", "only"})
    if (args.has(option)) {
      add_names(args.text(option), request);
      if (request.jobs().empty() || args.words.size() > 1)
        return usage_error("--" + std::string{option}
                           + (request.jobs().empty()
                                ? " names no job"
                                : " only works with a single run"));
    }
  if (args.has("only"))
    request.set_how(proto::ONLY_THESE);
  return prepare_change<retried_item>(args, what);
}

} // namespace

const command retry_command_info{
  .name = "retry",
  .brief = "retry tasks that failed, timed out or were cancelled",
  .synopsis = "[options] ID...",
  .text
  = "A task keeps its id, attempts and checkpoint, and its retry policy\n"
    "counts from zero again. In a run of a flow, only jobs that are not up to\n"
    "date run again, as in make.\n"
    "\n"
    "Example: coppice retry 1.1.42\n"
    "         coppice retry --from post 1.1.5000\n",
  .declare = declare_retry,
  .prepare = prepare_retry,
};

} // namespace coppice
