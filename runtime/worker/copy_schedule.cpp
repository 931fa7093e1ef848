// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/worker/copy_schedule.hpp"

#include "runtime/text/duration.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

void copy_schedule::start(time_point now, bool is_adopted) {
  if (period_.count() <= 0)
    return;
  current_at_ = now;
  due_at_ = is_adopted ? now : now + period_;
}

void copy_schedule::record_pause(time_point now, bool is_paused) {
  auto since = paused_at_.value_or(now);
  paused_ += now - since;
  paused_at_ = is_paused ? std::optional{now} : std::nullopt;
}

void copy_schedule::record(time_point now, bool is_new,
                           const std::optional<error>& failure) {
  if (auto paused = std::exchange(paused_, {});
      may_lengthen_period_ && paused.count() > 0)
    period_ = std::max<std::chrono::milliseconds>(
      min_period_, std::chrono::ceil<std::chrono::seconds>(100 * paused));
  due_at_ = now + period_;
  has_copy_ = has_copy_ || is_new;
  failure_ = failure;
  if (!failure && has_copy_)
    current_at_ = now;
}

std::string copy_schedule::describe_overdue(time_point now) const {
  auto max_age = 3 * period_;
  if (due_at_ == time_point::max() || now < current_at_ + max_age)
    return {};
  auto is_slow = now > due_at_ + period_ + std::chrono::seconds{1};
  auto why = failure_               ? failure_->message
             : has_copy_ || is_slow ? "the current copy has not finished yet"
                                    : "the command has written none of them";
  return "has had no copy of its --resume files for over "
         + format_duration(max_age) + ": " + clean_utf8(why, 1'024);
}

} // namespace coppice
