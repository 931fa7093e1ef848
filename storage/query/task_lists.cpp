// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Pages of the lists of tasks.

#include "runtime/flow/flow_start.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/share/owner.hpp"
#include "runtime/spec/private_env.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/message_text.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/utf8.hpp"
#include "runtime/trigger/firing.hpp"
#include "storage/old_formats.hpp"
#include "storage/query/newest_walk.hpp"
#include "storage/query/piece_query.hpp"
#include "storage/query/run_jobs.hpp"
#include "storage/query/task_assembly.hpp"
#include "storage/query/task_query.hpp"
#include "storage/rows/failed_rows.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace coppice {

namespace {

/// Maximum number of rows that one list reads: readers must be short.
constexpr size_t max_rows = 5'000;

/// The same for keys, which are much cheaper.
constexpr size_t max_failed_keys = 200'000;

/// Maximum number of queued runs that a shard reads for another one.
constexpr size_t max_queued_runs = 1'000;

/// Total size of specs and dependencies at which a page is full.
constexpr size_t max_bytes = size_t{1} << 20;

/// Otherwise, the filter for a node selects only the tasks that run there.
bool names_ended_state(const proto::ListRequest& what) {
  return std::ranges::any_of(what.states(), [](int x) {
    return has_ended(static_cast<proto::TaskState>(x));
  });
}

bool is_on_node(const table_view& view, const proto::ListRequest& what,
                const task_id& id, const proto::Task& x) {
  if (!has_ended(x.state()) || !names_ended_state(what))
    return what.node() == x.node();
  auto last = get_attempt(view, id, x.attempt());
  return last && last->node() == what.node();
}

bool selected(const table_view& view, const proto::ListRequest& what,
              const task_id& id, const proto::Task& x) {
  if ((!what.kind().empty() && what.kind() != x.kind())
      || (!what.node().empty() && !is_on_node(view, what, id, x))
      || !is_owner_wanted(x.owner(), what.owner()))
    return false;
  if (!what.flow().empty()
      && (!x.has_jobs()
          || what.flow()
               != x.product() + "/"
                    + peek_name(get_spec(view, id).value_or(""))))
    return false;
  auto& states = what.states();
  return states.empty()
         || std::find(states.begin(), states.end(), x.state()) != states.end();
}

/// Returns whether a task matches the *text* that a user searches for.
bool is_about(const proto::Task& x, std::string_view text) {
  for (auto* said :
       {&x.id(), &x.product(), &x.name(), &x.piece_name(), &x.command(),
        &x.node(), &x.progress().message(), &x.error().message(), &x.cause()})
    if (mentions(*said, text))
      return true;
  return std::ranges::any_of(x.parameters(), [&](auto& y) {
    return mentions(y.first + '=' + y.second, text);
  });
}

/// Adds the parameters of a run that differ from their defaults.
/// @returns Whether the run has the values that *what* asks for.
bool add_parameters(const table_view& view, const proto::ListRequest& what,
                    const task_id& id, proto::Task& out) {
  constexpr size_t max_shown_bytes = 200;
  if (!out.has_jobs())
    return what.parameters().empty();
  auto run = peek_parameters(get_spec(view, id).value_or(""));
  auto is_in = [](auto& xs, auto& x) {
    return xs.contains(x.first) && xs.at(x.first) == x.second;
  };
  for (auto& x : run.parameters())
    if (!is_in(run.flow().parameters(), x))
      (*out.mutable_parameters())[x.first]
        = utf8_prefix(x.second, max_shown_bytes);
  return std::ranges::all_of(
    what.parameters(), [&](auto& x) { return is_in(run.parameters(), x); });
}

/// Returns the list that has everything asked for and little else, if there is
/// one.
std::optional<task_list> list_with(const proto::ListRequest& what) {
  if (!what.flow().empty() || what.kind() == flow_kind)
    return task_list::all_runs;
  auto& states = what.states();
  auto succeeded
    = std::find(states.begin(), states.end(), proto::SUCCEEDED) != states.end();
  if (!succeeded && (!states.empty() || !what.node().empty()))
    return task_list::unsuccessful;
  return std::nullopt;
}

task_filter filter_for(const table_view& view, const proto::ListRequest& what) {
  auto format = get_format(view);
  task_filter out{format < counts_format ? std::nullopt : list_with(what)};
  if (format < index_format
      || (out.list == task_list::all_runs && what.states().empty()))
    return out;
  if (!what.owner().empty())
    out.terms.push_back({owner_term(what.owner())});
  if (!what.name().empty())
    out.terms.push_back({name_term(what.name())});
  if (!what.node().empty() && !names_ended_state(what))
    out.terms.push_back({state_term(proto::LEASED)});
  if (!what.states().empty())
    out.terms.emplace_back();
  for (auto state : what.states())
    out.terms.back().push_back(
      state_term(static_cast<proto::TaskState>(state)));
  return out;
}

/// Returns false if the row alone shows that a task is not selected.
bool may_be_selected(const proto::ListRequest& what,
                     const proto::TaskRow& row) {
  auto has_state = [&](int x) {
    return state_term(static_cast<proto::TaskState>(x))
           == state_term(row.state());
  };
  return row.parent() != 0
         || (is_owner_wanted(row.owner(), what.owner())
             && (what.states().empty() || row.has_job()
                 || std::ranges::any_of(what.states(), has_state)));
}

/// Returns the number of the requested product, 0 for all; `nullopt` if there
/// is no such product.
std::optional<uint32_t> find_wanted(const table_view& view,
                                    const proto::ListRequest& what) {
  return what.product().empty() ? std::optional{0u}
                                : find_product(view, what.product());
}

/// Fills one page of a list.
class page_filler {
public:
  page_filler(const table_view& view, const proto::ListRequest& what,
              const task_amendment& amend, proto::ListReply& out)
    : view_(view),
      what_(what),
      amend_(amend),
      out_(out) {
    // nop
  }

  /// Adds a task if it is selected, and returns whether the page is then full.
  bool is_full_with(const task_id& id, const proto::TaskRow& row) {
    if (!may_be_selected(what_, row)
        || (!what_.name().empty()
            && peek_name(get_spec(view_, id).value_or("")) != what_.name()))
      return is_full();
    return is_full_with(id, assemble(view_, id, row));
  }

  /// @copydoc is_full_with
  bool is_full_with(const task_id& id, proto::Task task) {
    amend_(id, task);
    if (!selected(view_, what_, id, task)
        || !add_parameters(view_, what_, id, task))
      return is_full();
    // A job that has not had its turn has the name that its flow gives it.
    if (task.name().empty() || task.has_spec())
      name_work(view_, id, specs_, task);
    if (!what_.flow().empty())
      *task.mutable_spec()->mutable_flow()
        = peek_run_time(get_spec(view_, id).value_or(""));
    if (is_about(task, what_.text())
        && (what_.name().empty() || what_.name() == task.name())) {
      bytes_ += task.spec().ByteSizeLong() + task.cause().size()
                + task.item().size();
      for (auto& [name, value] : task.parameters())
        bytes_ += name.size() + value.size();
      for (auto& before : task.after())
        bytes_ += before.size();
      *out_.add_tasks() = std::move(task);
    }
    return is_full();
  }

  /// Counts a row, and returns whether the page is full or enough rows were
  /// read.
  bool is_full() {
    return ++rows_ == max_rows || bytes_ > max_bytes
           || static_cast<uint32_t>(out_.tasks_size()) == page_limit(what_);
  }

private:
  const table_view& view_;
  const proto::ListRequest& what_;
  const task_amendment& amend_;
  proto::ListReply& out_;
  size_t rows_ = 0;
  size_t bytes_ = 0;
  spec_reader specs_;
};

/// Returns the last part of the job or run that *id* is part of; *id* itself if
/// that is gone.
task_id last_part(const table_view& view, const task_id& id,
                  const proto::TaskRow& row) {
  auto parent = get_parent(view, id, row);
  return parent ? parts_of(job_of(id, row), *parent).last() : id;
}

/// Lists one task that has a place in a pool, or may soon, if there is any.
void list_pooled(const table_view& view, uint32_t product, uint32_t binding,
                 proto::ListReply& out) {
  task_id last{product, binding - 1, std::numeric_limits<uint64_t>::max()};
  for (auto& id : get_listed(view, task_list::pooled, {product, 0, 0}, last, 1))
    out.add_tasks()->set_id(to_string(id));
}

/// Lists the runs that hold a place under a limit on concurrent runs, and the
/// first ones that wait for a place.
/// @param binding Its runs are left out.
void list_limited(const table_view& view, uint32_t product, uint32_t binding,
                  proto::ListReply& out) {
  size_t queued = 0;
  for (auto& id : get_listed(view, task_list::runs, {product, 0, 0},
                             {product, UINT32_MAX, UINT64_MAX}, SIZE_MAX)) {
    auto row = id.binding == binding ? std::nullopt : get_task(view, id);
    if (!row || row->in_run())
      continue;
    auto is_queued = row->job().queued_ms() != 0;
    if (is_queued
        && (row->paused() || row->cancel_requested()
            || ++queued > max_queued_runs))
      continue;
    proto::TaskSpec spec;
    if (!parse_message(spec, get_spec(view, id).value_or("")))
      continue;
    const auto& run = spec.flow();
    proto::LimitedRun x;
    x.set_id(to_string(id));
    x.set_flow(run.flow().name());
    x.set_runs(run.flow().runs());
    if (run.overlap() != proto::OVERLAP_ALLOW)
      x.set_trigger(run.trigger());
    x.set_queued(is_queued);
    x.set_cancel_requested(row->cancel_requested());
    if (x.runs() > 0 || !x.trigger().empty())
      *out.add_limited_runs() = std::move(x);
  }
}

/// Lists the pieces of a distributed job.
void list_pieces(const table_view& view, const id_range& pieces,
                 const task_id& after, page_filler& page,
                 proto::ListReply& out) {
  for_each_task(view, std::max(pieces.before(), after), pieces.first.product,
                [&](auto& id, auto& row) {
                  if (!pieces.contains(id))
                    return false;
                  if (!page.is_full_with(id, row))
                    return true;
                  out.set_next(to_string(id));
                  return false;
                });
}

/// Lists the jobs of a run, including those that have not had their turn.
void list_jobs(const table_view& view, const task_id& run,
               const proto::TaskRow& row, const task_id& after,
               page_filler& page, proto::ListReply& out) {
  auto jobs = run_jobs::read(view, run, row);
  if (!jobs)
    return;
  auto ids = parts_of(run, row);
  auto product = get_product(view, run.product).value_or(proto::ProductRow{});
  auto begin = after >= ids.first ? after.sequence - ids.first.sequence + 1 : 0;
  for (auto place = begin; place < ids.count; ++place) {
    auto id = ids.at(place);
    auto known = get_task(view, id);
    auto task = known ? assemble(view, id, *known) : jobs->unreached(row);
    task.set_id(to_string(id));
    task.set_product(product.name());
    task.set_parent(to_string(run));
    jobs->describe(static_cast<uint32_t>(place), task);
    if (known)
      run_jobs::reopen(row, *known, task);
    if (auto spec = known ? spec_reader{}.read(view, id) : std::nullopt)
      *task.mutable_spec() = hide_private_env(std::move(*spec));
    if (page.is_full_with(id, std::move(task)) && place + 1 < ids.count)
      return out.set_next(to_string(id));
  }
}

/// Lists the parts of a task.
/// @param only See `ListRequest.piece`.
void list_parts(const table_view& view, const task_id& whole,
                const std::string& only, const task_id& after,
                page_filler& page, proto::ListReply& out) {
  auto row = get_task(view, whole);
  if (!row || parts_of(whole, *row).count == 0)
    return;
  if (row->job().flow())
    list_jobs(view, whole, *row, after, page, out);
  else if (only.empty())
    list_pieces(view, parts_of(whole, *row), after, page, out);
  else if (auto piece = find_piece_by_path(view, whole, *row, only))
    list_pieces(view, {*piece, 1}, after, page, out);
}

/// A run and the time for which it was scheduled.
struct fired_run {
  int64_t scheduled_ms = 0;
  task_id id;
};

/// Returns the last runs started by a trigger, or by users through it, in the
/// order of their keys. The time span searched grows until there are enough.
std::vector<fired_run> last_fired(const table_view& view, uint32_t product,
                                  const std::string& trigger, size_t most) {
  auto now = get_time(view).date_ms / 1'000;
  auto prefix = firing_keys_from(trigger, 0);
  prefix.resize(prefix.rfind('/') + 1);
  std::vector<fired_run> out;
  for (int64_t span = 3'600; out.size() < most; span *= 8) {
    out.clear();
    auto from = std::max<int64_t>(now - span, 0);
    for_each_key(view, product, firing_keys_from(trigger, from), prefix,
                 [&](auto key, auto& id) {
                   auto time = time_of_firing(std::string{key});
                   out.push_back({time.value_or(0) * 1'000, id});
                   return true;
                 });
    if (from == 0)
      break;
  }
  return out;
}

/// Lists the last runs of a trigger by the times they were scheduled for, since
/// late ones were submitted later. Only the time is known of forgotten runs.
void list_fired(const table_view& view, const proto::ListRequest& what,
                uint32_t product, page_filler& page) {
  std::vector<std::pair<submission, proto::Task>> tasks;
  for (auto& x : last_fired(view, product, what.trigger(), page_limit(what))) {
    proto::Task task;
    task.set_id(to_string(x.id));
    task.set_submitted_ms(x.scheduled_ms);
    if (auto row = get_task(view, x.id))
      task = assemble(view, x.id, *row);
    task.set_scheduled_ms(x.scheduled_ms == 0 ? task.submitted_ms()
                                              : x.scheduled_ms);
    tasks.emplace_back(submission{task.scheduled_ms(), x.id}, std::move(task));
  }
  std::sort(tasks.begin(), tasks.end(),
            [](auto& x, auto& y) { return y.first < x.first; });
  for (auto& [at, task] : tasks)
    if (page.is_full_with(at.id, std::move(task)))
      return;
}

/// Lists the tasks that failed or timed out, the latest end first.
void list_failed(const table_view& view, uint32_t product,
                 const submission& after, int64_t oldest, page_filler& page,
                 proto::ListReply& out) {
  out.set_by_end(true);
  size_t keys = 0;
  for_each_failed(view, after, [&](const submission& x) {
    if (x.date_ms < oldest)
      return false;
    auto row = product == 0 || x.id.product == product ? get_task(view, x.id)
                                                       : std::nullopt;
    if (!(row && page.is_full_with(x.id, *row)) && ++keys < max_failed_keys)
      return true;
    out.set_next(to_string(x.id));
    out.set_next_ms(x.date_ms);
    return false;
  });
}

} // namespace

void list_tasks(const table_view& view, const proto::ListRequest& what,
                const task_id& after, const task_amendment& amend,
                proto::ListReply& out) {
  auto product = find_wanted(view, what);
  if (!product)
    return;
  page_filler page{view, what, amend, out};
  if (what.pooled_before() > 0)
    return list_pooled(view, *product, what.pooled_before(), out);
  if (what.limited_beside() > 0)
    return list_limited(view, *product, what.limited_beside(), out);
  if (auto whole = parse_task_id(what.of()))
    return list_parts(view, whole.value(), what.piece(), after, page, out);
  const task_source tasks{view, filter_for(view, what)};
  for (auto& end : get_last_ids(view, *product))
    for (auto last = std::max(after, {end.product, end.binding, 0});
         last < end;) {
      auto found
        = tasks.first_from({last.product, last.binding, last.sequence + 1});
      if (!found)
        break;
      auto& [at, row] = *found;
      last = row.parent() != 0 ? last_part(view, at.id, row) : at.id;
      if (row.parent() != 0 ? page.is_full() : page.is_full_with(at.id, row))
        return out.set_next(to_string(last));
    }
}

std::optional<uint64_t> count_all_tasks(const table_view& view) {
  if (get_format(view) < index_format)
    return std::nullopt;
  const task_source tasks{view};
  for (auto& mark : get_listed(view, task_list::unindexed, {},
                               {UINT32_MAX, UINT32_MAX, UINT64_MAX}, SIZE_MAX))
    if (auto first = tasks.first_from({mark.product, mark.binding, 1});
        first && first->first.id <= mark)
      return std::nullopt;
  uint64_t out = 0;
  for (auto state :
       {proto::WAITING, proto::LEASED, proto::SUCCEEDED, proto::FAILED,
        proto::CANCELLED, proto::TIMED_OUT, proto::SKIPPED})
    out += count_indexed(view, state_term(state));
  return out;
}

void add_totals(const table_view& view, const proto::ListRequest& what,
                proto::ListReply& out) {
  if (!count_all_tasks(view))
    return;
  auto product = find_wanted(view, what);
  for (auto [name, state] : {std::pair{"waiting", proto::WAITING},
                             {"running", proto::LEASED},
                             {"succeeded", proto::SUCCEEDED},
                             {"failed", proto::FAILED},
                             {"failed", proto::TIMED_OUT},
                             {"cancelled", proto::CANCELLED}})
    (*out.mutable_totals())[name]
      += product ? count_indexed(view, state_term(state), *product) : 0;
}

void list_newest_tasks(const table_view& view, const proto::ListRequest& what,
                       const submission& after, int64_t oldest,
                       const task_amendment& amend, proto::ListReply& out) {
  out.set_newest_first(true);
  auto product = find_wanted(view, what);
  if (!product)
    return;
  page_filler page{view, what, amend, out};
  if (!what.trigger().empty())
    return list_fired(view, what, *product, page);
  if (what.by_end() && get_format(view) >= causes_format)
    return list_failed(view, *product, after, oldest, page, out);
  newest_walk walk{view, *product, after, filter_for(view, what)};
  for (auto x = walk.next(); x && x->first.date_ms >= oldest; x = walk.next()) {
    if (!page.is_full_with(x->first.id, x->second))
      continue;
    out.set_next(to_string(x->first.id));
    out.set_next_ms(x->first.date_ms);
    return;
  }
}

} // namespace coppice
