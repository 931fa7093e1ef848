// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/worker/attempt_table.hpp"

#include "runtime/invariant.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace coppice {

// -- modifiers ----------------------------------------------------------------

attempt_table::verdict attempt_table::admit(const attempt_key& key) {
  if (refused_.entries.contains(key))
    return verdict::refused;
  if (holds(key))
    return verdict::repeated;
  running_.try_emplace(key);
  return early_stops_.entries.contains(key) ? verdict::stopped
                                            : verdict::admitted;
}

void attempt_table::allow_late_reports(const attempt_key& key) {
  running_.at(key).may_report_late = true;
}

void attempt_table::started(const attempt_key& key, int64_t started_ms,
                            int64_t resumed_bytes) {
  auto i = running_.find(key);
  if (i == running_.end())
    return;
  auto& x = i->second;
  x.started_ms = started_ms;
  x.resumed_bytes = resumed_bytes;
  if (!x.fresh && !x.may_report_late) {
    x.fresh = true;
    ++urgent_starts_;
  }
  mark_changed(key, x);
}

void attempt_table::report_rank(const attempt_key& key, proto::RankReport x) {
  auto i = running_.find(key);
  if (i == running_.end())
    return;
  i->second.rank = std::move(x);
  urgent_starts_ += std::exchange(i->second.fresh, true) ? 0 : 1;
  mark_changed(key, i->second);
}

void attempt_table::progress(const attempt_key& key, proto::Progress progress) {
  auto i = running_.find(key);
  if (i == running_.end())
    return;
  i->second.progress = std::move(progress);
  mark_changed(key, i->second);
}

void attempt_table::transfers(const attempt_key& key, std::string what,
                              bool is_background) {
  auto i = running_.find(key);
  if (i == running_.end())
    return;
  i->second.transfer = is_background ? "" : what;
  i->second.checkpoint_upload = is_background ? std::move(what) : "";
  mark_changed(key, i->second);
}

void attempt_table::wrote(const attempt_key& key, proto::OutputEnd x) {
  auto i = running_.find(key);
  if (i == running_.end())
    return;
  i->second.output = std::move(x);
  i->second.has_written = true;
  mark_changed(key, i->second);
}

void attempt_table::delays_drain(const attempt_key& key, std::string what) {
  auto i = running_.find(key);
  if (i == running_.end())
    return;
  i->second.drain_wait = std::move(what);
  mark_changed(key, i->second);
}

void attempt_table::wrote_restart_files(const attempt_key& key, int64_t at_ms) {
  auto i = running_.find(key);
  if (i == running_.end())
    return;
  i->second.written_ms = at_ms;
  mark_changed(key, i->second);
}

void attempt_table::renumber(const attempt_key& from, const attempt_key& to) {
  auto& x = running_.at(to) = running_.at(from);
  refuse(from);
  x.changed = false;
  x.fresh = false;
  x.has_written = x.output.has_value();
  started(to, x.started_ms, 0);
}

void attempt_table::used(const attempt_key& key, uint64_t peak_bytes) {
  auto i = running_.find(key);
  if (i == running_.end())
    return;
  i->second.peak_bytes = peak_bytes;
  mark_changed(key, i->second);
}

void attempt_table::measured(const attempt_key& key, proto::LiveUsage x) {
  auto i = running_.find(key);
  if (i == running_.end())
    return;
  i->second.usage = std::move(x);
  mark_changed(key, i->second);
}

void attempt_table::checkpoint_refused(const attempt_key& key,
                                       const std::string& why) {
  constexpr size_t max_why = 1'000;
  auto i = running_.find(key);
  if (i == running_.end() || i->second.checkpoint_refused == why)
    return;
  i->second.checkpoint_refused = clean_utf8(why, max_why);
  mark_changed(key, i->second);
}

bool attempt_table::finish(const attempt_key& key,
                           proto::FinishCommand::Item item) {
  auto i = running_.find(key);
  if (i == running_.end())
    return false;
  auto& x = i->second;
  if (x.started_ms != 0)
    item.set_started_ms(x.started_ms);
  if (x.progress.changed_ms() != 0)
    *item.mutable_progress() = std::move(x.progress);
  if (x.output && !item.has_output())
    *item.mutable_output() = std::move(*x.output);
  if (!x.checkpoint_refused.empty())
    item.set_checkpoint_refused(std::move(x.checkpoint_refused));
  urgent_starts_ -= x.fresh ? 1 : 0;
  late_ends_ += x.may_report_late && item.outcome() == proto::SUCCEEDED ? 1 : 0;
  running_.erase(i);
  add_finished(key, std::move(item));
  return true;
}

void attempt_table::reject(const attempt_key& key,
                           proto::FinishCommand::Item item) {
  if (!holds(key))
    add_finished(key, std::move(item));
}

void attempt_table::refuse(const attempt_key& key) {
  if (auto i = running_.find(key); i != running_.end()) {
    urgent_starts_ -= i->second.fresh ? 1 : 0;
    running_.erase(i);
  }
  finished_.erase(key);
  refused_.add(key, true);
}

bool attempt_table::stop_early(const attempt_key& key, proto::Reason reason) {
  if (holds(key) || refused_.entries.contains(key))
    return false;
  return early_stops_.add(key, reason);
}

bool attempt_table::fill(proto::Report& x) {
  // Otherwise the answer to one report would drop the results of another.
  COPPICE_ASSERT(in_flight_.empty() || in_flight_.back().first != x.number());
  late_ends_ = 0;
  report_batch batch{x};
  fill_attempts(batch);
  in_flight_.emplace_back(x.number(), fill_finishes(batch));
  return x.attempts_size() > 0 || x.finishes_size() > 0;
}

std::vector<attempt_key> attempt_table::acknowledged(uint64_t number) {
  std::vector<attempt_key> result;
  auto has_number = [number](const auto& x) { return x.first == number; };
  auto i = std::find_if(in_flight_.begin(), in_flight_.end(), has_number);
  if (i == in_flight_.end())
    return result;
  for (auto& key : i->second)
    if (finished_.erase(key) > 0)
      result.push_back(key);
  in_flight_.erase(i);
  return result;
}

void attempt_table::connection_lost() {
  in_flight_.clear();
  due_.clear();
  changed_.clear();
  urgent_starts_ = 0;
  late_ends_ = 0;
  for (auto& [key, item] : finished_)
    due_.push_back(key);
  // Equal tables send equal reports, whatever the order of the hash table.
  std::sort(due_.begin(), due_.end());
  for (auto& [key, x] : running_) {
    x.changed = false;
    x.has_written = x.output.has_value();
    x.fresh = x.started_ms != 0 || x.rank;
    urgent_starts_ += x.fresh ? 1 : 0;
  }
  // A leader gives up an attempt of which it hears nothing.
  repeat_running();
}

void attempt_table::repeat_running() {
  for (auto& [key, x] : running_)
    if (x.started_ms != 0 || x.rank || x.progress.changed_ms() != 0
        || !x.transfer.empty())
      mark_changed(key, x);
}

// -- properties ---------------------------------------------------------------

void attempt_table::fill(proto::Hello& x) const {
  for (auto& [key, unused] : running_)
    assign_ref(*x.add_holds(), key);
  for (auto& [key, unused] : finished_)
    assign_ref(*x.add_holds(), key);
}

std::vector<proto::FinishCommand::Item> attempt_table::unacknowledged() const {
  std::map<attempt_key, proto::FinishCommand::Item> ordered{finished_.begin(),
                                                            finished_.end()};
  std::vector<proto::FinishCommand::Item> result;
  for (auto& [key, item] : ordered)
    result.push_back(std::move(item));
  return result;
}

const proto::FinishCommand::Item*
attempt_table::end_of(const attempt_key& key) const {
  auto i = finished_.find(key);
  return i == finished_.end() ? nullptr : &i->second;
}

bool attempt_table::holds(const attempt_key& key) const {
  return running_.contains(key) || finished_.contains(key);
}

bool attempt_table::runs(const attempt_key& key) const {
  return running_.contains(key);
}

uint32_t attempt_table::latest(const task_id& task) const {
  uint32_t result = 0;
  auto look = [&](const auto& entries) {
    for (auto& [key, unused] : entries)
      if (key.task == task)
        result = std::max(result, key.attempt);
  };
  look(running_);
  look(finished_);
  return result;
}

std::optional<proto::Reason>
attempt_table::early_stop(const attempt_key& key) const {
  auto i = early_stops_.entries.find(key);
  if (i == early_stops_.entries.end())
    return std::nullopt;
  return i->second;
}

// -- private ------------------------------------------------------------------

void attempt_table::add_finished(const attempt_key& key,
                                 proto::FinishCommand::Item item) {
  assign_ref(*item.mutable_id(), key.task);
  item.set_attempt(key.attempt);
  finished_.emplace(key, std::move(item));
  due_.push_back(key);
}

void attempt_table::mark_changed(const attempt_key& key, running_attempt& x) {
  if (x.changed)
    return;
  x.changed = true;
  changed_.push_back(key);
}

proto::AttemptReport attempt_table::status_of(const attempt_key& key,
                                              const running_attempt& x) {
  proto::AttemptReport out;
  assign_ref(*out.mutable_ref(), key);
  out.set_started_ms(x.started_ms);
  if (x.progress.changed_ms() != 0)
    *out.mutable_progress() = x.progress;
  if (x.resumed_bytes >= 0)
    out.set_resumed_bytes(x.resumed_bytes);
  if (x.has_written && x.output)
    *out.mutable_output() = *x.output;
  if (!x.checkpoint_refused.empty())
    out.set_checkpoint_refused(x.checkpoint_refused);
  out.set_peak_memory_bytes(x.peak_bytes);
  if (!x.transfer.empty())
    out.set_transfer(x.transfer);
  if (!x.checkpoint_upload.empty())
    out.set_checkpoint_upload(x.checkpoint_upload);
  if (!x.drain_wait.empty())
    out.set_drain_wait(x.drain_wait);
  out.set_written_ms(x.written_ms);
  if (x.usage)
    *out.mutable_usage() = *x.usage;
  if (x.rank)
    *out.mutable_rank() = *x.rank;
  return out;
}

void attempt_table::fill_attempts(report_batch& batch) {
  auto next = changed_.begin();
  for (; next != changed_.end(); ++next) {
    auto i = running_.find(*next);
    // An attempt that has ended since is reported by its finish.
    if (i == running_.end() || !i->second.changed)
      continue;
    auto& x = i->second;
    if (!batch.add(status_of(*next, x)))
      break;
    urgent_starts_ -= x.fresh ? 1 : 0;
    x.changed = false;
    x.fresh = false;
    x.has_written = false;
  }
  changed_.erase(changed_.begin(), next);
}

std::vector<attempt_key> attempt_table::fill_finishes(report_batch& batch) {
  std::vector<attempt_key> keys;
  for (; !due_.empty(); due_.pop_front()) {
    auto i = finished_.find(due_.front());
    if (i == finished_.end())
      continue;
    if (!batch.add(i->second))
      break;
    keys.push_back(i->first);
  }
  return keys;
}

} // namespace coppice
