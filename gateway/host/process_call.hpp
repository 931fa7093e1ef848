// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// Internal to the service desk.

#include "gateway/http/message.hpp"
#include "gateway/upstream/process_visit.hpp"
#include "gateway/upstream/relay.hpp"
#include "gateway/upstream/upstream.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_set>

namespace coppice::forward {

/// Name of the operation in metrics.
inline constexpr std::string_view desk_operation = "local_service";

/// Returns an answer that tells a forwarder *why* the request was not served.
http::response refusal(unsigned status, std::string_view why);

class process_call;

using process_call_ptr = std::shared_ptr<process_call>;

/// The unfinished calls of a service desk. Each call adds and removes itself.
struct process_calls {
  std::unordered_set<process_call_ptr> all;
  /// Calls that do not yet watch for their forwarder disconnecting.
  std::unordered_set<process_call_ptr> unwatched;
  /// WebSockets and event streams.
  std::unordered_set<std::shared_ptr<relay>> streams;
};

/// One request of a forwarder to a process of this node.
class process_call : public delivery_listener,
                     public std::enable_shared_from_this<process_call> {
public:
  /// @param owner Must outlast the call, and so must *links*.
  /// @param may_repeat Whether to try again if an old connection was closed.
  process_call(process_calls& owner, upstreams& links, delivery what,
               bool may_repeat, http::exchange_ptr to, process_visit visit);

  void start();

  /// Aborts the call if the forwarder disconnects.
  void watch();

  void abort();

  void on_room() override;

  void on_answer(delivered x) override;

  void on_part(std::string part, bool last) override;

  void on_failure(failed_delivery x) override;

private:
  std::shared_ptr<relay> ensure_relay();

  void finish();

  process_calls& owner_;
  upstreams& links_;
  delivery what_;
  bool may_retry_;
  http::exchange_ptr reply_;
  std::optional<process_visit> visit_;
  upstream_ptr link_;
  /// Null until the request or response is streamed.
  std::shared_ptr<relay> relay_;
};

} // namespace coppice::forward
