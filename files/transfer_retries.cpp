// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/transfer_retries.hpp"

#include "files/file_access.hpp"

#include <thread>

namespace coppice {

namespace {

/// How long a stalled transfer is retried. After that, another node fetches the
/// inputs, or a newer checkpoint replaces this one.
constexpr auto transfer_stall_timeout = std::chrono::seconds{20};

/// How long the final checkpoint is retried without progress. After that,
/// resuming from an older one is better than waiting.
constexpr auto last_checkpoint_timeout = std::chrono::minutes{10};

constexpr auto transfer_retry_delay = std::chrono::seconds{2};

/// Longer, because each retry reads all outputs again.
constexpr auto full_store_retry_delay = std::chrono::seconds{15};

constexpr int max_store_races = 3;

} // namespace

void transfer_retries::progress(uint64_t bytes) {
  if (bytes <= max_bytes_done_)
    return;
  max_bytes_done_ = bytes;
  stuck_since_.reset();
}

std::optional<std::chrono::seconds> transfer_retries::failed(const error& why,
                                                             time_point now) {
  stuck_since_ = stuck_since_.value_or(now);
  auto is_full = why.code == ec::storage_failure;
  auto is_repeated = false;
  // A checkpoint that changed during the upload is not retried: it would mix
  // two states.
  if ((why.code == ec::not_found && kind_ != transfer_kind::inputs)
      || (why.code == ec::conflict && kind_ == transfer_kind::outputs))
    is_repeated = ++races_ < max_store_races;
  else if (kind_
           == transfer_kind::outputs) // A fenced attempt may get a new lease.
    is_repeated = may_pass(why) || why.code == ec::fenced;
  else if (is_final_checkpoint_)
    is_repeated
      = may_pass(why) && now < *stuck_since_ + last_checkpoint_timeout;
  else
    is_repeated = may_pass(why) && !is_full
                  && now < *stuck_since_ + transfer_stall_timeout;
  if (!is_repeated || (is_full && !waits_for_space_))
    return std::nullopt;
  return is_full ? full_store_retry_delay : transfer_retry_delay;
}

bool transfer_retries::pause_after(const error& why,
                                   const std::function<bool()>& is_cancelled,
                                   const std::function<void()>& on_pause) {
  using std::chrono::steady_clock;
  auto pause = is_cancelled() ? std::nullopt : failed(why, steady_clock::now());
  if (!pause)
    return false;
  on_pause();
  for (auto until = steady_clock::now() + *pause;
       steady_clock::now() < until && !is_cancelled();)
    std::this_thread::sleep_for(std::chrono::milliseconds{50});
  return true;
}

} // namespace coppice
