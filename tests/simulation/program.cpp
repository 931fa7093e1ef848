// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/simulation/program.hpp"

#include "actors/worker/kinds/checkpoint_file.hpp"
#include "actors/worker/stray_processes.hpp"
#include "runtime/os/wall_clock.hpp"
#include "tests/simulation/gang_rules.hpp"
#include "tests/simulation/trace.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <csignal>
#include <fstream>

namespace coppice::sim {

namespace {

uint32_t number_in(const std::string& text) {
  return static_cast<uint32_t>(std::strtoul(text.c_str(), nullptr, 10));
}

uint32_t number_in_file(const std::filesystem::path& file) {
  uint32_t out = 0;
  std::ifstream{file} >> out;
  return out;
}

} // namespace

program_plan
program_plan::of(const google::protobuf::RepeatedPtrField<std::string>& argv) {
  auto from_end = [&](int i) { return number_in(argv[argv.size() - i]); };
  return {from_end(4), from_end(3), from_end(2), from_end(1)};
}

void program_plan::write_to(proto::ExecPayload& out) const {
  out.clear_argv();
  out.add_argv("count");
  for (auto x : {user, steps, traits, version})
    out.add_argv(std::to_string(x));
}

program::program(ledger& book, const std::string& node,
                 proto::StartCommand start, reporter report)
  : start_(std::move(start)),
    plan_(program_plan::of(start_.argv())),
    user_(book.users.at(plan_.user)),
    entry_(user_.executions.emplace_back()),
    report_(std::move(report)),
    folder_(start_.working_folder()) {
  entry_.number = user_.executions.size() - 1;
  entry_.task = variable("COPPICE_TASK_ID");
  entry_.attempt = number_in(variable("COPPICE_ATTEMPT"));
  entry_.node = node;
  entry_.version = std::max({plan_.version, number_in(variable("VERSION")),
                             number_in_file(folder_ / "version")});
  entry_.limits = user_.limits;
  steps_done_ = std::max(number_in_file(variable("COPPICE_CHECKPOINT")),
                         number_in_file(folder_ / "state"));
  entry_.rank = number_in(variable("COPPICE_RANK"));
  entry_.first_step = steps_done_;
  if (!variable("COPPICE_RANK").empty())
    check_rank_start(book, user_, entry_, folder_ / "version");
  note(fmt::format("starts version {} at step {} of {}", entry_.version,
                   steps_done_, plan_.steps));
  if (steps_done_ > 0)
    cover(variable(resumes_variable).empty()
            ? "case: resumed from a checkpoint"
            : "case: resumed from restart files");
}

std::optional<int> program::step() {
  using enum program_plan::trait;
  if (++steps_done_ % 5 == 0) {
    proto::CommandNews update;
    update.mutable_progress()->set_message(std::to_string(steps_done_));
    update.mutable_progress()->set_changed_ms(wall_clock_ms());
    if (!plan_.has(reports_no_progress))
      report_(update);
    auto is_asked = plan_.has(saves_when_asked)
                    && std::filesystem::exists(variable(attempt_folder_variable)
                                               + "/checkpoint-wanted");
    if (is_asked && !std::exchange(was_asked_, true)
        && plan_.has(botches_first_save))
      announce("missing");
    else if (is_asked || (plan_.has(saves_regularly) && steps_done_ % 15 == 0))
      save();
  }
  if (entry_.attempt == 1 && steps_done_ >= plan_.steps / 2) {
    if (plan_.has(continues)) {
      save();
      return program_plan::continue_code;
    }
    auto nodes = std::max(number_in(variable("COPPICE_NODES")), 1u);
    if ((plan_.has(needs_more_ram) || plan_.has(fails_first_attempt))
        && entry_.rank == plan_.user % nodes)
      return plan_.has(needs_more_ram) ? 128 + SIGKILL : 1;
  }
  if (steps_done_ < plan_.steps
      || (plan_.has(is_endless) && entry_.version == 0))
    return std::nullopt;
  if (plan_.has(always_fails))
    return 1;
  write_dated(folder_ / "out", std::string(entry_.number + 1, 'x'));
  return 0;
}

std::optional<int> program::on_stop_signal() {
  if (plan_.has(program_plan::ignores_stop))
    return step();
  if (!plan_.has(program_plan::stops_politely))
    return 128 + SIGTERM;
  save();
  return 0;
}

void program::save() {
  entry_.has_saved = true;
  auto has_restart_files = !variable(resumes_variable).empty();
  auto file = has_restart_files ? (folder_ / "state").string()
                                : variable(attempt_folder_variable) + "/saved";
  write_dated(file, std::to_string(steps_done_));
  if (!has_restart_files)
    announce(file);
}

void program::announce(const std::string& checkpoint) {
  proto::CommandNews update;
  update.add_checkpoints(checkpoint);
  report_(update);
}

void program::note(const std::string& text) const {
  record(user_.number,
         fmt::format("process {} ({}, attempt {}, rank {}, on {}) {}",
                     entry_.number, entry_.task, entry_.attempt, entry_.rank,
                     entry_.node, text));
}

std::string program::variable(std::string_view name) const {
  std::string out;
  for (auto& x : start_.environment())
    if (x.name() == name)
      out = x.value();
  return out;
}

void write_dated(const std::filesystem::path& file, const std::string& text) {
  std::ofstream{file} << text;
  timespec times[2] = {};
  ::clock_gettime(CLOCK_REALTIME, &times[1]);
  ::utimensat(AT_FDCWD, file.c_str(), times, 0);
}

task_kind exclusive_kind(ledger& book) {
  task_kind out;
  out.info.set_name("exclusive");
  out.info.set_exclusive(true);
  out.run = [&book](task_context& x) -> task_result {
    auto user = number_in(x.spec().text());
    auto& latest = book.exclusive_attempts[to_string(x.id())];
    record(user, fmt::format("attempt {} starts on {}", x.attempt(),
                             this_process().name));
    for (auto i = 0; i < 80; ++i) {
      if (x.cancelled())
        return "interrupted";
      require(std::exchange(latest, x.attempt()) <= x.attempt(), 6, user,
              "two exclusive attempts overlap");
      x.progress(i);
      x.sleep_for(program::step_time);
    }
    return "complete";
  };
  return out;
}

} // namespace coppice::sim
