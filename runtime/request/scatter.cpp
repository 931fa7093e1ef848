// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/request/scatter.hpp"

#include "runtime/error.hpp"
#include "runtime/lease/lease_rules.hpp"
#include "runtime/refusal.hpp"
#include "runtime/spec/submission.hpp"
#include "runtime/text/task_token.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

namespace coppice {

namespace {

std::vector<std::string> strings(const auto& xs) {
  return {xs.begin(), xs.end()};
}

/// Adds an id to the request for its shard.
void add_id(proto::Request& to, const proto::Request& whole,
            const std::string& id) {
  switch (whole.kind_case()) {
    case proto::Request::kGet:
      to.mutable_get()->set_full(whole.get().full());
      to.mutable_get()->set_wants_age(whole.get().wants_age());
      to.mutable_get()->set_wait_ms(whole.get().wait_ms());
      to.set_stale(whole.stale());
      to.set_wants_waits(whole.wants_waits());
      return to.mutable_get()->add_ids(id);
    case proto::Request::kCancel:
      to.mutable_cancel()->set_now(whole.cancel().now());
      to.mutable_cancel()->set_only_waiting(whole.cancel().only_waiting());
      return to.mutable_cancel()->add_ids(id);
    case proto::Request::kRetry:
      to.mutable_retry()->set_fresh(whole.retry().fresh());
      to.mutable_retry()->set_how(whole.retry().how());
      *to.mutable_retry()->mutable_jobs() = whole.retry().jobs();
      return to.mutable_retry()->add_ids(id);
    case proto::Request::kHold:
      to.mutable_hold()->set_resume(whole.hold().resume());
      to.mutable_hold()->set_decision(whole.hold().decision());
      to.mutable_hold()->set_reason(whole.hold().reason());
      return to.mutable_hold()->add_ids(id);
    default: // One task.
      to = whole;
  }
}

/// Adds an item for *id* to the answer, if it has items.
void add_item(proto::Reply& to, const proto::Request& whole,
              const std::string& id) {
  if (whole.has_get())
    to.mutable_get()->add_items();
  else if (whole.has_cancel())
    to.mutable_cancel()->add_items()->set_id(id);
  else if (whole.has_retry())
    to.mutable_retry()->add_items()->set_id(id);
  else if (whole.has_hold())
    to.mutable_hold()->add_items()->set_id(id);
}

/// Refuses the item at *place*, or the request if it has no items.
void refuse(proto::Reply& to, int place, const proto::Error& why) {
  if (to.has_get())
    *to.mutable_get()->mutable_items(place)->mutable_error() = why;
  else if (to.has_cancel())
    *to.mutable_cancel()->mutable_items(place)->mutable_error() = why;
  else if (to.has_retry())
    *to.mutable_retry()->mutable_items(place)->mutable_error() = why;
  else if (to.has_hold())
    *to.mutable_hold()->mutable_items(place)->mutable_error() = why;
  else
    *to.mutable_error() = why;
}

void put_items(const std::vector<int>& places, auto& from, auto& to) {
  for (auto i = 0; i < from.items_size(); ++i)
    if (static_cast<size_t>(i) < places.size())
      to.mutable_items(places[static_cast<size_t>(i)])
        ->Swap(from.mutable_items(i));
}

/// Returns the first answer that refuses, if there is one.
std::optional<proto::Reply> first_refusal(std::vector<proto::Reply>& xs) {
  for (auto& x : xs)
    if (x.has_error())
      return std::move(x);
  return std::nullopt;
}

/// Makes the whole answer as old as its oldest part; unknown is the oldest.
void note_age(proto::Reply& to, const proto::Reply& part) {
  if (!part.has_age_ms())
    return;
  auto known = to.has_age_ms() ? to.age_ms() : 0;
  auto oldest = known < 0 || part.age_ms() < 0
                  ? int64_t{-1}
                  : std::max<int64_t>(known, part.age_ms());
  to.set_age_ms(oldest);
}

/// Returns the task of a lease id; other text is returned unchanged.
std::string task_of_lease(const proto::ClientLeaseRequest& x) {
  auto key = parse_lease_id(x.lease());
  return key ? to_string(key.value().task) : x.lease();
}

task_id id_of(const std::string& text) {
  auto id = parse_task_id(text);
  return id ? id.value() : task_id{};
}

/// Returns the date that a list is ordered by. Runs of a trigger are ordered by
/// when they were due.
int64_t date_of(const proto::Task& x, bool by_end) {
  if (by_end)
    return x.changed_ms();
  return x.scheduled_ms() > 0 ? x.scheduled_ms() : x.submitted_ms();
}

} // namespace

void refuse_item(proto::Reply& to, int place, const error& why) {
  auto items = to.get().items_size() + to.cancel().items_size()
               + to.retry().items_size() + to.hold().items_size();
  if (place >= items)
    to.Clear();
  refuse(to, place, refusal(why).error());
}

std::vector<std::string> ids_of(const proto::Request& x) {
  switch (x.kind_case()) {
    case proto::Request::kGet:
      return strings(x.get().ids());
    case proto::Request::kCancel:
      return strings(x.cancel().ids());
    case proto::Request::kRetry:
      return strings(x.retry().ids());
    case proto::Request::kPreviewRetry:
      return strings(x.preview_retry().ids());
    case proto::Request::kHold:
      return strings(x.hold().ids());
    case proto::Request::kRetryLatest:
      return {x.retry_latest().id()};
    case proto::Request::kMatchInputs:
      return {x.match_inputs().id()};
    case proto::Request::kChange:
      return {x.change().id()};
    case proto::Request::kCheckChange:
      return {x.check_change().id()};
    case proto::Request::kCheckpoint:
      return {x.checkpoint().id()};
    case proto::Request::kExplain:
      return {x.explain().id()};
    case proto::Request::kLog:
      return {x.log().id()};
    case proto::Request::kAttach:
      return {x.attach().id()};
    case proto::Request::kCheckToken:
      return {task_in_token(x.check_token().token())};
    case proto::Request::kSeries:
      return {x.series().id()};
    case proto::Request::kFolder:
      return {x.folder().id()};
    case proto::Request::kRegenerateTask:
      return {x.regenerate_task().id()};
    case proto::Request::kOutputs:
      return {x.outputs().id()};
    case proto::Request::kRemoveOutputs:
      return {x.remove_outputs().id()};
    case proto::Request::kAttachFiles:
      return {x.attach_files().id()};
    case proto::Request::kClientLease:
      return {task_of_lease(x.client_lease())};
    default:
      return {};
  }
}

std::vector<shard_request>
scatter(const proto::Request& x, const shard_finder& find, proto::Reply& out) {
  // An answer is needed even if there are no ids.
  if (x.has_get())
    out.mutable_get();
  else if (x.has_cancel())
    out.mutable_cancel();
  else if (x.has_retry())
    out.mutable_retry();
  else if (x.has_hold())
    out.mutable_hold();
  std::map<uint32_t, shard_request> parts;
  auto ids = ids_of(x);
  for (auto place = 0; place < static_cast<int>(ids.size()); ++place) {
    auto& text = ids[static_cast<size_t>(place)];
    add_item(out, x, text);
    auto id = parse_task_id(text);
    auto shard = id ? find(id.value()) : std::nullopt;
    if (!id || !shard) {
      auto why
        = id ? error{ec::not_found, "there is no task " + text} : id.error();
      refuse(out, place, refusal(why).error());
      continue;
    }
    auto& part = parts[*shard];
    part.shard = *shard;
    part.request.set_by(x.by());
    if (x.role() == proto::ADMIN) // For `check_approvers`.
      part.request.set_role(proto::ADMIN);
    part.request.set_copy_key(x.copy_key());
    part.request.set_copy(x.copy());
    part.places.push_back(place);
    add_id(part.request, x, text);
  }
  std::vector<shard_request> result;
  for (auto& [shard, part] : parts)
    result.push_back(std::move(part));
  return result;
}

void gather(const shard_request& part, proto::Reply&& answer,
            proto::Reply& out) {
  note_age(out, answer);
  if (answer.has_error()) {
    if (!out.has_retry())
      *out.mutable_error() = answer.error();
    else
      for (auto place : part.places)
        refuse(out, place, answer.error());
  } else if (out.has_get()) {
    put_items(part.places, *answer.mutable_get(), *out.mutable_get());
  } else if (out.has_cancel()) {
    put_items(part.places, *answer.mutable_cancel(), *out.mutable_cancel());
  } else if (out.has_retry()) {
    put_items(part.places, *answer.mutable_retry(), *out.mutable_retry());
  } else if (out.has_hold()) {
    put_items(part.places, *answer.mutable_hold(), *out.mutable_hold());
  } else {
    out = std::move(answer);
  }
}

proto::Reply merge_lists(std::vector<proto::Reply> answers, uint32_t limit,
                         bool newest_first) {
  if (auto refused = first_refusal(answers))
    return *refused;
  proto::Reply result;
  auto& out = *result.mutable_list();
  // Lists are ordered by id, or by date with the newest first.
  auto place = [=](int64_t date_ms, const std::string& id) {
    return submission{newest_first ? date_ms : 0, id_of(id)};
  };
  auto is_before = [=](const submission& x, const submission& y) {
    return newest_first ? y < x : x < y;
  };
  // End where the first page ends: nobody knows what follows there.
  std::optional<submission> end;
  std::vector<std::pair<submission, proto::Task*>> tasks;
  out.set_newest_first(newest_first);
  out.set_by_end(!answers.empty() && std::ranges::all_of(answers, [](auto& x) {
    return x.list().by_end();
  }));
  if (std::ranges::all_of(answers,
                          [](auto& x) { return x.list().has_total(); }))
    for (auto& x : answers)
      out.set_total(out.total() + x.list().total());
  if (std::ranges::none_of(answers,
                           [](auto& x) { return x.list().totals().empty(); }))
    for (auto& x : answers)
      for (auto& [state, count] : x.list().totals())
        (*out.mutable_totals())[state] += count;
  for (auto& x : answers) {
    note_age(result, x);
    auto& page = *x.mutable_list();
    for (auto& task : *page.mutable_tasks())
      tasks.emplace_back(place(date_of(task, page.by_end()), task.id()), &task);
    out.mutable_limited_runs()->MergeFrom(page.limited_runs());
    if (page.next().empty())
      continue;
    auto next = place(page.next_ms(), page.next());
    end = end ? std::min(*end, next, is_before) : next;
  }
  std::sort(tasks.begin(), tasks.end(),
            [&](auto& x, auto& y) { return is_before(x.first, y.first); });
  std::optional<submission> last;
  for (auto& [at, task] : tasks) {
    if (end && is_before(*end, at))
      break;
    if (static_cast<uint32_t>(out.tasks_size()) == limit) {
      end = last;
      break;
    }
    last = at;
    out.add_tasks()->Swap(task);
  }
  if (end) {
    out.set_next(to_string(end->id));
    out.set_next_ms(end->date_ms);
  }
  return result;
}

proto::Reply merge_keyed_runs(std::vector<proto::Reply> answers) {
  if (auto refused = first_refusal(answers))
    return *refused;
  proto::Reply result;
  auto& out = *result.mutable_list()->mutable_keyed();
  for (auto& x : answers) {
    note_age(result, x);
    // End where the first page ends: nobody knows what follows there.
    auto& next = x.list().keyed().next();
    if (!next.empty() && (out.next().empty() || next < out.next()))
      out.set_next(next);
  }
  for (auto& x : answers)
    for (auto& run : x.list().keyed().runs())
      if (out.next().empty() || run.key() < out.next())
        *out.add_runs() = run;
  std::sort(out.mutable_runs()->begin(), out.mutable_runs()->end(),
            [](auto& x, auto& y) { return x.key() < y.key(); });
  return result;
}

proto::Reply merge_nodes(std::vector<proto::Reply> answers) {
  if (auto refused = first_refusal(answers))
    return *refused;
  std::map<std::string, proto::Node> nodes;
  for (auto& x : answers)
    for (auto& node : *x.mutable_nodes()->mutable_nodes()) {
      auto& known = nodes[node.name()];
      auto leased = known.leased() + node.leased();
      auto unsent_logs = known.unsent_logs() + node.unsent_logs();
      auto fenced = known.fenced() + node.fenced();
      auto connected = known.connected() || node.connected();
      auto heard = std::max(known.heard_ms(), node.heard_ms());
      auto quarantined = known.quarantined() || node.quarantined();
      auto notes = known.notes();
      notes.MergeFrom(node.notes());
      if (node.incarnation() > known.incarnation())
        known = std::move(node);
      known.set_quarantined(quarantined);
      *known.mutable_notes() = std::move(notes);
      known.set_leased(leased);
      known.set_unsent_logs(unsent_logs);
      known.set_fenced(fenced);
      known.set_connected(connected);
      known.set_heard_ms(heard);
    }
  proto::Reply result;
  result.mutable_nodes();
  for (auto& [name, node] : nodes)
    result.mutable_nodes()->add_nodes()->Swap(&node);
  return result;
}

proto::Reply merge_releases(std::vector<proto::Reply> answers) {
  if (auto refused = first_refusal(answers))
    return *refused;
  proto::Reply result;
  auto& out = *result.mutable_release();
  for (auto& x : answers)
    out.set_quarantined(out.quarantined() || x.release().quarantined());
  return result;
}

} // namespace coppice
