// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/host/process_question.hpp"
#include "runtime/service/hang_watch.hpp"
#include "runtime/service/local_services.hpp"

#include <chrono>
#include <map>
#include <memory>
#include <string>

namespace coppice::forward {

/// Number of failed checks in a row that make a process unhealthy.
inline constexpr uint32_t unhealthy_after_failures = 2;

/// Checks at intervals whether processes are healthy and whether they hang, and
/// reads their gauges. Records the findings in `local_services`.
class health_checks : public std::enable_shared_from_this<health_checks> {
public:
  using time = std::chrono::steady_clock::time_point;
  using ms = std::chrono::milliseconds;

  /// @param links Must outlive this.
  health_checks(std::shared_ptr<local_services> services, upstreams& links)
    : services_(std::move(services)),
      links_(links) {
    // nop
  }

  /// Starts the checks that are due. Call this regularly.
  void tick(time now);

private:
  /// Schedule of a periodic request, of which only one is in flight at a time.
  struct routine {
    time next{};
    bool is_in_flight = false;

    /// Returns whether the request is due, and if so marks it as in flight.
    bool begin(time now, ms pause);
  };

  /// A metrics page of the process, from which gauges are read.
  struct page {
    routine reading;
    /// When the page last had values for all its gauges, or was first
    /// requested.
    time last_success{};
    /// Why a gauge on the page has no value; empty if all have one.
    std::string trouble;
  };

  struct entry {
    routine health;
    uint32_t failures = 0;
    bool is_healthy = false;
    /// Whether it has ever been healthy.
    bool has_started = false;
    hang_watch hang;
    routine probe;
    /// By path.
    std::map<std::string, page> pages;
  };

  /// Sends a request to a process, and calls *done* if the instance is still on
  /// this node when the response arrives.
  void ask(const instance_key& key, const local_service& what,
           const process_question& x,
           std::function<void(entry&, process_response)> done);

  void check_health(const instance_key& key, const local_service& what,
                    entry& x, time now);

  /// @param trouble Why the check failed; empty if it passed.
  void on_health(const instance_key& key, entry& x, const std::string& trouble);

  void check_for_hang(const instance_key& key, const local_service& what,
                      entry& x, time now);

  void read_gauges(const instance_key& key, const local_service& what, entry& x,
                   time now);

  std::shared_ptr<local_services> services_;
  upstreams& links_;
  std::map<instance_key, entry> entries_;
};

} // namespace coppice::forward
