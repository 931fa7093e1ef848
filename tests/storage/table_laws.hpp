// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/key_codec.hpp"
#include "runtime/task/task_state.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/dependency_rows.hpp"
#include "storage/rows/failed_rows.hpp"
#include "storage/rows/gang_rows.hpp"
#include "storage/rows/service_tables.hpp"
#include "storage/rows/share_rows.hpp"
#include "storage/rows/task_index.hpp"
#include "tests/storage/machine.hpp"
#include "tests/storage/run_laws.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace coppice::test {

/// Rules that the tables must obey after each entry.
class table_laws {
public:
  /// Checks the tables after *entry* was applied.
  void look(const machine& x, const proto::Entry& entry,
            const std::vector<proto::Outcome>& outcomes) {
    x.read([&](const table_view& view) {
      demand(get_time(view).state_ms >= time_ms_, "state time went back");
      time_ms_ = get_time(view).state_ms;
      auto now = check_bookings(view);
      for (auto& [id, row] : now)
        check_task(view, id, row);
      check_jobs(view, now);
      check_run_laws(view);
      check_lists(view, now);
      check_changes(now, entry);
      check_orphans(view, now);
      if (is_about_services(entry)) {
        check_services(view);
        check_journals(view);
      }
      before_ = std::move(now);
      return 0;
    });
    check_keys(entry, outcomes);
  }

  /// Checks only queues, leases and pools. These rules also hold for runs.
  void look_at_bookings(const machine& x) {
    x.read([&](const table_view& view) {
      check_bookings(view);
      return 0;
    });
  }

  /// @returns The rows of all tasks.
  std::map<task_id, proto::TaskRow> check_bookings(const table_view& view) {
    collect(view);
    std::map<task_id, proto::TaskRow> now;
    for_each_task(view, {}, 0, [&](const task_id& id, auto& row) {
      check_place(id, row);
      now.emplace(id, row);
      return true;
    });
    demand(queue_.empty() && due_.empty() && live_.empty(),
           "a row of a task that is not in that state");
    check_pools(view, now);
    check_leased(view, now);
    check_gangs(now);
    check_node_rules(view, now);
    check_index(view, now);
    return now;
  }

private:
  /// Checks that the index has the states of the tasks that it counts.
  static void check_index(const table_view& view,
                          const std::map<task_id, proto::TaskRow>& now) {
    std::map<proto::TaskState, uint64_t> counts;
    for (auto& [id, row] : now) {
      if (!row.is_indexed())
        continue;
      ++counts[row.state()];
      demand(row.parent() == 0, "the index counts no part");
      demand(first_block(view, state_term(row.state()), id) == block_of(id),
             "the index has the block of a task");
    }
    for (auto x : {proto::WAITING, proto::LEASED, proto::SUCCEEDED,
                   proto::FAILED, proto::CANCELLED, proto::TIMED_OUT})
      demand(count_indexed(view, state_term(x)) == counts[x],
             "the index counts each task once");
  }

  static bool ended(proto::TaskState x) {
    return x != proto::WAITING && x != proto::LEASED;
  }

  void collect(const table_view& view) {
    for (auto& name : get_queues(view))
      for (auto& x : get_queued(view, name, 1'000))
        demand(queue_.emplace(x.id, x).second, "a task is queued twice");
    for (auto& x : get_due(view, std::numeric_limits<int64_t>::max(), 1'000))
      demand(due_.emplace(x.id, x).second, "a task pauses twice");
    for (auto& x : get_all_live(view))
      demand(live_.emplace(x.id, x).second, "a task is leased twice");
    demand(raw_rows(view, table::queue) == queue_.size(), "all queue rows");
  }

  /// Checks that all unsuccessful tasks are listed.
  static void check_lists(const table_view& view,
                          const std::map<task_id, proto::TaskRow>& now) {
    if (get_format(view) < counts_format)
      return;
    constexpr auto last = std::numeric_limits<uint32_t>::max();
    auto listed = get_listed(view, task_list::unsuccessful, {},
                             {last, last, last}, now.size() + 1);
    std::vector<task_id> expected;
    for (auto& [id, row] : now)
      if (row.parent() == 0 && row.state() != proto::SUCCEEDED)
        expected.push_back(id);
    demand(listed == expected, "what did not succeed is listed");
    if (get_format(view) < causes_format)
      return;
    auto failed = std::ranges::count_if(
      expected, [&](auto& id) { return has_failed(now.at(id).state()); });
    demand(raw_rows(view, table::failed) == 2 * static_cast<size_t>(failed),
           "what failed is listed by its end");
    for_each_failed(view, {}, [&](const submission& x) {
      auto& row = now.at(x.id);
      demand(has_failed(row.state())
               && x.date_ms == row.changed_ms() + row.changed_shift_ms(),
             "a failure is listed at the date of its end");
      return true;
    });
  }

  static size_t raw_rows(const table_view& view, table where) {
    size_t n = 0;
    table_cursor cursor{view, where};
    for (auto row = cursor.seek({}); row; row = cursor.next())
      ++n;
    return n;
  }

  void check_place(const task_id& id, const proto::TaskRow& row) {
    auto queued = queue_.extract(id);
    auto due = due_.extract(id);
    auto live = live_.extract(id);
    auto places = !queued.empty() + !due.empty() + !live.empty();
    auto awaits_parts = row.state() == proto::LEASED && !holds_lease(row);
    demand(places + ended(row.state()) + awaits_parts == 1,
           "a task is in exactly one place");
    demand(live.empty()
             || (live.mapped().node == row.node()
                 && live.mapped().attempt == row.attempt()
                 && row.state() == proto::LEASED),
           "a lease is that of its task");
    demand(due.empty()
             || (due.mapped().due_ms == row.due_ms() && row.due_ms() > 0),
           "a pause is that of its task");
    demand(!due.empty() || row.due_ms() == 0, "due without a pause");
    demand(queued.empty()
             || queued.mapped()
                  == queued_task{id, row.task_class(), row.priority(),
                                 last_number(row)},
           "a queue row is that of its task");
  }

  static void check_task(const table_view& view, const task_id& id,
                         const proto::TaskRow& row) {
    demand(!row.paused() || !ended(row.state()),
           "what has ended is not paused");
    auto job
      = row.parent() == 0 ? std::nullopt : get_task(view, job_of(id, row));
    demand(row.state() != proto::WAITING
             || (row.paused() || row.has_dependencies()
                 || (job && (job->paused() || holds_parts_back(*job))))
                  == (row.due_ms() == never_due_ms),
           "what people have paused has no end");
    demand(row.has_dependencies() != get_dependencies(view, id, 1).empty(),
           "a row knows whether its task waits for others");
    demand(row.ByteSizeLong() - row.warning().size() <= 128,
           "a row is small, apart from the warning of a piece");
    demand(get_spec(view, id).has_value()
             == (row.parent() == 0 || row.has_own_spec()),
           "a task has its spec, and a piece that of its job");
    if (holds_lease(row)) {
      auto node = get_node(view, row.node());
      demand(node && node->incarnation() == row.incarnation(),
             "a lease is of the living incarnation");
    }
    check_attempts(view, id, row);
    check_checkpoints(view, id, row);
  }

  static void check_attempts(const table_view& view, const task_id& id,
                             const proto::TaskRow& row) {
    auto attempts = get_attempts(view, id);
    auto current = row.state() == proto::LEASED ? 1u : 0u;
    demand(attempts.size() + current == row.attempt(),
           "each attempt that ended is kept");
    for (size_t i = 0; i < attempts.size(); ++i)
      demand(attempts[i].number() == i + 1, "attempts count from 1");
    demand(row.tries() <= row.attempt(), "tries are attempts");
    if (row.state() == proto::SUCCEEDED)
      demand(attempts.back().outcome() == proto::SUCCEEDED,
             "a success is that of the last attempt");
  }

  static void check_checkpoints(const table_view& view, const task_id& id,
                                const proto::TaskRow& row) {
    std::set<checkpoint_name> staged;
    std::string prefix;
    append_key(prefix, id);
    table_cursor cursor{view, table::checkpoint_chunk};
    for (auto x = cursor.seek(prefix); x && x->first.starts_with(prefix);
         x = cursor.next())
      staged.insert({read_big_endian<uint32_t>(x->first, 16),
                     read_big_endian<uint32_t>(x->first, 20)});
    if (auto head = get_checkpoint(view, id)) {
      demand(row.state() != proto::SUCCEEDED, "a success has no checkpoint");
      demand(!head->before().has_before(), "one earlier checkpoint is kept");
      checkpoint_name name{head->attempt(), head->version()};
      for (uint32_t i = 0; i < head->chunks(); ++i)
        demand(get_chunk(view, id, name, i).has_value(),
               "a checkpoint is whole");
      staged.erase(name);
    }
    demand(staged.size() <= 1, "at most one checkpoint is staged");
    for (auto& x : staged)
      demand(row.state() == proto::LEASED && x.attempt == row.attempt(),
             "only the current attempt stages");
  }

  void check_changes(const std::map<task_id, proto::TaskRow>& now,
                     const proto::Entry& entry) {
    std::set<task_id> retried;
    auto add = [&](const proto::TaskRef& ref) {
      auto id = machine::key(ref);
      retried.insert(id);
      // This continues its job.
      if (auto x = now.find(id); x != now.end())
        retried.insert(job_of(id, x->second));
    };
    for (auto& command : entry.commands()) {
      std::ranges::for_each(command.retry().ids(), add);
      for (auto& x : command.change().items())
        add(x.id());
    }
    gone_.clear();
    for (auto& [id, row] : before_) {
      auto i = now.find(id);
      if (i == now.end()) {
        demand(may_go(id, row, entry), "only what is to be forgotten goes");
        gone_.insert(id);
        continue;
      }
      demand(i->second.attempt() >= row.attempt(), "attempts only grow");
      demand(i->second.submitted_ms() == row.submitted_ms(), "once submitted");
      auto job = now.find(job_of(id, row));
      auto next_round = row.parent() != 0 && job != now.end()
                        && job->second.attempt() > row.round();
      if (ended(row.state()) && !retried.count(id) && !next_round)
        demand(i->second.SerializeAsString() == row.SerializeAsString(),
               "an ended task does not change");
      if (row.state() == proto::SUCCEEDED && !row.has_job())
        demand(i->second.state() == proto::SUCCEEDED, "success is for ever");
    }
  }

  /// Checks that each job counts its pieces, lists those that must be found,
  /// and is not stuck.
  static void check_jobs(const table_view& view,
                         const std::map<task_id, proto::TaskRow>& now) {
    std::map<task_id, std::map<proto::TaskState, uint32_t>> pieces;
    std::set<task_id> sleeping;
    std::set<task_id> failed;
    std::set<task_id> pooled;
    std::set<task_id> changed;
    for (auto& [id, row] : now) {
      if (row.has_own_spec())
        changed.insert(id);
      if (row.pooled() && !ended(row.state()) && row.due_ms() != never_due_ms
          && !(row.has_job() && row.state() == proto::LEASED))
        pooled.insert(id);
      if (row.parent() == 0)
        continue;
      auto job = now.find(job_of(id, row));
      auto is_old = ended(row.state()) && row.state() != proto::SUCCEEDED
                    && job != now.end() && job->second.attempt() != row.round();
      ++pieces[job_of(id, row)][is_old ? proto::CANCELLED : row.state()];
      if (row.state() == proto::WAITING && row.due_ms() != 0)
        sleeping.insert(id);
      if (ended(row.state()) && row.state() != proto::SUCCEEDED)
        failed.insert(id);
    }
    for (auto& [id, row] : now) {
      if (!row.has_job())
        continue;
      auto& job = row.job();
      auto& found = pieces[id];
      demand(found[proto::WAITING] == job.waiting(), "pieces that wait");
      demand(found[proto::LEASED] == job.leased(), "pieces that are leased");
      demand(found[proto::SUCCEEDED] == job.succeeded(), "that succeeded");
      demand(found[proto::FAILED] + found[proto::TIMED_OUT] == job.failed(),
             "pieces that failed");
      auto busy = job.waiting() + job.leased() > 0;
      demand(!busy || row.state() == proto::LEASED, "a job ends last");
      demand(busy || row.state() != proto::LEASED || row.paused(),
             "a job is not stuck");
    }
    check_list(view, task_list::sleeping_pieces, sleeping);
    check_list(view, task_list::failed_pieces, failed);
    check_list(view, task_list::pooled, pooled);
    check_list(view, task_list::changed_pieces, changed);
  }

  /// Checks that a gang is leased exactly as long as any of its ranks is.
  static void check_gangs(const std::map<task_id, proto::TaskRow>& now) {
    std::map<task_id, uint32_t> leased;
    for (auto& [id, row] : now)
      if (holds_lease(row) && (row.rank() > 0 || row.gang().nodes() > 0)) {
        ++leased[gang_of(id, row)];
        demand(row.attempt() == now.at(gang_of(id, row)).attempt(),
               "the leased ranks of a gang are in the same attempt");
      }
    for (auto& [id, row] : now)
      if (row.gang().nodes() > 0)
        demand(row.gang().leased() == leased[id]
                 && (leased[id] > 0) == (row.state() == proto::LEASED),
               "a gang counts its leased ranks");
  }

  static void check_node_rules(const table_view& view,
                               const std::map<task_id, proto::TaskRow>& now) {
    std::set<task_id> expected;
    for (auto& [id, row] : now)
      if (row.has_node_rule() && row.state() != proto::LEASED) {
        demand(!ended(row.state()), "a rule for a node ends with its task");
        expected.insert(id);
      }
    check_list(view, task_list::node_rules, expected);
  }

  static void check_list(const table_view& view, task_list where,
                         const std::set<task_id>& expected) {
    size_t n = 0;
    table_cursor cursor{view, table::task_list};
    for (auto row = cursor.seek({}); row; row = cursor.next())
      if (row->first.front() == static_cast<char>(where)) {
        demand(expected.count(task_id_from_key(row->first.substr(1))) > 0,
               "a piece in a list that is not its own");
        ++n;
      }
    demand(n == expected.size(), "a piece is in its list");
  }

  /// Checks that each pool counts its leases and never exceeds its limit.
  static void check_pools(const table_view& view,
                          const std::map<task_id, proto::TaskRow>& now) {
    std::map<std::pair<uint32_t, std::string>, uint32_t> leased;
    uint32_t most = 0;
    for (auto& [id, row] : now) {
      auto needs
        = get_class(view, row.task_class()).value_or(proto::ClassRow{});
      demand(row.pooled() == (needs.pools_size() > 0 && row.rank() == 0),
             "it has pools, or none");
      for (auto& pool : needs.pools()) {
        most = std::max(most, pool.places());
        if (row.state() == proto::LEASED && !row.has_job() && row.rank() == 0)
          ++leased[{id.product, pool.name()}];
      }
    }
    for (auto& [pool, n] : leased) {
      demand(get_pool(view, pool.first, pool.second) == n, "a pool counts");
      demand(n <= most, "a pool has its limit");
    }
    demand(raw_rows(view, table::pool) == leased.size(), "no pool leaks");
  }

  static void check_leased(const table_view& view,
                           const std::map<task_id, proto::TaskRow>& now) {
    holdings held;
    for (auto& [id, row] : now)
      if (holds_lease(row) && get_format(view) >= sharing_format)
        held[id.product] += size_of_class(view, row.task_class());
    for (auto& x : get_products(view))
      demand(from_room(get_leased(view, x.number()).room()) == held[x.number()],
             "a product holds what its leases take");
  }

  /// Returns whether *entry* may remove this task.
  bool may_go(const task_id& id, const proto::TaskRow& row,
              const proto::Entry& entry) const {
    // Pieces go with their job.
    if (row.parent() != 0)
      return gone_.count(job_of(id, row)) || !before_.count(job_of(id, row));
    for (auto& command : entry.commands()) {
      auto keep = command.forget().keep_ms();
      auto due
        = keep > 0 && ended(row.state()) && time_ms_ - row.changed_ms() >= keep;
      for (auto& x : command.forget().ids())
        if (due && machine::key(x) == id)
          return true;
    }
    return false;
  }

  /// Checks that no row belongs to a missing task.
  static void check_orphans(const table_view& view,
                            const std::map<task_id, proto::TaskRow>& now) {
    for (auto where : {table::spec, table::attempt, table::checkpoint,
                       table::checkpoint_chunk, table::key, table::change}) {
      table_cursor cursor{view, where};
      for (auto row = cursor.seek({}); row; row = cursor.next()) {
        auto& id = where == table::key ? row->second : row->first;
        demand(now.count(task_id_from_key(id)),
               std::string{"no task for a row of "} + to_string(where));
      }
    }
  }

  static bool is_about_services(const proto::Entry& entry) {
    return std::any_of(
      entry.commands().begin(), entry.commands().end(),
      [](auto& x) { return x.has_service() || x.has_journal(); });
  }

  void check_services(const table_view& view) {
    auto version = get_services_head(view).version();
    demand(version >= services_version_, "services go forward");
    for (auto& row : get_services(view)) {
      demand(row.number() > 0 && row.changed() <= version, "a known service");
      std::map<uint32_t, int> instances;
      auto most = get_format(view) >= deploys_format ? 2 : 1;
      demand(!row.deploy().has_good()
               || row.deploy().good().revision() < row.revision(),
             "a deploy replaces an earlier revision");
      for (auto& x : row.places()) {
        demand(++instances[x.instance()] <= most, "a place and a successor");
        std::string where = row.spec().name() + '/'
                            + std::to_string(x.instance()) + '/' + x.node()
                            + '/' + std::to_string(x.incarnation());
        auto known = epochs_.emplace(x.epoch(), where).first;
        demand(known->second == where, "an epoch is of one place");
        demand(x.epoch() > 0 && x.epoch() <= version, "an epoch was given");
      }
    }
    services_version_ = version;
  }

  static void check_journals(const table_view& view) {
    std::map<uint32_t, proto::JournalHead> heads;
    for (auto& [service, head] : get_journals(view)) {
      heads.emplace(service, head);
      check_journal(view, service, head);
    }
    for (auto where : {table::journal_event, table::journal_reply,
                       table::journal_id, table::journal_chunk}) {
      table_cursor cursor{view, where};
      for (auto row = cursor.seek({}); row; row = cursor.next())
        demand(heads.count(read_big_endian<uint32_t>(row->first, 0)) > 0,
               std::string{"no journal for a row of "} + to_string(where));
    }
  }

  static void check_journal(const table_view& view, uint32_t service,
                            const proto::JournalHead& head) {
    auto next = head.snapshot();
    uint64_t bytes = 0;
    for_each_journal_event(view, service, next, [&](auto& x) {
      demand(x.sequence() == ++next, "events have no gap");
      for (auto& event : x.events())
        bytes += event.size();
      return true;
    });
    demand(next == head.last(), "the last event");
    demand(bytes == head.event_bytes(), "the bytes of the events");
    auto first = head.last() + 1;
    std::map<std::string, uint64_t> ids;
    for_each_journal_reply(view, service, 0, [&](auto& x) {
      first = std::min(first, x.sequence());
      auto named = find_journal_id(view, service, x.id());
      demand(named && *named >= x.sequence(), "a reply has its id");
      ids[x.id()] = x.sequence();
      return true;
    });
    demand(first >= head.first_reply(), "no reply before the first");
    size_t named = 0;
    std::string prefix;
    append_big_endian(prefix, service);
    table_cursor cursor{view, table::journal_id};
    for (auto row = cursor.seek(prefix); row && row->first.starts_with(prefix);
         row = cursor.next(), ++named) {
      auto known = ids.find(std::string{row->first.substr(prefix.size())});
      demand(known != ids.end()
               && known->second == read_big_endian<uint64_t>(row->second, 0),
             "an id names its last item");
    }
    demand(named == ids.size(), "each id is there once");
    for (uint32_t i = 0; i < head.chunks(); ++i)
      demand(get_journal_chunk(view, {service, head.snapshot(), i}).has_value(),
             "a snapshot is whole");
  }

  /// Drops the keys that went with their tasks.
  void forget_keys(const proto::ForgetCommand& command) {
    for (auto& id : command.ids())
      if (gone_.count(machine::key(id)))
        std::erase_if(
          keys_, [&](auto& x) { return x.second.first == machine::key(id); });
  }

  void check_keys(const proto::Entry& entry,
                  const std::vector<proto::Outcome>& outcomes) {
    demand(outcomes.size() == static_cast<size_t>(entry.commands_size()),
           "one outcome per command");
    for (int i = 0; i < entry.commands_size(); ++i) {
      auto& command = entry.commands(i);
      auto& outcome = outcomes[static_cast<size_t>(i)];
      demand(static_cast<int>(command.kind_case())
               == static_cast<int>(outcome.kind_case()),
             "the outcome is of the command's kind");
      if (outcome.forget().forgotten() > 0)
        forget_keys(command.forget());
      for (int j = 0; j < command.submit().items_size(); ++j)
        check_key(command.submit().items(j), outcome.submit().items(j));
    }
  }

  void check_key(const proto::SubmitCommand::Item& item,
                 const proto::SubmitOutcome::Item& out) {
    if (out.has_error() || out.moved())
      return;
    auto id = machine::key(out.id());
    demand(out.duplicate() || ids_.insert(id).second, "an id is given once");
    if (item.idempotency_key().empty())
      return demand(!out.duplicate(), "no key, no duplicate");
    auto name = item.product() + "/" + item.idempotency_key();
    auto [known, added] = keys_.emplace(name, std::pair{id, item.spec()});
    demand(added != out.duplicate(), "duplicate if and only if known");
    demand(known->second == std::pair{id, item.spec()},
           "a key names one task and one spec");
  }

  std::map<task_id, queued_task> queue_;
  std::map<task_id, due_task> due_;
  std::map<task_id, live_attempt> live_;
  std::map<task_id, proto::TaskRow> before_;
  std::map<std::string, std::pair<task_id, std::string>> keys_;
  std::set<task_id> ids_;
  /// Tasks that the last entry removed.
  std::set<task_id> gone_;
  int64_t time_ms_ = 0;
  uint64_t services_version_ = 0;
  /// Service, instance and node that each epoch was given to.
  std::map<uint64_t, std::string> epochs_;
};

} // namespace coppice::test
