// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/open_calls.hpp"

#include <utility>

namespace coppice {

std::optional<uint64_t> open_calls::add(size_t bytes,
                                        service_answer_handler answer) {
  std::unique_lock guard{mutex_};
  if (is_closed_ || calls_.size() >= max_calls || bytes_ >= max_bytes) {
    auto why
      = is_closed_ ? service_refusal::not_here : service_refusal::not_ready;
    guard.unlock();
    answer({std::nullopt, why});
    return std::nullopt;
  }
  bytes_ += bytes;
  calls_.emplace(++last_ticket_, entry{bytes, std::move(answer)});
  return last_ticket_;
}

void open_calls::answer(uint64_t ticket, service_result x) {
  std::unique_lock guard{mutex_};
  auto found = calls_.extract(ticket);
  if (found.empty())
    return;
  bytes_ -= found.mapped().bytes;
  guard.unlock();
  found.mapped().answer(std::move(x));
}

void open_calls::begin(uint64_t ticket, uint64_t call) {
  const std::lock_guard guard{mutex_};
  activity_ = {activity_.handled, ticket, call};
}

bool open_calls::end() {
  const std::lock_guard guard{mutex_};
  activity_ = {activity_.handled + 1};
  return !is_closed_;
}

void open_calls::close(uint64_t hung_ticket,
                       const proto::ServiceAnswer& hung_answer) {
  std::unique_lock guard{mutex_};
  is_closed_ = true;
  auto culprit = activity_.ticket == hung_ticket ? hung_ticket : 0;
  auto calls = std::exchange(calls_, {});
  guard.unlock();
  for (auto& [ticket, x] : calls)
    x.answer(ticket == culprit
               ? service_result{hung_answer}
               : service_result{std::nullopt, service_refusal::unknown});
}

open_calls::activity open_calls::current() const {
  const std::lock_guard guard{mutex_};
  return activity_;
}

size_t open_calls::size() const {
  const std::lock_guard guard{mutex_};
  return calls_.size();
}

} // namespace coppice
