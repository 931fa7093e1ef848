// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/task_counts.hpp"

#include "runtime/task/lost_time.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/codec.hpp"
#include "storage/rows/needs.hpp"
#include "storage/rows/share_rows.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <limits>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace coppice {

using namespace row_codec;

namespace {

using hourly_end_counts = proto::CountsReply::Hour;

constexpr int64_t hour_ms = 3'600'000;

constexpr uint32_t hours_kept = 24;

/// Maximum number of tasks counted in one queue, or counted as sleeping.
constexpr size_t max_counted_tasks = 10'000;

/// Maximum number of ids in `CountsReply.Item.first`.
constexpr int max_first_ids = 10;

/// Number of tasks per queue and priority that are read to find the oldest.
/// Queues are ordered by id, so only requeued tasks can be ahead of one that
/// has waited longer.
constexpr size_t oldest_task_samples = 32;

/// The hour under which the totals are stored.
constexpr uint32_t totals_hour = 0;

constexpr size_t ended_key_size = 3 * sizeof(uint32_t);

constexpr size_t ended_row_size = 3 * sizeof(uint64_t);

constexpr std::string_view lost_time_row_key = "lost";

proto::LostTime get_lost_time_row(const table_view& view) {
  return get_message<proto::LostTime>(view, table::meta, lost_time_row_key)
    .value_or(proto::LostTime{});
}

uint32_t hour_of(int64_t date_ms) {
  return static_cast<uint32_t>(date_ms / hour_ms);
}

/// Returns how many keys begin with *prefix*, up to *limit*.
size_t count_rows(const table_view& view, table where, std::string_view prefix,
                  size_t limit) {
  size_t n = 0;
  for_each_row(view, where, prefix, [&](auto, auto) { return ++n < limit; });
  return n;
}

ended_work decode_ended(std::string_view row) {
  return {read_big_endian<uint64_t>(row, 0), read_big_endian<uint64_t>(row, 8),
          read_big_endian<uint64_t>(row, 16)};
}

std::string encode_ended(const ended_work& x) {
  auto out = to_bytes(x.succeeded);
  append_big_endian(out, x.failed);
  append_big_endian(out, x.cancelled);
  return out;
}

std::string key_of_ended_counts(uint32_t hour,
                                const ended_works::key_type& name) {
  return to_bytes(hour) + to_bytes(name.first) + to_bytes(name.second);
}

/// Calls *fun* with hour, product and class, and counts of the rows from the
/// hour *first* on, until it returns false.
template <class F>
void for_each_ended(const table_view& view, uint32_t first, F fun) {
  table_cursor cursor{view, table::ended};
  for (auto row = cursor.seek(to_bytes(first)); row; row = cursor.next()) {
    auto& [key, value] = *row;
    if (key.size() != ended_key_size || value.size() != ended_row_size)
      return fail_row(view, table::ended, key);
    ended_works::key_type name{read_big_endian<uint32_t>(key, 4),
                               read_big_endian<uint32_t>(key, 8)};
    if (!fun(read_big_endian<uint32_t>(key, 0), name, decode_ended(value)))
      return;
  }
}

/// @returns Whether the row is new.
bool add_ended(table_view& view, const std::string& key, ended_work more) {
  auto row = view.get(table::ended, key);
  if (row && row->size() != ended_row_size)
    return fail_row(view, table::ended, key), false;
  if (row)
    more += decode_ended(*row);
  view.put(table::ended, key, encode_ended(more));
  return !row;
}

/// Erases the counts before *hour*, a bounded number of rows at a time.
void forget_before(table_view& view, uint32_t hour) {
  auto keeps_totals = get_format(view) >= causes_format;
  std::vector<std::string> old;
  std::map<uint32_t, ended_work> totals;
  for_each_ended(view, keeps_totals ? totals_hour + 1 : 0,
                 [&](uint32_t when, auto& name, const ended_work& x) {
                   if (when >= hour || old.size() == 1'000)
                     return false;
                   old.push_back(key_of_ended_counts(when, name));
                   if (keeps_totals)
                     totals[name.first] += x;
                   return true;
                 });
  for (auto& key : old)
    view.erase(table::ended, key);
  for (auto& [product, x] : totals)
    add_ended(view, key_of_ended_counts(totals_hour, {product, 0}), x);
}

void add_hour(hourly_end_counts& to, uint64_t succeeded, uint64_t failed,
              uint64_t cancelled) {
  to.set_succeeded(to.succeeded() + succeeded);
  to.set_failed(to.failed() + failed);
  to.set_cancelled(to.cancelled() + cancelled);
}

/// Combines the counts of classes by product and kind.
class work_table {
public:
  explicit work_table(const table_view& view) : view_(view) {}

  proto::CountsReply::Item& at(uint32_t product, uint32_t task_class) {
    auto& place = known_[{product, task_class}];
    if (place == nullptr)
      place = &find(product, task_class);
    return *place;
  }

  void write(proto::CountsReply& out) {
    for (auto& [name, x] : items_)
      *out.add_items() = std::move(x);
  }

private:
  proto::CountsReply::Item& find(uint32_t product, uint32_t task_class) {
    auto name = get_product(view_, product);
    auto row = get_class(view_, task_class);
    proto::CountsReply::Item x;
    x.set_product(name ? name->name() : "");
    x.set_kind(row ? row->kind() : "");
    return items_.try_emplace({x.product(), x.kind()}, std::move(x))
      .first->second;
  }

  const table_view& view_;
  std::map<std::pair<uint32_t, uint32_t>, proto::CountsReply::Item*> known_;
  std::map<std::pair<std::string, std::string>, proto::CountsReply::Item>
    items_;
};

/// Adds the first task of a queue. Those that can never start displace others.
void add_first_task(const std::string& id, bool is_stuck,
                    proto::CountsReply::Item& out) {
  out.add_first(id);
  if (auto front = static_cast<int>(out.stuck());
      is_stuck && front < max_first_ids) {
    out.mutable_first()->SwapElements(front, out.first_size() - 1);
    out.set_stuck(out.stuck() + 1);
  }
  if (out.first_size() > max_first_ids)
    out.mutable_first()->RemoveLast();
}

/// Adds the tasks of a queue, and the pieces that will follow them into it.
void count_queue(const table_view& view, const queue_name& name,
                 const std::set<std::string>& stuck,
                 proto::CountsReply::Item& out, need_table& needs) {
  // A distributed job with unqueued pieces has more than this many in the
  // queue, so sampling at this stride finds it.
  constexpr size_t stride = 100;
  auto queued = get_queued(view, name, max_counted_tasks + 1);
  auto n = std::min(queued.size(), max_counted_tasks);
  std::set<task_id> jobs;
  for (size_t i = 0; i < queued.size(); i += stride) {
    auto& id = queued[i].id;
    auto row = get_task(view, id);
    if (!row || !is_piece(*row) || !jobs.insert(job_of(id, *row)).second)
      continue;
    auto whole = get_parent(view, id, *row);
    // With turns, only a long queue shows that the rest waits for workers.
    if (whole && whole->task_class() == name.task_class
        && !whole->job().closed()
        && (!whole->job().has_turns() || whole->job().waiting() > stride))
      n += whole->job().pieces() - whole->job().begun();
  }
  if (!queued.empty()) {
    auto first = to_string(queued[0].id);
    add_first_task(first, stuck.contains(first), out);
  }
  out.set_waiting(out.waiting() + n);
  if (auto row = get_class(view, name.task_class))
    needs.add(*row, n * std::max(row->nodes(), 1u));
  out.set_more_wait(out.more_wait() || queued.size() > max_counted_tasks);
}

/// Returns the state time since which the oldest task of a queue has waited.
int64_t oldest_in(const table_view& view, const queue_name& name) {
  auto oldest = std::numeric_limits<int64_t>::max();
  for (std::optional<queued_task> after;;) {
    auto first = get_queued(view, name, oldest_task_samples, after);
    for (auto& x : first)
      if (auto row = get_task(view, x.id))
        oldest = std::min(oldest, row->changed_ms());
    if (first.size() < oldest_task_samples)
      return oldest;
    // Continue with the next priority.
    after = first.front();
    after->id.binding = std::numeric_limits<uint32_t>::max();
    after->id.sequence = std::numeric_limits<uint64_t>::max();
  }
}

using product_counts = std::map<std::string, proto::CountsReply::Product>;

void add_product(product_counts& all, const proto::CountsReply::Product& x) {
  auto& to = all[x.name()];
  to.set_name(x.name());
  to.set_longest_wait_ms(std::max(to.longest_wait_ms(), x.longest_wait_ms()));
  to.set_succeeded(to.succeeded() + x.succeeded());
  to.set_failed(to.failed() + x.failed());
  to.set_cancelled(to.cancelled() + x.cancelled());
  if (x.has_held())
    *to.mutable_held() = to_room(from_room(to.held()) + from_room(x.held()));
}

void set_products(proto::CountsReply& out, product_counts all) {
  out.clear_products();
  for (auto& [name, x] : all)
    *out.add_products() = std::move(x);
}

void add_item(const proto::CountsReply::Item& x, proto::CountsReply::Item& to) {
  to.set_running(to.running() + x.running());
  to.set_waiting(to.waiting() + x.waiting());
  to.set_more_wait(to.more_wait() || x.more_wait());
  for (uint32_t n = 0; auto& id : x.first())
    add_first_task(id, n++ < x.stuck(), to);
  to.set_succeeded(to.succeeded() + x.succeeded());
  to.set_failed(to.failed() + x.failed());
  to.set_cancelled(to.cancelled() + x.cancelled());
}

/// Returns the first hour that `CountsReply` includes at *date_ms*.
uint32_t first_counted_hour(int64_t date_ms) {
  auto now = hour_of(date_ms);
  return now < hours_kept ? 0 : now - hours_kept + 1;
}

} // namespace

void ended_work::add(proto::TaskState x) {
  succeeded += x == proto::SUCCEEDED ? 1 : 0;
  failed += x == proto::FAILED || x == proto::TIMED_OUT ? 1 : 0;
  cancelled += x == proto::CANCELLED ? 1 : 0;
}

ended_work& ended_work::operator+=(const ended_work& x) {
  succeeded += x.succeeded;
  failed += x.failed;
  cancelled += x.cancelled;
  return *this;
}

void count_ended(table_view& view, int64_t date_ms, const ended_works& more) {
  auto hour = hour_of(date_ms);
  for (auto& [name, x] : more)
    if (add_ended(view, key_of_ended_counts(hour, name), x)
        && hour > hours_kept)
      forget_before(view, hour - hours_kept);
}

void count_lost(table_view& view, std::string_view cause, uint64_t ms) {
  auto all = get_lost_time_row(view);
  add_loss(all, cause, ms);
  put_message(view, table::meta, lost_time_row_key, all);
}

proto::CountsReply count_work(const table_view& view, int64_t now_ms,
                              const std::set<std::string>& stuck) {
  proto::CountsReply out;
  work_table all{view};
  need_table needs;
  for (auto& name : get_queues(view))
    count_queue(view, name, stuck, all.at(name.product, name.task_class),
                needs);
  needs.write(out);
  for (auto& x : get_all_live(view))
    if (auto row = get_task(view, x.id)) {
      auto& item = all.at(x.id.product, row->task_class());
      item.set_running(item.running() + 1);
    }
  auto now = hour_of(now_ms);
  auto first = first_counted_hour(now_ms);
  for_each_ended(view, first, [&](uint32_t when, auto& name, ended_work x) {
    if (when > now)
      return false;
    auto& item = all.at(name.first, name.second);
    item.set_succeeded(item.succeeded() + x.succeeded);
    item.set_failed(item.failed() + x.failed);
    item.set_cancelled(item.cancelled() + x.cancelled);
    auto at = int64_t{when} * hour_ms;
    if (out.hours().empty() || out.hours().rbegin()->at_ms() != at)
      out.add_hours()->set_at_ms(at);
    add_hour(*out.mutable_hours()->rbegin(), x.succeeded, x.failed,
             x.cancelled);
    return true;
  });
  all.write(out);
  out.set_sleeping(count_rows(view, table::due, {}, max_counted_tasks));
  return out;
}

void count_products(const table_view& view, int64_t state_ms,
                    proto::CountsReply& out) {
  std::map<uint32_t, ended_work> ended;
  for_each_ended(view, 0, [&](uint32_t, auto& name, const ended_work& x) {
    ended[name.first] += x;
    return true;
  });
  std::map<uint32_t, int64_t> waits;
  for (auto& name : get_queues(view)) {
    auto since = std::min(oldest_in(view, name), state_ms);
    waits[name.product] = std::max(waits[name.product], state_ms - since);
  }
  product_counts all;
  for (auto& row : get_products(view)) {
    auto& total = ended[row.number()];
    auto& x = all[row.name()];
    x.set_name(row.name());
    x.set_longest_wait_ms(waits[row.number()]);
    x.set_succeeded(total.succeeded);
    x.set_failed(total.failed);
    x.set_cancelled(total.cancelled);
    if (auto leased = get_leased(view, row.number()); leased.room().slots() > 0)
      *x.mutable_held() = leased.room();
  }
  set_products(out, std::move(all));
  out.set_has_totals(true);
  if (get_format(view) >= resume_format)
    *out.mutable_lost() = get_lost_time_row(view);
}

std::set<uint32_t> get_counted_classes(const table_view& view, int64_t now_ms) {
  std::set<uint32_t> out;
  for_each_ended(view, first_counted_hour(now_ms), [&](auto, auto& name, auto) {
    out.insert(name.second);
    return true;
  });
  return out;
}

proto::CountsReply merge_counts(std::vector<proto::CountsReply> shards) {
  proto::CountsReply out;
  // Nodes ignore the flag, but it is part of the JSON that users get.
  out.set_has_totals(!shards.empty());
  product_counts products;
  need_table needs;
  std::map<int64_t, hourly_end_counts> hours;
  std::map<std::pair<std::string, std::string>, proto::CountsReply::Item*>
    items;
  for (auto& more : shards) {
    for (auto& x : more.products())
      add_product(products, x);
    for (auto& x : more.needs())
      needs.add(x);
    for (auto& x : more.hours())
      add_hour(hours[x.at_ms()], x.succeeded(), x.failed(), x.cancelled());
    for (auto& x : *more.mutable_items())
      if (auto [i, is_new] = items.try_emplace({x.product(), x.kind()}, &x);
          !is_new)
        add_item(x, *i->second);
    if (more.has_lost())
      out.mutable_lost();
    for (auto& x : more.lost().items())
      add_loss(*out.mutable_lost(), x.cause(), x.ms());
    out.mutable_concerns()->MergeFrom(more.concerns());
    out.set_sleeping(out.sleeping() + more.sleeping());
    out.set_parents(out.parents() + more.parents());
  }
  set_products(out, std::move(products));
  needs.write(out);
  for (auto& [at, x] : hours)
    (*out.add_hours() = x).set_at_ms(at);
  for (auto& [name, x] : items)
    out.add_items()->Swap(x);
  return out;
}

} // namespace coppice
