// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/slurm/job_update.hpp"

#include "apps/slurm/job_query.hpp"
#include "config/slurm/job_spec.hpp"
#include "runtime/spec/idempotency_key.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

namespace coppice::slurm {

namespace {

error unsupported_update() {
  return {ec::invalid_argument,
          "Coppice can update only TimeLimit, Name and ArrayTaskThrottle of "
          "JobId=JOB; 'coppice change' changes other options"};
}

/// @param text A time limit, or a difference with a sign.
result<> change_time_limit(const job_record& job, const std::string& text,
                           proto::TaskSpec& out) {
  auto sign = text.starts_with('+')                   ? 1
              : text.starts_with('-') && text != "-1" ? -1
                                                      : 0;
  auto time = parse_time_limit(text.substr(sign == 0 ? 0 : 1));
  auto limit
    = sign == 0 ? time.value_or(0) : job.time_limit + sign * time.value_or(0);
  if (!time || (sign != 0 && (job.time_limit == 0 || limit <= 0)))
    return error{ec::invalid_argument, "Invalid TimeLimit value"};
  out.mutable_timeouts()->mutable_attempt()->set_seconds(limit);
  return ok();
}

result<> change_throttle(session& self, const job_record& job,
                         const std::string& text, proto::TaskSpec& out) {
  auto task = COPPICE_TRY(get_task_of(self, job));
  auto limit = parse_number(text, 1'000'000);
  if (!limit || !task.has_pieces())
    return error{ec::invalid_argument,
                 "ArrayTaskThrottle needs a number, and a whole array"};
  // Running elements count against the pool only if it keeps its name.
  auto name = std::string{array_pool_prefix} + job.fields.at("rawid");
  for (auto& pool : task.spec().pools())
    if (pool.starts_with(array_pool_prefix))
      name = pool.substr(0, pool.rfind(':'));
    else
      out.add_pools(pool);
  if (*limit > 0)
    out.add_pools(name + ':' + std::to_string(*limit));
  return ok();
}

result<> update_job(session& self, const job_record& job,
                    const variables& given) {
  proto::Request request;
  request.mutable_change()->set_id(to_string(job.task));
  request.mutable_change()->set_key(make_idempotency_key());
  auto& change = *request.mutable_change()->mutable_change();
  auto& values = *change.mutable_values();
  for (auto& [key, text] : given) {
    result<> okay = ok();
    if (key == "timelimit" || key == "timelimit+" || key == "timelimit-") {
      change.add_options("attempt_timeout");
      okay = change_time_limit(job, key.substr(9) + text, values);
    } else if (key == "name" || key == "jobname") {
      change.add_options("name");
      values.set_name(clean_utf8(text, 128));
    } else if (key == "arraytaskthrottle") {
      change.add_options("pool");
      okay = change_throttle(self, job, text, values);
    } else {
      okay = unsupported_update();
    }
    if (!okay)
      return okay;
  }
  auto reply = COPPICE_TRY(self.ask(std::move(request)));
  // A new throttle needs no restart, which is what the notes would advise.
  if (!given.contains("arraytaskthrottle") || values.has_timeouts())
    for (auto& note : reply.change().notes())
      self.report(note);
  return ok();
}

} // namespace

command_result update_jobs(session& self, words args) {
  if (args.size() > 1 && args[0].find('=') == std::string::npos) {
    args[1] = args[0] + '=' + args[1]; // As in `update job 12`.
    args.erase(args.begin());
  }
  variables given;
  for (auto& word : args)
    given[to_lower(word.substr(0, word.find('=')))]
      = word.substr(word.find('=') + 1);
  auto names = value_in(given, "jobid", value_in(given, "job"));
  given.erase("jobid");
  given.erase("job");
  auto jobs
    = COPPICE_TRY(names.empty() || given.empty()
                    ? unsupported_update()
                    : find_named(self, {names}, {.keeps_arrays_whole = true}));
  for (auto& job : jobs)
    COPPICE_TRY(update_job(self, job, given));
  return 0;
}

} // namespace coppice::slurm
