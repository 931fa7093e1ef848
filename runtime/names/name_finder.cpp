// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/names/name_finder.hpp"

#include "runtime/output/last_run_finder.hpp"
#include "runtime/output/output_reader.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/request/task_path.hpp"
#include "runtime/task/job_number.hpp"
#include "runtime/task/task_id.hpp"
#include "runtime/text/printable.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <expected>
#include <optional>
#include <string>
#include <vector>

namespace coppice {

namespace {

/// A path that begins with an id, or an error.
using resolved_name = proto::ResolveReply::Item;

resolved_name name_of_path(std::string path, std::string remark = {}) {
  resolved_name out;
  out.set_id(std::move(path));
  out.set_remark(std::move(remark));
  return out;
}

resolved_name refused_name(const error& why) {
  resolved_name out;
  set_error(*out.mutable_error(), why);
  return out;
}

/// Describes the chosen run *id*: adds its scheduled time if that differs from
/// its submit time, and names another of *runs* that is still active.
std::string describe_chosen_run(const std::string& id,
                                const proto::ListReply& runs) {
  auto out = id;
  std::string other;
  for (auto& x : runs.tasks())
    if (x.id() != id && x.state() == proto::RUNNING)
      other = "; " + x.id() + " is active, too";
    else if (x.id() == id && !render_own_time(x).empty())
      out += ", for " + render_own_time(x);
  return out + other;
}

/// Lists tasks until *limit* have passed *test*.
conversation<std::vector<proto::Task>>
list_matching_tasks(proto::Request x, size_t limit, auto test) {
  std::vector<proto::Task> out;
  do {
    auto& page = (co_await x).list();
    std::ranges::copy_if(page.tasks(), std::back_inserter(out), test);
    x.mutable_list()->set_after(page.next());
    x.mutable_list()->set_after_ms(page.next_ms());
  } while (!x.list().after().empty() && out.size() < limit);
  co_return out;
}

/// Lists the caller's tasks of a name, the newest first.
auto own_tasks_named(const std::string& name, bool only_unfinished) {
  proto::Request request;
  auto& list = *request.mutable_list();
  list.set_name(name);
  list.set_mine(true);
  list.set_newest_first(true);
  list.set_limit(2);
  if (only_unfinished)
    for (auto state : {proto::WAITING, proto::LEASED, proto::RUNNING})
      list.add_states(state);
  return list_matching_tasks(request, 2, [](auto&) { return true; });
}

/// @returns An error if *text* does not begin with a flow that has a run.
conversation<result<resolved_name>> name_as_last_run(std::string text) {
  auto name = text.substr(0, length_of_flow_name(text));
  auto source = co_await co_await find_runs(name, "");
  if (!source.node.empty())
    co_return refused_name(
      {ec::conflict,
       "each node has its own runs of " + name
         + "; 'coppice trigger history' and 'coppice logs' show them"});
  auto last = co_await co_await find_last_run(source);
  co_return name_of_path(last.run.id() + text.substr(name.size()),
                         "the last run of " + name + " is "
                           + describe_chosen_run(last.run.id(), last.page));
}

/// @param length How much of *text* is the name.
conversation<std::optional<resolved_name>>
name_as_own_task(std::string text, size_t length,
                 proto::ResolveRequest::Choice choice) {
  using request = proto::ResolveRequest;
  auto name = text.substr(0, length);
  auto prefers_unfinished
    = choice == request::UNFINISHED || choice == request::UNFINISHED_OR_NEWEST;
  auto found = co_await own_tasks_named(name, prefers_unfinished);
  auto takes_newest = choice == request::NEWEST;
  if (found.empty() && prefers_unfinished) {
    found = co_await own_tasks_named(name, false);
    takes_newest = choice == request::UNFINISHED_OR_NEWEST;
  }
  if (found.empty())
    co_return std::nullopt;
  auto path = found[0].id() + text.substr(length);
  auto several = "several of your tasks are named " + in_quotes(name);
  if (found.size() == 1)
    co_return name_of_path(path);
  if (takes_newest)
    co_return name_of_path(path, several + "; the newest is " + found[0].id());
  co_return refused_name(
    {ec::conflict, several + "; give an id from: coppice tasks --mine --name "
                     + in_quotes(name)});
}

conversation<std::optional<resolved_name>> name_as_slurm_job(std::string text) {
  auto length = std::min(text.find_first_of("_/"), text.size());
  auto job = slurm::parse_job_number(text.substr(0, length));
  if (!job || !parse_task_id(to_string(*job)))
    co_return std::nullopt;
  if (length == text.size() || text[length] == '/')
    co_return name_of_path(to_string(*job) + text.substr(length));
  // The element of an array is the piece that has its index as the item.
  auto index = text.substr(length + 1);
  proto::Request pieces;
  pieces.mutable_list()->set_of(to_string(*job));
  pieces.mutable_list()->set_limit(max_page_tasks);
  auto is_element = [&](auto& x) { return x.item() == index; };
  auto found = co_await list_matching_tasks(pieces, 1, is_element);
  if (!found.empty() && !index.empty())
    co_return name_of_path(found[0].id());
  co_return refused_name(
    {ec::not_found, "job " + text.substr(0, length) + " has no element "
                      + in_quotes(index) + ", or that has not been queued"});
}

conversation<resolved_name> find_start(std::string text,
                                       proto::ResolveRequest::Choice choice) {
  if (text.empty() || begins_with_id(text))
    co_return name_of_path(text);
  auto otherwise = refused_name(
    {ec::invalid_argument,
     in_quotes(text)
       + " is not a task id such as 1.1.42, nor PRODUCT/FLOW, nor the name of "
         "one of your tasks"});
  if (check_output_name(text)) {
    auto run = co_await name_as_last_run(text);
    otherwise = run ? run.value() : refused_name(run.error());
    otherwise.set_is_flow(true);
    if (run)
      co_return otherwise;
  }
  auto found = co_await name_as_own_task(text, text.size(), choice);
  if (!found && text.contains('/'))
    found = co_await name_as_own_task(text, text.find('/'), choice);
  if (!found)
    found = co_await name_as_slurm_job(text);
  co_return found.value_or(otherwise);
}

/// Runs *steps* until a request is refused.
/// @param is_stale See `Request.stale`.
/// @param may_be_foreign Passes on what a member is refused of others' tasks.
template <class T>
conversation<std::expected<T, proto::Reply>>
until_refused(conversation<T> steps, bool is_stale, bool may_be_foreign) {
  while (!steps.is_done()) {
    auto request = steps.next();
    request.set_stale(is_stale && (request.has_list() || request.has_get()));
    auto& reply = co_await request;
    auto is_foreign
      = to_error(reply.error()).code == ec::forbidden && !request.list().mine();
    if (reply.has_error() && !(may_be_foreign && is_foreign))
      co_return std::unexpected{reply};
    steps.on_reply(reply);
  }
  co_return std::move(steps.answer());
}

} // namespace

result<> check_task_name(std::string_view text) {
  if (begins_with_id(text))
    return check_task_path(text);
  auto start = text.substr(0, text.find('/'));
  auto is_mistyped_id = start.find_first_not_of("0123456789.") == start.npos
                        && (start.empty() || start.find('.') != start.npos);
  if (!is_mistyped_id && printable(text) == text)
    return ok();
  return error{ec::invalid_argument,
               in_quotes(printable(text))
                 + " is not a task id such as 1.1.42, nor PRODUCT/FLOW"};
}

conversation<proto::Reply> resolve_names(proto::Request x) {
  proto::Reply out;
  auto& items = *out.mutable_resolve()->mutable_items();
  std::vector<std::string> paths;
  for (auto& name : x.resolve().names()) {
    // For a member, NAME/PIECE looks like a flow of somebody else's product.
    auto start = co_await until_refused(find_start(name, x.resolve().choice()),
                                        x.stale(), true);
    if (!start)
      co_return start.error();
    paths.push_back(start->id());
    items.Add(std::move(*start));
  }
  auto ids = co_await until_refused(find_paths(paths), x.stale(), false);
  if (!ids)
    co_return ids.error();
  for (auto place = 0; auto& id : *ids) {
    auto& item = items[place++];
    item.set_id(id ? id.value() : "");
    if (id)
      continue;
    set_error(*item.mutable_error(), id.error());
    item.set_is_early(id.error().cause == error_cause::early_path);
  }
  co_return out;
}

} // namespace coppice
