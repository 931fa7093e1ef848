// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/launcher/command_table.hpp"

#include "apps/launcher/command_end.hpp"
#include "apps/launcher/command_start.hpp"
#include "apps/launcher/delegation.hpp"
#include "runtime/os/boot_time.hpp"

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <span>
#include <utility>

namespace coppice {

namespace {

/// Minimum interval between two progress updates of a command.
constexpr auto min_update_interval = std::chrono::milliseconds{50};

} // namespace

command_table::command_table(launcher_channel& node,
                             const proto::LauncherEstate& estate,
                             std::function<bool()> is_stopping)
  : node_(node),
    is_stopping_(std::move(is_stopping)),
    open_files_(estate.open_files()),
    pipes_(epoll_create1(EPOLL_CLOEXEC)),
    groups_(claimed_control_group()),
    logs_(estate),
    last_id_(estate.last_id()) {
  if (estate.items().empty())
    groups_.remove_all();
  for (auto& x : estate.items())
    add(launcher_command{x});
}

// -- requests -----------------------------------------------------------------

void command_table::handle(const proto::LaunchRequest& x) {
  switch (x.request_case()) {
    case proto::LaunchRequest::kStart:
      return start(x.start());
    case proto::LaunchRequest::kStop:
      return stop(x.stop());
    case proto::LaunchRequest::kRenew:
      return renew(x.renew());
    case proto::LaunchRequest::kMemory:
      return note(x.memory());
    case proto::LaunchRequest::kPause:
      return pause(x.pause());
    case proto::LaunchRequest::kSignal:
      return send_signal(x.signal());
    case proto::LaunchRequest::kList:
      return list();
    case proto::LaunchRequest::kAdopt:
      return adopt(x.adopt().id());
    case proto::LaunchRequest::kForget:
      for (auto id : x.forget().ids())
        forget(id);
      return;
    case proto::LaunchRequest::REQUEST_NOT_SET:
      node_.distrust("the node sent an unknown request");
  }
}

launcher_command* command_table::find(uint64_t id) {
  auto i = commands_.find(id);
  return i == commands_.end() ? nullptr : &i->second;
}

void command_table::add(launcher_command command) {
  auto id = command.record.id();
  auto& x = commands_.emplace(id, std::move(command)).first->second;
  if (x.is_over())
    return;
  watch_pipe(EPOLL_CTL_ADD, x.exec_status, id);
  watch_pipe(EPOLL_CTL_ADD, x.progress, id);
  std::vector<file_id> outputs;
  for (auto& file : {x.log, file_of(x.progress.get())})
    if (file)
      outputs.push_back(*file);
  owners_.add(id, x.record.pid(), !x.record.has_exited(), std::move(outputs));
  check_soon(x);
}

void command_table::start(const proto::StartCommand& x) {
  if (commands_.contains(x.id()))
    return node_.distrust("the node used an id twice");
  last_id_ = std::max(last_id_, x.id());
  rank_.raise(true);
  auto command = start_command(x, open_files_, groups_, logs_);
  command.is_watched = true;
  if (command.record.has_not_started()) {
    groups_.close(command.record);
    return send_end(command);
  }
  before_exec_.insert(x.id());
  add(std::move(command));
}

void command_table::stop(const proto::StopCommand& x) {
  auto* command = find(x.id());
  // It may have ended while the request was in transit.
  if (!command || command->is_over())
    return;
  pauses_.end(x.id());
  command->record.set_stop(x.reason());
  request_stop(command->record, x.grace_ms(), read_boot_time());
  check_soon(*command);
}

void command_table::renew(const proto::RenewCommand& x) {
  auto* command = find(x.id());
  if (!command || command->record.ends_at_ns() <= read_boot_time().count())
    return;
  command->record.set_ends_at_ns(x.ends_at_ns());
  check_soon(*command);
}

void command_table::note(const proto::NoteMemory& x) {
  auto* command = find(x.id());
  if (!command || command->is_over())
    return;
  record_memory(command->record, x.bytes(), read_boot_time());
  check_soon(*command);
}

void command_table::pause(const proto::PauseCommand& x) {
  constexpr uint64_t max_pause_ms = 60'000;
  auto* command = find(x.id());
  if (x.ms() == 0 || !command || !command->record.has_started()
      || command->record.phase() != proto::CommandRecord::RUNS)
    return pauses_.end(x.id());
  owners_.refresh();
  pauses_.begin(command->record, owners_,
                read_boot_time()
                  + std::chrono::milliseconds{std::min(x.ms(), max_pause_ms)});
}

void command_table::send_signal(const proto::SignalCommand& x) {
  auto* command = find(x.id());
  if (!command || !command->record.has_started()
      || command->record.has_exited())
    return;
  std::vector<pid_t> targets{command->record.pid()};
  if (x.to_all()) {
    owners_.refresh();
    std::ranges::copy(owners_.orphans_of(x.id()), std::back_inserter(targets));
    targets = with_descendants(std::move(targets));
  }
  for (auto pid : targets)
    kill(pid, x.signal());
  if (x.warned_after_ms() > 0)
    command->record.mutable_started()->set_warned_after_ms(x.warned_after_ms());
}

void command_table::list() {
  proto::LaunchEvent event;
  auto& out = *event.mutable_kept();
  out.set_last_id(last_id_);
  for (auto& [id, x] : commands_) {
    if (!x.is_kept())
      continue;
    auto& item = *out.add_items();
    item.set_id(id);
    item.set_note(x.record.note());
    item.set_stop(x.record.stop());
  }
  node_.send(event);
}

void command_table::adopt(uint64_t id) {
  auto* x = find(id);
  if (!x || std::exchange(x->is_watched, true))
    return;
  send_start(*x);
  x->has_update = false;
  send_progress_update(*x, x->digest.take_summary());
  if (x->is_over())
    send_end(*x);
}

void command_table::forget(uint64_t id) {
  auto* x = find(id);
  if (!x)
    return;
  x->record.clear_note();
  request_stop(x->record, 0, read_boot_time());
  if (x->is_over())
    commands_.erase(id);
  else
    check_soon(*x);
}

void command_table::lose_node() {
  pauses_.end_until(launch_time::max());
  for (auto& [id, x] : commands_) {
    x.is_watched = false;
    if (x.is_kept())
      continue;
    request_stop(x.record, 0, read_boot_time());
    check_soon(x);
  }
}

// -- pipes --------------------------------------------------------------------

void command_table::watch_pipe(int operation, const unique_fd& pipe,
                               uint64_t id) {
  // Edge-triggered, because a pipe without writers stays open and is always
  // ready.
  epoll_event event{EPOLLIN | EPOLLET, {}};
  event.data.u64 = id;
  if (pipe)
    epoll_ctl(pipes_.get(), operation, pipe.get(), &event);
}

void command_table::close_pipe(unique_fd& pipe) {
  // Remove the pipe explicitly: children hold copies until their exec, which
  // would keep it in the epoll set.
  watch_pipe(EPOLL_CTL_DEL, pipe, 0);
  pipe.reset();
}

void command_table::read_pipes() {
  std::array<epoll_event, 64> ready;
  auto n = epoll_wait(pipes_.get(), ready.data(), ready.size(), 0);
  for (auto& event :
       std::span{ready}.first(static_cast<size_t>(std::max(n, 0)))) {
    uint64_t id = event.data.u64;
    auto& x = commands_.at(id);
    check_exec(x);
    if (x.read_progress(logs_) > 0)
      watch_pipe(EPOLL_CTL_MOD, x.progress, id); // Reports any rest.
    if (x.has_update)
      timed_.insert(id);
  }
}

void command_table::check_exec(launcher_command& x) {
  if (!x.exec_status || !read_exec_status(x))
    return;
  close_pipe(x.exec_status);
  before_exec_.erase(x.record.id());
  send_start(x);
  if (x.record.phase() == proto::CommandRecord::TERMINATED)
    check_soon(x);
}

// -- ends of processes --------------------------------------------------------

void command_table::reap() {
  auto status = 0;
  rusage usage{};
  for (pid_t pid = 0; (pid = wait4(-1, &status, WNOHANG, &usage)) > 0;) {
    auto id = owners_.release(pid);
    if (!id)
      continue;
    auto& x = commands_.at(*id);
    if (pid == x.record.pid() && !x.record.has_exited()) {
      check_exec(x);
      pauses_.end(*id);
      record_exit(x.record, status, usage, read_boot_time());
    }
    check_soon(x);
  }
}

void command_table::check_soon(launcher_command& x) {
  if (x.is_over())
    return;
  x.check_at = {};
  timed_.insert(x.record.id());
}

launch_time command_table::attend() {
  auto now = read_boot_time();
  auto first = pauses_.end_until(now);
  knows_orphans_ = false;
  for (auto i = timed_.begin(); i != timed_.end();) {
    auto next = attend(commands_.at(*i), now);
    first = std::min(first, next);
    i = next == launch_time::max() ? timed_.erase(i) : std::next(i);
  }
  owners_.kill_unknown();
  rank_.raise(!before_exec_.empty());
  return first;
}

launch_time command_table::attend(launcher_command& x, launch_time now) {
  if (now >= x.check_at) {
    auto had_exited = x.record.has_exited();
    if (had_exited && !std::exchange(knows_orphans_, true))
      owners_.refresh();
    x.check_at = advance_end(x, owners_.orphans_of(x.record.id()), logs_, now);
    if (had_exited)
      x.record.mutable_exited()->set_is_all_gone(
        !owners_.has_unknown() && x.record.exited().outlived_by() == 0);
    if (!had_exited && x.record.has_exited())
      owners_.release(x.record.pid()); // It counts as an orphan.
  }
  if (x.is_over()) {
    finish(x);
    return launch_time::max();
  }
  if (!x.has_update || !x.is_watched)
    return x.check_at;
  if (now >= x.next_update_at) {
    x.next_update_at = now + min_update_interval;
    x.has_update = node_.is_congested();
    if (!x.has_update)
      send_progress_update(x, x.digest.take_news());
  }
  return x.has_update ? std::min(x.check_at, x.next_update_at) : x.check_at;
}

void command_table::finish(launcher_command& x) {
  auto id = x.record.id();
  close_pipe(x.exec_status);
  close_pipe(x.progress);
  before_exec_.erase(id);
  logs_.forget(id);
  owners_.remove(id, x.record.pid());
  report_memory(x.record);
  groups_.close(x.record);
  // When the whole node is stopped, the signal may have killed the command
  // before it reached the launcher.
  x.record.mutable_exited()->set_stopped(is_stopping_());
  if (x.is_watched && x.has_update)
    send_progress_update(x, x.digest.take_news());
  send_end(x);
  if (!x.is_kept())
    commands_.erase(id);
}

// -- events -------------------------------------------------------------------

void command_table::send_start(const launcher_command& x) {
  if (!x.is_watched || !x.record.has_started())
    return;
  proto::LaunchEvent event;
  *event.mutable_started() = x.record.started();
  // Not stored in the record, which an older launcher version may have written.
  event.mutable_started()->set_can_attach(true);
  node_.send(event);
}

void command_table::send_progress_update(const launcher_command& x,
                                         proto::CommandNews news) {
  if (news.ByteSizeLong() == 0)
    return;
  proto::LaunchEvent event;
  *event.mutable_news() = std::move(news);
  event.mutable_news()->set_id(x.record.id());
  node_.send(event);
}

void command_table::send_end(const launcher_command& x) {
  if (!x.is_watched)
    return;
  proto::LaunchEvent event;
  if (x.record.has_not_started())
    *event.mutable_not_started() = x.record.not_started();
  else
    *event.mutable_exited() = x.record.exited();
  node_.send(event);
}

// -- the next program ---------------------------------------------------------

void command_table::save_for_exec(proto::LauncherEstate& out) {
  rank_.raise(false);
  out.set_last_id(last_id_);
  logs_.save_for_exec(out);
  for (auto& [id, x] : commands_)
    *out.add_items() = x.save_for_exec();
}

void command_table::resume_without_exec() {
  logs_.resume_without_exec();
  for (auto& [id, x] : commands_)
    for (auto fd : {x.exec_status.get(), x.progress.get()})
      fcntl(fd, F_SETFD, FD_CLOEXEC);
}

size_t command_table::count_kept() const {
  return static_cast<size_t>(std::ranges::count_if(
    commands_, [](auto& x) { return x.second.is_kept(); }));
}

} // namespace coppice
