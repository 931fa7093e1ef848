// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/names/name_finder.hpp"

#include "runtime/output/last_run_finder.hpp"
#include "runtime/output/output_reader.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/task/job_number.hpp"
#include "runtime/task/task_id.hpp"
#include "runtime/text/printable.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>

namespace coppice {

namespace {

void refuse_name(proto::ResolveReply::Item& out, const error& why) {
  out.mutable_error()->set_code(static_cast<uint32_t>(why.code));
  out.mutable_error()->set_message(why.message);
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

/// Lists the caller's tasks of a name, the newest first.
proto::Request own_tasks_named(const std::string& name, bool only_unfinished) {
  proto::Request out;
  auto& list = *out.mutable_list();
  list.set_name(name);
  list.set_mine(true);
  list.set_newest_first(true);
  list.set_limit(2);
  if (only_unfinished)
    for (auto state : {proto::WAITING, proto::LEASED, proto::RUNNING})
      list.add_states(state);
  return out;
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

name_finder::name_finder(const proto::Request& x)
  : wanted_(x.resolve()),
    is_stale_(x.stale()) {
  advance();
}

proto::Request name_finder::next() const {
  auto out = paths_ ? paths_->next() : pending_;
  out.set_stale(is_stale_ && (out.has_list() || out.has_get()));
  return out;
}

void name_finder::on_reply(const proto::Reply& x) {
  // For a member, NAME/PIECE looks like a flow of somebody else's product.
  auto is_foreign = !paths_
                    && static_cast<ec>(x.error().code()) == ec::forbidden
                    && !pending_.list().mine();
  if (x.has_error() && !is_foreign) {
    answer_ = x;
    return;
  }
  if (paths_)
    paths_->on_reply(x);
  else
    replies_.push_back(x);
  advance();
}

void name_finder::advance() {
  while (found_.items_size() < wanted_.names_size()) {
    item next;
    used_ = 0;
    if (find_start(wanted_.names(found_.items_size()), next)
        == match::needs_reply)
      return;
    *found_.add_items() = std::move(next);
    replies_.clear();
  }
  if (!paths_) {
    std::vector<std::string> paths;
    for (auto& x : found_.items())
      paths.push_back(x.id());
    paths_.emplace(std::move(paths));
  }
  if (!paths_->is_done())
    return;
  for (auto place = 0; auto& id : paths_->found()) {
    auto& x = *found_.mutable_items(place++);
    x.set_id(id ? id.value() : "");
    if (!id)
      refuse_name(x, id.error());
  }
  *answer_.emplace().mutable_resolve() = std::move(found_);
}

name_finder::match name_finder::find_start(const std::string& text, item& out) {
  if (text.empty() || begins_with_id(text)) {
    out.set_id(text);
    return match::found;
  }
  item as_flow;
  auto x = find_last_run(text, as_flow);
  if (x == match::found)
    out = as_flow;
  auto slash = text.find('/');
  if (x == match::none)
    x = find_named(text, text.size(), out);
  if (x == match::none && slash != text.npos)
    x = find_named(text, slash, out);
  if (x == match::none)
    x = find_slurm_job(text, out);
  if (x == match::none && as_flow.has_error())
    out = as_flow;
  else if (x == match::none)
    refuse_name(out, {ec::invalid_argument,
                      in_quotes(text)
                        + " is not a task id such as 1.1.42, nor PRODUCT/FLOW, "
                          "nor the name of one of your tasks"});
  return x;
}

name_finder::match name_finder::find_last_run(const std::string& text,
                                              item& out) {
  if (!check_output_name(text))
    return match::none;
  out.set_is_flow(true);
  auto name = text.substr(0, length_of_flow_name(text));
  last_run_finder finder{name, ""};
  for (output_step step; finder.queried_node().empty();) {
    auto* reply = reply_to(finder.next());
    if (!reply)
      return match::needs_reply;
    if (reply->has_error()) {
      *out.mutable_error() = reply->error();
      return match::none;
    }
    if (auto id = finder.on_reply(*reply, step)) {
      out.set_id(*id + text.substr(name.size()));
      out.set_remark("the last run of " + name + " is "
                     + describe_chosen_run(*id, reply->list()));
      return match::found;
    }
    if (step.failure) {
      refuse_name(out, *step.failure);
      return match::none;
    }
  }
  refuse_name(out, {ec::conflict,
                    "each node has its own runs of " + name
                      + "; 'coppice trigger history' and 'coppice logs' show "
                        "them"});
  return match::found;
}

name_finder::match name_finder::find_named(const std::string& text,
                                           size_t length, item& out) {
  using request = proto::ResolveRequest;
  auto name = text.substr(0, length);
  // An older manager ignores the filter.
  auto has_name = [&](const proto::Task& x) { return x.name() == name; };
  auto choice = wanted_.choice();
  auto prefers_unfinished
    = choice == request::UNFINISHED || choice == request::UNFINISHED_OR_NEWEST;
  auto found = list(own_tasks_named(name, prefers_unfinished), 2, has_name);
  auto takes_newest = choice == request::NEWEST;
  if (found && found->empty() && prefers_unfinished) {
    found = list(own_tasks_named(name, false), 2, has_name);
    takes_newest = choice == request::UNFINISHED_OR_NEWEST;
  }
  if (!found || found->empty())
    return found ? match::none : match::needs_reply;
  auto several = "several of your tasks are named " + in_quotes(name);
  if (found->size() > 1 && !takes_newest) {
    refuse_name(
      out,
      {ec::conflict, several + "; give an id from: coppice tasks --mine --name "
                       + in_quotes(name)});
    return match::found;
  }
  if (found->size() > 1)
    out.set_remark(several + "; the newest is " + found->front().id());
  out.set_id(found->front().id() + text.substr(length));
  return match::found;
}

name_finder::match name_finder::find_slurm_job(const std::string& text,
                                               item& out) {
  auto length = std::min(text.find_first_of("_/"), text.size());
  auto job = slurm::parse_job_number(text.substr(0, length));
  if (!job || !parse_task_id(to_string(*job)))
    return match::none;
  if (length == text.size() || text[length] == '/') {
    out.set_id(to_string(*job) + text.substr(length));
    return match::found;
  }
  // The element of an array is the piece that has its index as the item.
  auto index = text.substr(length + 1);
  proto::Request pieces;
  pieces.mutable_list()->set_of(to_string(*job));
  pieces.mutable_list()->set_limit(max_page_tasks);
  auto found = list(pieces, 1, [&](auto& x) { return x.item() == index; });
  if (!found)
    return match::needs_reply;
  if (found->empty() || index.empty())
    refuse_name(out, {ec::not_found, "job " + text.substr(0, length)
                                       + " has no element " + in_quotes(index)
                                       + ", or that has not been queued"});
  else
    out.set_id(found->front().id());
  return match::found;
}

std::optional<std::vector<proto::Task>>
name_finder::list(proto::Request x, size_t limit, const auto& test) {
  std::vector<proto::Task> out;
  do {
    auto* reply = reply_to(x);
    if (!reply)
      return std::nullopt;
    std::ranges::copy_if(reply->list().tasks(), std::back_inserter(out), test);
    x.mutable_list()->set_after(reply->list().next());
    x.mutable_list()->set_after_ms(reply->list().next_ms());
  } while (!x.list().after().empty() && out.size() < limit);
  return out;
}

const proto::Reply* name_finder::reply_to(const proto::Request& x) {
  if (used_ < replies_.size())
    return &replies_[used_++];
  pending_ = x;
  return nullptr;
}

} // namespace coppice
