// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The commands `approve` and `reject`.

#include "apps/cli/change_tasks.hpp"
#include "apps/cli/command_list.hpp"
#include "runtime/text/utf8.hpp"

namespace coppice {

namespace {

void declare_decision(boost::program_options::options_description& x) {
  x.add_options()("reason", text_value("TEXT"),
                  "why; it is recorded with your name");
  declare_change(x);
}

auto& ids_to_decide(proto::Request& x) {
  return *x.mutable_hold()->mutable_ids();
}

auto& items_decided(const proto::Reply& x) {
  return x.hold().items();
}

template <proto::TaskAction::Kind Decision>
const char* tell_decision(const proto::HoldReply::Item&) {
  return Decision == proto::TaskAction::APPROVED ? "is approved"
                                                 : "is rejected";
}

template <proto::TaskAction::Kind Decision>
result<action> prepare_decision(const arguments& args) {
  task_change<proto::HoldReply::Item> what{ids_to_decide, items_decided,
                                           tell_decision<Decision>};
  what.request.mutable_hold()->set_decision(Decision);
  what.request.mutable_hold()->set_reason(to_valid_utf8(args.text("reason")));
  return prepare_change(args, std::move(what));
}

} // namespace

const command approve_command_info{
  .name = "approve",
  .brief = "let a job start that waits for approval",
  .synopsis = "[options] RUN/JOB...",
  .text
  = "A job with 'approve = true' waits for this command, or for 'reject'.\n"
    "'coppice status' lists such jobs.\n"
    "\n"
    "Example: coppice approve 1.1.42/publish\n",
  .declare = declare_decision,
  .prepare = prepare_decision<proto::TaskAction::APPROVED>,
};

const command reject_command_info{
  .name = "reject",
  .brief = "refuse a job that waits for approval",
  .synopsis = "[options] RUN/JOB...",
  .text = "The job does not run, nor do the jobs that need its success.\n"
          "The run ends as cancelled, and starts no alert.\n"
          "\n"
          "Example: coppice reject 1.1.42/publish --reason 'too few reads'\n",
  .declare = declare_decision,
  .prepare = prepare_decision<proto::TaskAction::REJECTED>,
};

} // namespace coppice
