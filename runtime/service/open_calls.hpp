// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/service/local_services.hpp"

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>

namespace coppice {

/// The requests that a native instance has not answered yet. They are kept
/// outside its thread, so that they get an answer even if it hangs.
/// Thread-safe.
class open_calls {
public:
  static constexpr size_t max_calls = 20'000;
  static constexpr size_t max_bytes = size_t{64} << 20;

  /// What the thread of the service is doing.
  struct activity {
    /// Number of requests that it has handled.
    uint64_t handled = 0;
    /// The ticket of the request that it is handling; 0 if there is none.
    uint64_t ticket = 0;
    /// The `call_of` that request.
    uint64_t call = 0;
  };

  /// Returns the ticket for a new request. Refuses the request instead if too
  /// many are open, or after `close`.
  std::optional<uint64_t> add(size_t bytes, service_answer_handler answer);

  /// Answers a request, unless it has had its answer.
  void answer(uint64_t ticket, service_result x);

  /// Records that the code of the service gets a request.
  void begin(uint64_t ticket, uint64_t call);

  /// Records that this code has returned.
  /// @returns Whether the request may have an effect: not after `close`.
  bool end();

  /// Reports an unknown outcome for all open requests, and takes no more.
  /// @param hung_ticket If this request is still being handled, it gets
  /// *hung_answer* instead.
  void close(uint64_t hung_ticket = 0,
             const proto::ServiceAnswer& hung_answer = {});

  activity current() const;

  size_t size() const;

private:
  struct entry {
    size_t bytes = 0;
    service_answer_handler answer;
  };

  mutable std::mutex mutex_;
  std::map<uint64_t, entry> calls_;
  size_t bytes_ = 0;
  uint64_t last_ticket_ = 0;
  activity activity_;
  bool is_closed_ = false;
};

} // namespace coppice
