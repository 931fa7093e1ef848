// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/tasks/task_reads.hpp"

#include "actors/replies.hpp"
#include "storage/query/keyed_runs.hpp"
#include "storage/rows/task_tables.hpp"

#include <utility>

namespace coppice {

result<std::vector<task_id>>
parse_ids(const google::protobuf::RepeatedPtrField<std::string>& texts) {
  std::vector<task_id> ids;
  for (auto& text : texts)
    ids.push_back(COPPICE_TRY(parse_task_id(text)));
  return ids;
}

proto::Reply read_tables(const tables& from, const reply_writer& f) {
  proto::Reply reply;
  result<> said = ok();
  auto done = from.read(
    [&](const table_view& view, uint64_t) { said = f(view, reply); });
  if (!done)
    return refusal(done.error());
  return said ? reply : refusal(said.error());
}

proto::Reply list_reply(const tables& from, const proto::ListRequest& x,
                        const task_amendment& amend) {
  task_id after;
  if (!x.after().empty()) {
    auto parsed = parse_task_id(x.after());
    if (!parsed)
      return refusal(parsed.error());
    after = parsed.value();
  }
  if (!x.of().empty())
    if (auto job = parse_task_id(x.of()); !job)
      return refusal(job.error());
  auto oldest = x.max_age_ms() > 0 ? wall_clock_ms() - x.max_age_ms() : 0;
  return read_tables(from, [&](const table_view& view, proto::Reply& reply) {
    auto& out = *reply.mutable_list();
    if (x.has_keys())
      *out.mutable_keyed() = list_keyed_runs(view, x.product(), x.keys());
    else if (x.newest_first())
      list_newest_tasks(view, x, {x.after_ms(), after}, oldest, amend, out);
    else
      list_tasks(view, x, after, amend, out);
    if (auto total = x.wants_total() ? count_all_tasks(view) : std::nullopt)
      out.set_total(*total);
    if (x.wants_totals())
      add_totals(view, x, out);
    return ok();
  });
}

proto::Reply get_reply(const tables& from, const proto::GetRequest& x,
                       const task_amendment& amend,
                       const history_limits* history) {
  auto ids = parse_ids(x.ids());
  if (!ids)
    return refusal(ids.error());
  return read_tables(from, [&](const table_view& view, proto::Reply& reply) {
    run_memo memo;
    for (auto& id : ids.value()) {
      auto& item = *reply.mutable_get()->add_items();
      auto task = read_task(view, id, x.full(), memo);
      if (!task) {
        set_error(*item.mutable_error(), task.error());
        continue;
      }
      amend(id, task.value());
      if (x.full() && history)
        task.value().set_removal_ms(removal_date(view, id, *history));
      if (x.wants_age())
        task.value().set_age_ms(wall_clock_ms() - submit_date(view, id));
      *item.mutable_task() = std::move(task.value());
    }
    return ok();
  });
}

} // namespace coppice
