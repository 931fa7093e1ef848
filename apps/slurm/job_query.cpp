// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/slurm/job_query.hpp"

#include "apps/cli/task_pages.hpp"
#include "runtime/batch.hpp"
#include "runtime/refusal.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <ctime>

namespace coppice::slurm {

namespace {

/// Batch size for full tasks; small because each includes its spec and script.
constexpr size_t tasks_per_request = 100;

bool matches_filter(const words& wanted, const std::string& value) {
  return wanted.empty() || std::ranges::count(wanted, value) > 0;
}

bool is_active_or_recent(const job_filter& filter, const proto::Task& x) {
  return !has_ended(x.state())
         || (filter.ended_since
             && x.changed_ms() / 1'000 >= *filter.ended_since);
}

bool is_selected(const job_filter& filter, const job_record& x) {
  auto has = [&](const words& wanted, const char* field) {
    return matches_filter(wanted, value_in(x.fields, field));
  };
  return (x.ended == 0
          || (filter.ended_since && x.ended >= *filter.ended_since))
         && (has(filter.users, "user") || has(filter.users, "owner")
             || has(filter.users, "uid"))
         && has(filter.names, "name") && has(filter.states, "state")
         && has(filter.partitions, "partition") && has(filter.wckeys, "wckey")
         && matches_filter(filter.accounts,
                           to_lower(value_in(x.fields, "account")))
         && matches_filter(filter.qos, to_lower(value_in(x.fields, "qos")))
         && (filter.nodes.empty()
             || std::ranges::any_of(
               split_list(value_in(x.fields, "node")),
               [&](auto& node) { return matches_filter(filter.nodes, node); }));
}

/// Calls *visit* for each task of all pages of a list.
result<> visit_list(session& self, proto::Request request, const auto& visit) {
  request.mutable_list()->set_limit(1'000);
  do {
    auto reply = COPPICE_TRY(self.ask(request));
    std::ranges::for_each(*reply.mutable_list()->mutable_tasks(), visit);
    request.mutable_list()->set_after(reply.list().next());
  } while (!request.list().after().empty());
  return ok();
}

/// The selected array indexes of each job; an empty list selects all.
using job_selection = std::map<task_id, std::vector<uint32_t>>;

result<job_selection> list_jobs(session& self, const job_filter& filter) {
  auto request = filter.ended_since ? proto::Request{} : unfinished_tasks();
  auto& list = *request.mutable_list();
  list.set_kind("exec");
  list.set_mine(filter.users == words{own_user()});
  if (filter.names.size() == 1 && is_valid_utf8(filter.names[0]))
    list.set_name(filter.names[0]);
  job_selection out;
  COPPICE_TRY(visit_list(self, request, [&](const proto::Task& x) {
    if (auto id = parse_task_id(x.id());
        id && is_slurm_job(x) && is_active_or_recent(filter, x))
      out[id.value()];
  }));
  return out;
}

job_selection select_named_jobs(const std::vector<job_name>& names) {
  job_selection out;
  for (auto& x : names) {
    auto [known, is_new] = out.try_emplace(x.task, x.indexes);
    auto& all = known->second;
    if (x.indexes.empty())
      all.clear();
    else if (!is_new && !all.empty())
      all.insert(all.end(), x.indexes.begin(), x.indexes.end());
  }
  for (auto& [task, indexes] : out)
    std::ranges::sort(indexes);
  return out;
}

/// Returns the pieces of an array that have been queued, by their numbers.
result<std::map<uint32_t, proto::Task>>
get_pieces(session& self, const proto::Task& job, const job_filter& filter,
           const array_selection& view) {
  auto indexes = array_indexes(job);
  std::map<uint32_t, proto::Task> out;
  words detailed;
  proto::Request request;
  request.mutable_list()->set_of(job.id());
  COPPICE_TRY(visit_list(self, request, [&](proto::Task& x) {
    auto is_wanted
      = x.piece() < indexes.size()
        && (view.indexes.empty()
            || std::ranges::binary_search(view.indexes, indexes[x.piece()]));
    if (is_wanted && is_active_or_recent(filter, x) && has_own_record(job, x))
      detailed.push_back(x.id());
    out[x.piece()].Swap(&x);
  }));
  auto tasks = COPPICE_TRY(get_tasks(self, detailed));
  for (auto& x : tasks)
    out[x.piece()].Swap(&x);
  return out;
}

result<std::vector<job_record>> job_records_of(session& self, proto::Task x,
                                               array_selection view,
                                               const job_filter& filter) {
  auto now = std::time(nullptr);
  if (x.has_piece()) { // The user has named an element by its own number.
    auto piece = x.piece();
    auto jobs = COPPICE_TRY(get_tasks(self, {x.parent()}));
    x = jobs.empty() ? proto::Task{} : jobs[0];
    auto indexes = array_indexes(x);
    if (piece >= indexes.size())
      return std::vector<job_record>{};
    view.indexes = {indexes[piece]};
  }
  if (!is_slurm_job(x) || x.has_rank()
      || (!x.has_pieces() && !view.indexes.empty()))
    return std::vector<job_record>{};
  if (!x.has_pieces() || (filter.keeps_arrays_whole && view.indexes.empty()))
    return std::vector{describe_job(x, now)};
  auto pieces = COPPICE_TRY(get_pieces(self, x, filter, view));
  return describe_array(x, pieces, view, now);
}

} // namespace

result<std::vector<job_name>> parse_job_names(const words& lists) {
  std::vector<job_name> out;
  for (auto& text : split_outside_brackets(join_list(lists))) {
    auto name = parse_job_name(text.substr(0, text.find('.')));
    if (!name || std::ranges::count(text, '.') > 1)
      return error{ec::invalid_argument, "Invalid job id " + text};
    out.push_back(*name);
  }
  return out;
}

result<job_filter> read_filter(const parsed_options& options) {
  auto jobs = parse_job_names(options.list("jobs"));
  auto nodes = expand_hosts(options.text("nodelist"));
  if (!jobs || !nodes)
    return jobs ? error{ec::invalid_argument, "Invalid node name specified"}
                : jobs.error();
  job_filter out{.jobs = jobs.value(),
                 .users = options.list("user"),
                 .names = options.list("name"),
                 .partitions = options.list("partition"),
                 .nodes = *nodes,
                 .accounts
                 = split_list(to_lower(join_list(options.list("account")))),
                 .qos = split_list(to_lower(join_list(options.list("qos")))),
                 .wckeys = options.list("wckey")};
  if (options.has("me"))
    out.users.push_back(own_user());
  // An unset variable in a script must not select every job.
  for (const std::string name : {"user", "name", "partition", "nodelist",
                                 "states", "account", "qos", "wckey"})
    if (options.has(name) && options.list(name).empty())
      return error{ec::invalid_argument, "--" + name + " is empty"};
  for (auto& name : options.list("states")) {
    if (to_lower(name) == "all")
      continue;
    if (out.states.emplace_back(parse_job_state(name)).empty())
      return error{ec::invalid_argument,
                   "Invalid job state specified: " + in_quotes(name)};
  }
  return out;
}

result<std::vector<proto::Task>> get_tasks(session& self, const words& ids) {
  std::vector<proto::Task> out;
  for (auto& some : in_batches(ids, tasks_per_request)) {
    proto::Request request;
    request.set_wants_waits(true);
    request.mutable_get()->set_full(true);
    request.mutable_get()->mutable_ids()->Add(some.begin(), some.end());
    auto reply = COPPICE_TRY(self.ask(std::move(request)));
    for (auto& item : *reply.mutable_get()->mutable_items())
      if (item.has_task())
        out.push_back(std::move(*item.mutable_task()));
      else if (code_of(item.error()) != ec::not_found)
        return error{ec::conflict, item.error().message()};
  }
  return out;
}

result<proto::Task> get_task_of(session& self, const job_record& job) {
  auto tasks = get_tasks(self, {to_string(job.task)});
  if (!tasks || tasks.value().empty())
    return tasks ? error{ec::not_found, "Invalid job id specified"}
                 : tasks.error();
  return std::move(tasks.value()[0]);
}

result<std::vector<job_record>> find_jobs(session& self,
                                          const job_filter& filter) {
  auto selection
    = COPPICE_TRY(filter.jobs.empty() ? list_jobs(self, filter)
                                      : select_named_jobs(filter.jobs));
  words ids;
  for (auto& [task, indexes] : selection)
    if (task.product != 0 && task.binding != 0 && task.sequence != 0)
      ids.push_back(to_string(task));
  // Even if no id is valid, an unreachable cluster must be reported as an
  // error.
  COPPICE_TRY(ids.empty() && !filter.jobs.empty() ? self.nodes()
                                                  : proto::NodesReply{});
  auto tasks = COPPICE_TRY(get_tasks(self, ids));
  std::vector<job_record> out;
  for (auto& x : tasks) {
    const array_selection view{selection[parse_task_id(x.id()).value()],
                               filter.expands_arrays};
    auto records
      = COPPICE_TRY(job_records_of(self, std::move(x), view, filter));
    for (auto& record : records)
      if (is_selected(filter, record))
        out.push_back(std::move(record));
  }
  return out;
}

result<std::vector<job_record>> find_named(session& self, const words& names,
                                           job_filter filter) {
  const error invalid_job{ec::not_found, "Invalid job id specified"};
  auto parsed = parse_job_names(names);
  if (!parsed || parsed.value().empty())
    return invalid_job;
  filter.jobs = parsed.value();
  auto jobs = find_jobs(self, filter);
  if (!jobs || !jobs.value().empty())
    return jobs;
  return filter.ended_since
           ? invalid_job
           : error{ec::not_found,
                   "Job has already finished, or its id is invalid"};
}

result<> add_hosts(session& self, std::vector<job_record>& jobs) {
  auto cluster = COPPICE_TRY(self.nodes());
  variables hosts{{"", "n/a"}};
  for (auto& x : cluster.nodes())
    hosts[x.name()] = x.host();
  for (auto& x : jobs)
    x.fields["host"]
      = value_in(hosts, x.fields["batchnode"], x.fields["batchnode"]);
  return ok();
}

result<> add_start_times(session& self, std::vector<job_record>& jobs) {
  constexpr size_t max_queries_per_product = 100;
  std::multimap<int, job_record*, std::greater<>> line;
  for (auto& x : jobs)
    if (x.state == "PENDING"
        && (x.fields["reason"] == "Resources"
            || x.fields["reason"] == "AssociationResourceLimit"))
      line.emplace(x.priority, &x);
  std::map<uint32_t, size_t> queries;
  for (auto& [priority, x] : line) {
    if (++queries[x->task.product] > max_queries_per_product)
      continue;
    proto::Request request;
    request.mutable_explain()->set_id(to_string(x->first_task));
    auto reply = self.ask(std::move(request));
    if (!reply && reply.error().code != ec::not_found)
      return reply.error();
    if (!reply || reply.value().explain().start_ms() == 0)
      continue;
    auto& start = reply.value().explain();
    x->fields["starttime"] = format_date(start.start_ms() / 1'000);
    x->fields["schednodes"] = start.start_node();
  }
  return ok();
}

} // namespace coppice::slurm
