// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/service.pb.h"
#include "runtime/service/local_services.hpp"
#include "runtime/service/native_service.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace coppice {

/// Limits and options of a native service.
struct native_limits {
  using ms = std::chrono::milliseconds;

  /// See ServiceSpec.
  bool reply_when_durable = true;
  ms capture_interval{1'000};
  ms dedupe_window{std::chrono::hours{24}};

  /// Limits for effects that are not durable, and for answers waiting for them.
  size_t requests = 10'000;
  size_t bytes = size_t{64} << 20;

  /// Maximum number of remembered ids, whatever their window is: about 250 MB.
  size_t ids = 1'000'000;

  /// Limits for one append.
  size_t append_items = 1'000;
  size_t append_bytes = size_t{512} << 10;

  /// Without proof of ownership for this long, the instance may have been
  /// replaced: it is less than the default time until a silent node is down.
  /// Absent if a lease rules that out.
  std::optional<ms> stale_after = ms{2'000};

  /// How long gateways are told to retry after that, before requests fail.
  ms stale_patience{3'000};
};

/// One instance of a native service between its recovery and its end. Handles
/// requests in order, each on the state that the earlier ones will have made,
/// and answers each once everything that it depends on is durable.
///
/// Pure: the caller writes to the journal, reports what was written, and passes
/// in the time, which never goes backwards. At most one append is in flight;
/// what arrives meanwhile goes into the next one, so a slow journal leads to
/// larger appends, not to more of them.
class native_core {
public:
  // -- member types -----------------------------------------------------------

  using clock = std::chrono::steady_clock;

  using ms = std::chrono::milliseconds;

  /// The answer to the request with that ticket.
  struct answer {
    uint64_t ticket = 0;
    service_result what;
  };

  // -- constructors, destructors, and assignment operators --------------------

  /// @param service Object with the restored state.
  /// @param through Last item of the journal; the state includes it.
  native_core(std::unique_ptr<native_service> service, uint64_t through,
              const native_limits& limits, clock::time_point now);

  // -- modifiers --------------------------------------------------------------

  /// Adds requests that were answered earlier, in their order.
  void remember(const std::vector<proto::JournalItem>& ids);

  /// Handles a request; `take_answers` returns its answer, at once or later.
  /// @param ticket Unique number, chosen by the caller.
  /// @param fault What the request has caused before, if anything. It then gets
  ///              an error.
  void handle(uint64_t ticket, const proto::ServiceCall& x,
              clock::time_point now, const std::string& fault = {});

  /// Returns the next append, if one is due: only once until `appended` or
  /// `append_lost`.
  /// @param all Whether to append even before it is due.
  std::optional<proto::JournalAppend> next_append(clock::time_point now,
                                                  bool all = false);

  /// Records that the append is durable.
  void appended();

  /// Records that nobody knows whether the append is durable: it must be sent
  /// again unchanged.
  void append_lost();

  /// Returns items whose replies must be read: once each, until `found_reply`.
  std::vector<uint64_t> take_lookups();

  /// Takes the reply of an item, or `nullopt` if the journal has dropped it.
  void found_reply(uint64_t sequence, std::optional<proto::ServiceAnswer> x);

  /// Records that a reply cannot be read right now: clients must ask again.
  void lookup_failed(uint64_t sequence);

  /// Records proof that this instance was still the owner at that time.
  void confirmed(clock::time_point at);

  /// Ends the instance: from then on it refuses every request.
  void end();

  std::vector<answer> take_answers();

  // -- properties -------------------------------------------------------------

  /// Returns why the service object is unusable, if `apply` has thrown. The
  /// effects of earlier requests still become durable.
  const std::optional<error>& failure() const noexcept {
    return failure_;
  }

  /// Returns whether nothing waits to become durable.
  bool is_idle() const noexcept {
    return queue_.empty();
  }

  /// Returns the last durable item.
  uint64_t durable() const noexcept {
    return durable_;
  }

private:
  // -- member types -----------------------------------------------------------

  /// What is remembered of a request that had an effect.
  struct record {
    uint64_t sequence = 0;
    uint64_t fingerprint = 0;
  };

  /// A remembered id with its age.
  struct aged_id {
    clock::time_point since{};
    /// Tells it from a later item with the same id.
    uint64_t sequence = 0;
    std::string id;
  };

  /// An effect that is not durable yet.
  struct pending {
    proto::JournalItem item;
    proto::ServiceAnswer reply;
    /// Requests that wait for the reply.
    std::vector<uint64_t> tickets;
  };

  /// An answer that depends on effects that are not durable yet.
  struct waiting_read {
    uint64_t after = 0;
    uint64_t ticket = 0;
    proto::ServiceAnswer reply;
  };

  // -- parts ------------------------------------------------------------------

  void repeat(uint64_t ticket, const record& known, uint64_t fingerprint);

  void add_effect(uint64_t ticket, const proto::ServiceCall& x,
                  uint64_t fingerprint, service_effect effect,
                  clock::time_point now);

  void add_read(uint64_t ticket, const proto::ServiceCall& x,
                proto::ServiceAnswer reply, clock::time_point now);

  /// Returns whether another instance may have changed the state.
  bool may_be_stale(clock::time_point now) const;

  void refuse_as_stale(uint64_t ticket, clock::time_point now);

  /// Returns whether an append is due.
  bool is_due(clock::time_point now, bool all) const;

  /// Returns how long the journal must keep replies: as long as this instance
  /// remembers ids.
  ms window(clock::time_point now) const;

  void say(uint64_t ticket, proto::ServiceAnswer x);

  void refuse(uint64_t ticket, service_refusal why);

  /// Forgets ids whose window has ended, and the oldest ones beyond the limit.
  void forget(clock::time_point now);

  // -- member variables -------------------------------------------------------

  std::unique_ptr<native_service> service_;

  native_limits limits_;

  /// Last handled item, and last durable one.
  uint64_t handled_ = 0;
  uint64_t durable_ = 0;

  /// Items after the last durable one, in order.
  std::deque<pending> queue_;
  size_t queue_bytes_ = 0;

  /// Number of items in flight, at the front of the queue; if *lost_* is set,
  /// they must be sent again.
  size_t in_flight_ = 0;
  bool lost_ = false;

  std::deque<waiting_read> reads_;
  size_t read_bytes_ = 0;

  std::unordered_map<std::string, record> known_;

  /// Remembered ids, in the order in which they will be forgotten.
  std::deque<aged_id> ages_;
  /// Whether ids were forgotten before their window ended.
  bool forgot_early_ = false;

  /// Requests that wait for a reply to be read, by item.
  std::map<uint64_t, std::vector<uint64_t>> lookups_;
  std::vector<uint64_t> new_lookups_;

  std::vector<answer> answers_;

  clock::time_point last_capture_{};
  /// With capture intervals: last item handled by the end of the latest one.
  uint64_t captured_ = 0;
  clock::time_point confirmed_{};
  /// When a request was first refused as stale since that confirmation.
  std::optional<clock::time_point> refusing_since_;
  /// When the append in flight was handed out.
  clock::time_point sent_{};

  std::optional<error> failure_;
  bool over_ = false;
};

/// Returns the answer to a request that has crashed or hung its service.
proto::ServiceAnswer answer_for_fault(const std::string& cause);

} // namespace coppice
