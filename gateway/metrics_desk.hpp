// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/messages.hpp"
#include "actors/observed.hpp"
#include "gateway/http/message.hpp"
#include "gateway/metrics/cluster_reading.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <memory>
#include <optional>
#include <vector>

namespace coppice {

/// A request for metrics.
struct scrape {
  http::exchange_ptr to;
  /// The answer, so far with the gateway's own numbers only.
  http::response answer;
};

using scrape_ptr = std::shared_ptr<scrape>;

/// METRICS_DESK: adds the numbers of the cluster to a scrape, and answers it.
using metrics_desk_actor = caf::typed_actor<caf::reacts_to<scrape_ptr>>;

/// Start options of METRICS_DESK.
struct metrics_desk_options {
  api_actor cluster;
  /// Timeout for all cluster queries of one scrape together.
  std::chrono::milliseconds patience{2'000};
};

/// The state of METRICS_DESK. It queries the cluster only when scraped, and
/// concurrent scrapes share the replies.
struct metrics_desk_state {
  // -- constructors, destructors, and assignment operators --------------------

  explicit metrics_desk_state(metrics_desk_actor::pointer selfptr)
    : self(selfptr) {}

  // -- handlers ---------------------------------------------------------------

  void on_scrape(const scrape_ptr& x);

  /// Handles a reply from the cluster; an empty reply stands for a failed
  /// query.
  void on_reply(proto::Reply x);

  // -- parts of the handlers --------------------------------------------------

  /// Sends the next queries, or answers the scrapes if all replies are in.
  void advance();

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "metrics_desk";

  metrics_desk_actor::pointer self;

  metrics_desk_options options;

  /// Set while there are scrapes.
  std::optional<api::cluster_reading> reading;

  caf::actor_clock::time_point deadline{};

  std::vector<scrape_ptr> scrapes;
};

/// Answers requests for metrics.
/// @param self The actor itself.
metrics_desk_actor::behavior_type
metrics_desk(observed_pointer<metrics_desk_actor, metrics_desk_state> self,
             metrics_desk_options options);

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::scrape_ptr)
