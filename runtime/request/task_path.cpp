// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/request/task_path.hpp"

#include "runtime/request/request_rules.hpp"
#include "runtime/task/task_id.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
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

result<std::string> find_rank(const proto::Task& gang, const std::string& whole,
                              const std::string& number) {
  uint32_t n = 0;
  auto read = std::from_chars(number.data(), number.data() + number.size(), n);
  if (read.ec != std::errc{} || n >= std::max(gang.gang().nodes(), 1u))
    return no_such_part("task " + whole + " has no rank " + number + "; it has "
                        + std::to_string(gang.gang().nodes())
                        + ", counted from 0");
  if (n == 0)
    return gang.id();
  auto id = parse_task_id(gang.gang().first());
  if (!id)
    return no_such_part("task " + whole + " has not started");
  id.value().sequence += n - 1;
  return to_string(id.value());
}

} // namespace

result<> check_task_path(std::string_view text) {
  if (auto id = parse_task_id(text.substr(0, text.find('/'))); !id)
    return id.error();
  auto is_plain = [](char c) { return c > ' ' && c <= '~'; };
  if (text.ends_with('/') || text.find("//") != text.npos
      || !std::ranges::all_of(text, is_plain))
    return error{ec::invalid_argument,
                 in_quotes(text)
                   + " names no task; write RUN/JOB or RUN/JOB/PIECE, as in "
                     "1.1.42/price/5"};
  return ok();
}

result<proto::Task> only_task(const proto::Reply& x, const std::string& id) {
  if (x.get().items_size() != 1)
    return error{ec::not_found, "there is no task " + id};
  auto& item = x.get().items(0);
  if (item.has_error())
    return error{static_cast<ec>(item.error().code()), item.error().message()};
  return item.task();
}

path_finder::path_finder(std::vector<std::string> paths, bool stale)
  : paths_(std::move(paths)) {
  pending_request_.set_stale(stale);
  advance();
}

void path_finder::on_reply(const proto::Reply& x) {
  if (pending_request_.has_get()) {
    auto& id = pending_request_.get().ids(0);
    tasks_.emplace(id, only_task(x, id));
  } else {
    auto& run = runs_[pending_request_.list().of()];
    for (auto& job : x.list().tasks())
      run.ids.emplace(job.name(), job.id());
    run.next_page = x.list().next();
    run.is_complete = run.next_page.empty();
  }
  advance();
}

void path_finder::advance() {
  while (!is_done()) {
    auto id = follow(paths_[found_.size()]);
    if (!id)
      return;
    found_.push_back(std::move(*id));
  }
}

path_finder::finding path_finder::follow(const std::string& path) {
  auto slash = path.find('/');
  finding at = result<std::string>{path.substr(0, slash)};
  while (at && *at && slash != std::string::npos) {
    auto end = std::min(path.find('/', slash + 1), path.size());
    at = find_part(at->value(), path.substr(0, slash),
                   path.substr(slash + 1, end - slash - 1));
    slash = path.find('/', end);
  }
  return at;
}

path_finder::finding path_finder::find_part(const std::string& id,
                                            const std::string& whole,
                                            const std::string& name) {
  auto* known = look_up(id);
  if (known == nullptr)
    return std::nullopt;
  if (!*known)
    return result<std::string>{known->error()};
  auto& task = known->value();
  if (task.has_jobs() && !is_piece_number(name))
    return find_job(id, whole, name);
  if (task.has_pieces() && is_piece_number(name))
    return find_piece(task.pieces(), whole, name);
  if (task.has_gang() && is_piece_number(name))
    return find_rank(task, whole, name);
  // The command of a trigger is the only job of its run.
  if (task.jobs().count() == 1 && task.jobs().first() != id)
    return find_part(task.jobs().first(), whole, name);
  // A job's parts are created only when it starts.
  if (task.attempt() == 0 && !task.parent().empty() && !task.has_piece())
    return no_such_part("job " + whole + " has not started");
  return no_such_part(
    "task " + whole + " is not "
    + (is_piece_number(name) ? "split into pieces" : "a run of a flow"));
}

path_finder::finding path_finder::find_job(const std::string& run,
                                           const std::string& whole,
                                           const std::string& name) {
  auto& jobs = runs_[run];
  if (auto job = jobs.ids.find(name); job != jobs.ids.end())
    return result<std::string>{job->second};
  if (!jobs.is_complete) {
    auto& list = *pending_request_.mutable_list();
    list.set_of(run);
    list.set_limit(max_page_tasks);
    list.set_after(jobs.next_page);
    return std::nullopt;
  }
  std::vector<std::string> names;
  names.reserve(jobs.ids.size());
  for (auto& [other, id] : jobs.ids)
    names.push_back(other);
  auto meant = nearest(name, names);
  return no_such_part(
    "the run " + whole + " has no job " + in_quotes(name)
    + (meant.empty() ? "" : "; did you mean " + in_quotes(meant) + "?"));
}

path_finder::finding path_finder::find_piece(const proto::Pieces& all,
                                             const std::string& whole,
                                             const std::string& number) {
  uint32_t n = 0;
  auto read = std::from_chars(number.data(), number.data() + number.size(), n);
  auto id = parse_task_id(all.first());
  if (read.ec != std::errc{} || n >= all.count() || !id)
    return no_such_part("job " + whole + " has no piece " + number + "; it has "
                        + std::to_string(all.count()) + ", counted from 0");
  id.value().sequence += n;
  auto piece = to_string(id.value());
  // Pieces become tasks in their order, shortly before they start.
  if (n < all.running() + all.succeeded() + all.failed())
    return result<std::string>{piece};
  auto* known = look_up(piece);
  if (known == nullptr)
    return std::nullopt;
  return *known ? result<std::string>{piece}
                : no_such_part("piece " + number + " of " + whole
                               + " has not started");
}

const result<proto::Task>* path_finder::look_up(const std::string& id) {
  if (auto known = tasks_.find(id); known != tasks_.end())
    return &known->second;
  pending_request_.clear_kind();
  pending_request_.mutable_get()->add_ids(id);
  return nullptr;
}

} // namespace coppice
