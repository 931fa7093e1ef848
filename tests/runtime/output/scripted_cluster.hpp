// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/request/task_path.hpp"
#include "runtime/task/task_id.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace coppice::test {

/// A fake cluster that answers get, list and log requests for the tasks that a
/// test defines.
class scripted_cluster {
public:
  /// The output of one attempt.
  struct written {
    std::string text;
    /// How many bytes at the end of `text` the managers have stored.
    size_t kept = 0;
    /// Whether the node that has the full output is connected.
    bool is_reachable = true;
    /// See `LogReply`.
    uint32_t first_attempt = 0;
    std::vector<uint64_t> bounds{};
  };

  static std::string id_of(uint64_t n) {
    return "1.1." + std::to_string(n);
  }

  static proto::Reply refusal(ec code, std::string why) {
    proto::Reply out;
    out.mutable_error()->set_code(static_cast<uint32_t>(code));
    out.mutable_error()->set_message(std::move(why));
    return out;
  }

  /// Returns the task *n*. Creates it in the state WAITING if it does not
  /// exist.
  proto::Task& task(uint64_t n) {
    auto [at, is_new] = tasks_.try_emplace(n);
    if (is_new) {
      at->second.set_id(id_of(n));
      at->second.set_product("p");
      at->second.set_state(proto::WAITING);
    }
    return at->second;
  }

  /// Makes task *n* a running distributed job or run, whose *count* pieces or
  /// jobs have consecutive ids from *first*.
  void add_parts(uint64_t n, uint64_t first, uint32_t count, bool is_run) {
    auto& x = task(n);
    auto& parts = is_run ? *x.mutable_jobs() : *x.mutable_pieces();
    parts.set_first(id_of(first));
    parts.set_count(count);
    x.set_state(proto::RUNNING);
    x.set_attempt(1);
  }

  void add_job(uint64_t run, uint64_t n, std::string name) {
    task(n).set_parent(id_of(run));
    task(n).set_name(std::move(name));
  }

  void add_piece(uint64_t job, uint64_t n, uint32_t piece) {
    task(n).set_parent(id_of(job));
    task(n).set_piece(piece);
  }

  /// Ends task *n* with the work of the latest attempt of task *origin*.
  void reuse(uint64_t n, uint64_t origin) {
    auto& x = task(n);
    x.set_attempt(x.attempt() + 1);
    x.add_attempts()->set_number(x.attempt());
    end(n, proto::SUCCEEDED, proto::REUSED);
    x.set_reused_from(id_of(origin));
    x.set_reused_attempt(task(origin).attempt());
  }

  /// Starts the next attempt of task *n*, with *text* as its output.
  written& start(uint64_t n, std::string text = {}) {
    auto& x = task(n);
    x.set_state(proto::RUNNING);
    x.set_attempt(x.attempt() + 1);
    auto& attempt = *x.add_attempts();
    attempt.set_number(x.attempt());
    attempt.set_node("w");
    attempt.set_started_ms(1);
    attempt.set_resumed_bytes(-1);
    return outputs_[{n, x.attempt()}] = {std::move(text)};
  }

  /// Ends the current attempt of task *n*, and puts the task in the state
  /// *then*.
  void end(uint64_t n, proto::TaskState then = proto::SUCCEEDED,
           proto::Reason why = proto::COMPLETED) {
    task(n).set_state(then);
    task(n).mutable_attempts()->rbegin()->set_ended_ms(3'600'000);
    task(n).mutable_attempts()->rbegin()->set_reason(why);
  }

  written& finish(uint64_t n, std::string text) {
    auto& out = start(n, std::move(text));
    end(n);
    return out;
  }

  proto::Reply answer(const proto::Request& x) {
    ++questions;
    if (x.has_log())
      return read(x.log());
    proto::Reply out;
    if (x.has_list())
      list(x.list(), *out.mutable_list());
    for (auto& id : x.get().ids()) {
      auto& item = *out.mutable_get()->add_items();
      if (auto found = tasks_.find(number_of(id)); found != tasks_.end())
        *item.mutable_task() = found->second;
      else
        *item.mutable_error() = refusal(ec::not_found, "no task " + id).error();
      if (item.has_task() && !x.get().full())
        item.mutable_task()->clear_attempts();
    }
    return out;
  }

  /// Number of requests that the fake has answered.
  size_t questions = 0;
  size_t bytes_read = 0;

private:
  static uint64_t number_of(const std::string& id) {
    auto parsed = parse_task_id(id);
    return parsed ? parsed.value().sequence : 0;
  }

  void list(const proto::ListRequest& x, proto::ListReply& out) {
    for (auto& [n, part] : tasks_) {
      if (part.parent() != x.of() || n <= number_of(x.after())
          || (!x.piece().empty() && x.piece() != name_of_piece(part)))
        continue;
      if (static_cast<uint32_t>(out.tasks_size()) == page_limit(x))
        return out.set_next(out.tasks().rbegin()->id());
      *out.add_tasks() = part;
    }
  }

  proto::Reply read(const proto::LogRequest& x) {
    auto n = number_of(x.id());
    auto latest = tasks_.contains(n) ? task(n).attempt() : 0;
    auto number = x.attempt() == 0 ? latest : x.attempt();
    auto found = outputs_.find({n, number});
    if (found == outputs_.end())
      return refusal(ec::not_found, "no output");
    auto& attempts = task(n).attempts();
    auto attempt = std::ranges::find(attempts, number, &proto::Attempt::number);
    if (attempt == attempts.end())
      return refusal(ec::not_found, "no such attempt");
    auto& [text, kept, is_reachable, first_attempt, bounds] = found->second;
    if (!is_reachable && kept == 0)
      return refusal(ec::unreachable, "w is not connected");
    auto first = is_reachable ? 0 : text.size() - kept;
    auto from = std::clamp<size_t>(x.offset(), first, text.size());
    proto::Reply out;
    auto& log = *out.mutable_log();
    log.set_data(text.substr(from, x.limit() == 0 ? 256 * 1024 : x.limit()));
    log.set_attempt(number);
    log.set_next(from + log.data().size());
    log.set_left_out(from - std::min<size_t>(from, x.offset()));
    log.set_size(text.size());
    log.set_is_kept_end(!is_reachable);
    log.set_first_attempt(first_attempt);
    if (x.wants_streams() && is_reachable)
      log.mutable_streams()->mutable_bounds()->Add(bounds.begin(),
                                                   bounds.end());
    log.set_complete(attempt->ended_ms() != 0 && log.next() == text.size());
    bytes_read += log.data().size();
    return out;
  }

  std::map<uint64_t, proto::Task> tasks_;
  std::map<std::pair<uint64_t, uint32_t>, written> outputs_;
};

} // namespace coppice::test
