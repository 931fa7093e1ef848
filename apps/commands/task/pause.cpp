// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/change_tasks.hpp"
#include "apps/cli/command_list.hpp"

namespace coppice {

namespace {

using hold_item = proto::HoldReply::Item;

auto& ids_to_pause(proto::Request& x) {
  return *x.mutable_hold()->mutable_ids();
}

auto& ids_to_resume(proto::Request& x) {
  x.mutable_hold()->set_resume(true);
  return *x.mutable_hold()->mutable_ids();
}

auto& items(const proto::Reply& x) {
  return x.hold().items();
}

const char* tell_paused(const hold_item& x) {
  return x.state() == proto::WAITING
           ? "is paused"
           : "is paused: running attempts continue, but no new ones start";
}

const char* tell_resumed(const hold_item&) {
  return "is resumed";
}

result<action> prepare_pause(const arguments& args) {
  return prepare_change<hold_item>(args, {ids_to_pause, items, tell_paused});
}

result<action> prepare_resume(const arguments& args) {
  return prepare_change<hold_item>(args, {ids_to_resume, items, tell_resumed});
}

} // namespace

const command pause_command_info{
  .name = "pause",
  .brief = "hold tasks until they are resumed",
  .synopsis = "[options] ID...",
  .text
  = "A paused task starts no new attempts until 'coppice resume'. Attempts\n"
    "that are already running continue.\n"
    "\n"
    "Example: coppice pause 1.1.42\n",
  .declare = declare_change,
  .prepare = prepare_pause,
};

const command resume_command_info{
  .name = "resume",
  .brief = "resume paused tasks",
  .synopsis = "[options] ID...",
  .text
  = "If the task was waiting, its --timeout starts again from zero. To extend\n"
    "the time limit of a running task, use 'coppice change'.\n"
    "\n"
    "Example: coppice resume 1.1.42\n",
  .declare = declare_change,
  .prepare = prepare_resume,
};

} // namespace coppice
