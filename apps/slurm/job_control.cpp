// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/attach/session.hpp"
#include "apps/slurm/job_query.hpp"
#include "apps/slurm/job_update.hpp"
#include "config/slurm/job_variables.hpp"
#include "runtime/attach/attach_rules.hpp"
#include "runtime/batch.hpp"
#include "runtime/refusal.hpp"
#include "runtime/spec/idempotency_key.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <csignal>
#include <fstream>
#include <iostream>

// The commands scancel and scontrol.

namespace coppice::slurm {

namespace {

constexpr size_t ids_per_request = 1'000;

std::vector<words> id_batches(const std::vector<job_record>& jobs) {
  words ids;
  for (auto& x : jobs)
    ids.push_back(to_string(x.task));
  return in_batches(ids, ids_per_request);
}

/// Returns the first error of the items of a reply, unless it has the code
/// *harmless*.
result<> check_items(const auto& items, std::optional<ec> harmless = {}) {
  for (auto& x : items)
    if (x.has_error() && code_of(x.error()) != harmless)
      return error{ec::conflict, x.error().message()};
  return ok();
}

command_result cancel_jobs(session& self, const std::vector<job_record>& jobs) {
  for (auto& ids : id_batches(jobs)) {
    proto::Request request;
    request.mutable_cancel()->mutable_ids()->Add(ids.begin(), ids.end());
    auto reply = COPPICE_TRY(self.ask(std::move(request)));
    // A conflict means that the job has just ended.
    COPPICE_TRY(check_items(reply.cancel().items(), ec::conflict));
  }
  return 0;
}

result<proto::Reply> send_signal(session& self, const job_record& job,
                                 int signal) {
  proto::AttachRequest request;
  request.set_id(to_string(job.task));
  request.mutable_signal()->set_name(std::to_string(signal));
  return self.ask(session_envelope(std::move(request)));
}

command_result signal_jobs(session& self, const std::vector<job_record>& jobs,
                           int signal, const parsed_options& options) {
  auto is_for_steps = !options.has("batch") && !options.has("full");
  auto code = 0;
  for (auto& job : jobs) {
    auto sent = options.has("full") ? send_signal(self, job, whole_job_signal)
                                    : proto::Reply{};
    if (sent)
      sent = send_signal(self, job,
                         signal + (is_for_steps ? step_signal_offset : 0));
    if (!sent) {
      self.report("error: job " + job.fields.at("id") + ": "
                  + sent.error().message);
      code = 1;
    }
  }
  return code;
}

command_result hold_jobs(session& self, const words& names, bool releases) {
  auto jobs
    = COPPICE_TRY(find_named(self, names, {.keeps_arrays_whole = true}));
  for (auto& ids : id_batches(jobs)) {
    proto::Request request;
    request.mutable_hold()->set_resume(releases);
    request.mutable_hold()->mutable_ids()->Add(ids.begin(), ids.end());
    auto reply = COPPICE_TRY(self.ask(std::move(request)));
    COPPICE_TRY(check_items(reply.hold().items()));
  }
  return 0;
}

result<> requeue_job(session& self, const job_record& job) {
  auto id = to_string(job.task);
  if (job.fields.at("requeue") == "0" || job.state == "COMPLETED"
      || job.state == "COMPLETING")
    return error{ec::conflict,
                 "job " + job.fields.at("id") + " cannot be requeued: it "
                   + (job.fields.at("requeue") == "0" ? "has --no-requeue"
                                                      : "is " + job.state)};
  proto::Request request;
  if (job.ended != 0) {
    request.mutable_retry()->add_ids(id);
  } else {
    auto& change = *request.mutable_change();
    change.set_id(id);
    change.set_now(true);
    change.set_key(make_idempotency_key());
    change.mutable_change()->add_options("env");
    (*change.mutable_change()
        ->mutable_values()
        ->mutable_exec()
        ->mutable_env())[requeue_variable] = std::to_string(job.attempt);
  }
  // If a job requeues itself, create the marker file first, because its script
  // may end or be stopped at any time.
  auto mark = id == value_in(own_environment(), "COPPICE_TASK_ID")
                ? job_folder() / requeue_mark
                : "";
  const std::ofstream file{mark};
  auto reply = self.ask(std::move(request));
  if (std::error_code ignored; !reply)
    std::filesystem::remove(mark, ignored);
  return reply ? check_items(reply.value().retry().items()) : reply.error();
}

command_result requeue_jobs(session& self, const words& names) {
  auto jobs = COPPICE_TRY(find_named(self, names, {.ended_since = 0}));
  for (auto& job : jobs) {
    // Skip pending jobs, and the completed ones among several jobs or elements.
    if (job.state == "PENDING" || (job.state == "COMPLETED" && jobs.size() > 1))
      continue;
    COPPICE_TRY(requeue_job(self, job));
  }
  return 0;
}

command_result ping(session& self) {
  auto cluster = self.complete_nodes();
  std::cout << "Slurmctld(primary) at coppice is " << (cluster ? "UP" : "DOWN")
            << '\n';
  return cluster ? command_result{0} : cluster.error();
}

} // namespace

const option_table& scancel_options() {
  static const option_table out{
    "account|A= batch|b full|f me name|jobname|n= nodelist|w= partition|p= "
    "qos|q= quiet|Q signal|s= states|state|t= user|u= wckey=",
    "clusters|cluster|M= ctld hurry|H verbose|v",
    "interactive|i reservation|R="};
  return out;
}

command_result scancel(session& self, const parsed_options& options) {
  auto wanted = COPPICE_TRY(read_filter(options));
  auto names = COPPICE_TRY(parse_job_names(options.arguments));
  auto signal = COPPICE_TRY(parse_signal(options.text("signal", "KILL")));
  if (std::ranges::any_of(options.arguments,
                          [](auto& x) { return x.find('.') != x.npos; }))
    return error{ec::invalid_argument, "Coppice cannot cancel a single step"};
  if (signal > max_step_signal)
    return error{ec::invalid_argument,
                 "Unknown job signal: " + options.text("signal")};
  wanted.jobs = names;
  if (wanted.jobs.empty() && wanted.users.empty() && wanted.names.empty()
      && wanted.states.empty() && wanted.partitions.empty()
      && wanted.nodes.empty() && wanted.accounts.empty() && wanted.qos.empty()
      && wanted.wckeys.empty())
    return error{ec::invalid_argument, "No job identification provided"};
  // A filter without a user must not let an operator cancel everybody's jobs.
  if (wanted.jobs.empty() && wanted.users.empty())
    wanted.users = {own_user()};
  auto cancels = signal == SIGKILL;
  if (!cancels)
    wanted.states = {"RUNNING"};
  wanted.keeps_arrays_whole = wanted.states.empty() && wanted.nodes.empty();
  wanted.expands_arrays = cancels;
  self.warn(describe_without_effect(options.without_effect));
  auto jobs = COPPICE_TRY(find_jobs(self, wanted));
  return cancels ? cancel_jobs(self, jobs)
                 : signal_jobs(self, jobs, signal, options);
}

const option_table& scontrol_options() {
  static const option_table out{"all|a details|d local oneliner|o quiet|Q",
                                "clusters|cluster|M= verbose|v", "json yaml"};
  return out;
}

command_result scontrol(session& self, const parsed_options& options) {
  auto& args = options.arguments;
  auto verb = args.empty() ? "" : to_lower(args[0]);
  const words rest{args.begin() + (args.empty() ? 0 : 1), args.end()};
  self.warn(describe_without_effect(options.without_effect));
  if (verb == "show")
    return show_entity(self, rest, options);
  if (verb == "write")
    return write_batch_script(self, rest);
  if (verb == "ping")
    return ping(self);
  if (verb == "version") {
    std::cout << slurm_version << '\n';
    return 0;
  }
  if (verb == "hold" || verb == "uhold" || verb == "release")
    return hold_jobs(self, rest, verb == "release");
  if (verb == "requeue")
    return requeue_jobs(self, rest);
  if (verb == "update")
    return update_jobs(self, rest);
  return error{ec::invalid_argument,
               "Coppice supports the commands show, hold, release, requeue, "
               "update, write, ping and version"};
}

} // namespace coppice::slurm
