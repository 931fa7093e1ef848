// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/request/task_path.hpp"

#include "runtime/request/request_rules.hpp"
#include "runtime/task/task_id.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/printable.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <ranges>
#include <utility>

namespace coppice {

namespace {

/// Digits cannot be a job's name, because job names begin with a letter.
bool is_piece_number(std::string_view x) {
  return std::ranges::all_of(x, [](char c) { return c >= '0' && c <= '9'; });
}

result<std::string> no_such_part(std::string why) {
  return error{ec::not_found, std::move(why)};
}

/// Returns the error for a part that a task in *state* has not created.
error part_not_created(proto::TaskState state, std::string why) {
  return {ec::not_found, std::move(why),
          has_ended(state) ? error_cause::unspecified
                           : error_cause::early_path};
}

result<std::string> find_rank(const proto::Task& gang, const std::string& whole,
                              const std::string& number) {
  auto n = parse_number<uint32_t>(number);
  if (!n || *n >= std::max(gang.gang().nodes(), 1u))
    return no_such_part("task " + whole + " has no rank " + number + "; it has "
                        + std::to_string(gang.gang().nodes())
                        + ", counted from 0");
  if (*n == 0)
    return gang.id();
  auto id = parse_task_id(gang.gang().first());
  if (!id)
    return no_such_part("task " + whole + " has not started");
  id.value().sequence += *n - 1;
  return to_string(id.value());
}

/// Follows paths, and asks for each task and each page of jobs only once.
class path_walk {
public:
  using finding = conversation<result<std::string>>;

  finding follow(std::string path) {
    auto slash = path.find('/');
    auto id = path.substr(0, slash);
    while (slash != std::string::npos) {
      auto end = std::min(path.find('/', slash + 1), path.size());
      id = co_await co_await find_part(id, path.substr(0, slash),
                                       path.substr(slash + 1, end - slash - 1));
      slash = path.find('/', end);
    }
    co_return id;
  }

private:
  /// The jobs of a run, as far as they have been listed.
  struct job_list {
    std::map<std::string, std::string> ids;
    std::string next_page;
    bool is_complete = false;
  };

  /// Finds a part of the task *id*, which users know as *whole*.
  finding find_part(std::string id, std::string whole, std::string name) {
    auto& task = *co_await co_await look_up(id);
    if (task.has_jobs() && !is_piece_number(name))
      co_return co_await find_job(id, whole, name);
    if (task.pieces().has_undecided())
      co_return co_await ask_for_piece(task, whole, name);
    if (!task.pieces().first().empty() && is_piece_number(name))
      co_return co_await count_to_piece(task, whole, name);
    if (task.has_gang() && is_piece_number(name))
      co_return find_rank(task, whole, name);
    // The command of a trigger is the only job of its run.
    if (task.jobs().count() == 1 && task.jobs().first() != id)
      co_return co_await find_part(task.jobs().first(), whole, name);
    // A member gets only an outline of other products' tasks.
    if (task.product().empty())
      co_return error{ec::forbidden,
                      "task " + whole + " is in another product"};
    // A job's parts are created only when it starts.
    if (task.attempt() == 0 && !task.parent().empty() && !task.has_piece())
      co_return part_not_created(
        task.state(),
        "job " + whole
          + (has_ended(task.state()) ? " never ran" : " has not started"));
    if (task.has_pieces())
      co_return no_such_part("job " + whole + " has no piece " + in_quotes(name)
                             + "; its pieces have numbers, counted from 0");
    co_return no_such_part(
      "task " + whole + " is not "
      + (is_piece_number(name) ? "split into pieces" : "a run of a flow"));
  }

  finding find_job(std::string run, std::string whole, std::string name) {
    auto& jobs = runs_[run];
    while (!jobs.ids.contains(name) && !jobs.is_complete) {
      proto::Request request;
      request.mutable_list()->set_of(run);
      request.mutable_list()->set_limit(max_page_tasks);
      request.mutable_list()->set_after(jobs.next_page);
      auto& reply = co_await request;
      for (auto& job : reply.list().tasks())
        jobs.ids.emplace(job.name(), job.id());
      jobs.next_page = reply.list().next();
      jobs.is_complete = jobs.next_page.empty();
    }
    if (jobs.ids.contains(name))
      co_return jobs.ids[name];
    auto meant
      = nearest(name, std::ranges::to<std::vector>(std::views::keys(jobs.ids)));
    co_return no_such_part(
      "the run " + whole + " has no job " + in_quotes(name)
      + (meant.empty() ? "" : "; did you mean " + in_quotes(meant) + "?"));
  }

  static finding ask_for_piece(proto::Task job, std::string whole,
                               std::string name) {
    proto::Request request;
    request.mutable_list()->set_of(job.id());
    request.mutable_list()->set_piece(name);
    auto& found = (co_await request).list().tasks();
    if (found.empty())
      co_return no_such_piece(whole, job.state(), job.pieces().undecided(),
                              name);
    co_return found[0].id();
  }

  finding count_to_piece(proto::Task job, std::string whole,
                         std::string number) {
    auto& all = job.pieces();
    auto n = parse_number<uint32_t>(number);
    auto id = parse_task_id(all.first());
    if (!n || *n >= all.count() || !id)
      co_return no_such_part("job " + whole + " has no piece " + number
                             + "; it has " + std::to_string(all.count())
                             + ", counted from 0");
    id.value().sequence += *n;
    auto piece = to_string(id.value());
    // Pieces become tasks in their order, shortly before they start.
    if (*n < all.running() + all.succeeded() + all.failed())
      co_return piece;
    if (co_await look_up(piece))
      co_return piece;
    co_return part_not_created(job.state(), "piece " + number + " of " + whole
                                              + " has not started");
  }

  conversation<result<const proto::Task*>> look_up(std::string id) {
    if (!tasks_.contains(id)) {
      proto::Request request;
      request.mutable_get()->add_ids(id);
      tasks_.emplace(id, only_task(co_await request, id));
    }
    auto& known = tasks_.at(id);
    if (!known)
      co_return known.error();
    co_return &known.value();
  }

  std::map<std::string, result<proto::Task>> tasks_;
  std::map<std::string, job_list> runs_;
};

} // namespace

result<> check_task_path(std::string_view text) {
  COPPICE_TRY(parse_task_id(text.substr(0, text.find('/'))));
  if (text.ends_with('/') || text.contains("//") || text.contains(' ')
      || printable(text) != text)
    return error{ec::invalid_argument,
                 in_quotes(text)
                   + " names no task; write RUN/JOB or RUN/JOB/PIECE, as in "
                     "1.1.42/price/5"};
  return ok();
}

std::string name_of_piece(const proto::Task& x) {
  return x.piece_name().empty() ? std::to_string(x.piece()) : x.piece_name();
}

error no_such_piece(const std::string& job, proto::TaskState state,
                    uint32_t undecided, const std::string& name) {
  auto why = "job " + job + " has no piece " + in_quotes(name);
  if (undecided == 0)
    return {ec::not_found,
            why + "; 'coppice tasks --of " + job + "' lists its pieces"};
  return part_not_created(
    state, why + (has_ended(state) ? "; " : " yet; ")
             + std::to_string(undecided) + " of its pieces "
             + (undecided == 1 ? "has" : "have") + " not had a turn");
}

result<proto::Task> only_task(const proto::Reply& x, const std::string& id) {
  if (x.get().items_size() != 1)
    return error{ec::not_found, "there is no task " + id};
  auto& item = x.get().items(0);
  if (item.has_error())
    return to_error(item.error());
  return item.task();
}

conversation<std::vector<result<std::string>>>
find_paths(std::vector<std::string> paths) {
  path_walk walk;
  std::vector<result<std::string>> out;
  for (auto& path : paths)
    out.push_back(co_await walk.follow(path));
  co_return out;
}

} // namespace coppice
