// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// Internal to the forwarder.

#include "gateway/forward/balance.hpp"
#include "gateway/forward/forwarder.hpp"
#include "gateway/forward/held_writer.hpp"
#include "gateway/forward/hold_book.hpp"
#include "gateway/http/access_entry.hpp"
#include "gateway/upstream/delivery_rules.hpp"
#include "gateway/upstream/process_visit.hpp"
#include "gateway/upstream/relay.hpp"
#include "gateway/upstream/upstream.hpp"

#include <boost/asio/steady_timer.hpp>

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace coppice::forward {

class forward_call;

using forward_call_ptr = std::shared_ptr<forward_call>;

/// How many held requests of a service are delivered in one tick, besides one
/// for each that ends: a process that has just started gets no flood of
/// connections.
inline constexpr size_t burst_per_tick = 64;

http::response no_such_service(const std::string& name);

/// Returns the answer to requests for a service that is not meant to take any.
std::optional<http::response> refuse_closed(const service_route& x);

/// State of one service in a forwarder.
struct service_state {
  void set_route(service_route_ptr x);

  /// Chooses a place for *x*; see `balance::pick`.
  std::optional<route_place> pick(const forward_call& x,
                                  std::chrono::steady_clock::time_point now);

  /// Counts an answer; 0 if the client was gone.
  void count_status(unsigned status);

  service_route_ptr route;
  balance places;
  hold_book held;
  /// Held calls by their numbers.
  std::unordered_map<uint64_t, forward_call_ptr> calls;
  /// How many more of them may be delivered before the next tick.
  size_t burst = burst_per_tick;
  /// See `service_traffic`.
  uint64_t answered = 0;
  std::chrono::duration<double> took{};
  std::map<unsigned, uint64_t> statuses;
};

/// State that a forwarder and its calls share. Used on the thread of the server
/// only, unless it says otherwise.
struct forwarder::core : std::enable_shared_from_this<forwarder::core> {
  using time = std::chrono::steady_clock::time_point;

  // -- modifiers --------------------------------------------------------------

  /// Applies the latest routes.
  void take_newest();

  void serve(service_target target, http::request x, http::exchange_ptr to);

  /// Delivers the request, or holds it.
  void admit(const forward_call_ptr& x);

  /// After an unsuccessful delivery: tries another place, or holds the request.
  void hold_again(const forward_call_ptr& x);

  /// Delivers held requests as long as there are places.
  void pump(service_state& x);

  /// Delivers one held request.
  /// @returns False if there is no place for it.
  bool try_held(service_state& x, uint64_t number, time now);

  /// Answers the held requests of a service that takes none, except those that
  /// are on disk.
  void dismiss_held(service_state& x);

  /// Removes a request from the held ones, if it is held.
  void put_out(const forward_call& x);

  /// Forgets a request that was answered.
  void drop(const forward_call_ptr& x);

  void tick();

  void tick_streams(time now);

  /// Watches the clients that have waited for a while.
  void watch_waiting(time now);

  void arm(std::chrono::milliseconds pause);

  /// Makes the next tick come soon.
  void hasten();

  void expire(service_state& x, time now);

  void give_up(service_state& x, const std::vector<uint64_t>& numbers);

  void drain();

  /// While this process stops: ends the wait of a service's held requests,
  /// unless they may still be delivered.
  void park(service_state& x, time now);

  void end();

  // -- modifiers: what is on disk ---------------------------------------------

  /// Takes over the requests that an earlier start left on disk.
  void restore(held_rows found);

  /// Holds restored requests once it is known whether their services exist.
  void readmit();

  /// Writes all held requests of a service to disk, if it wants that.
  void keep_held(service_state& x);

  /// Logs how many requests were given up.
  void report_abandoned();

  // -- properties -------------------------------------------------------------

  /// Returns whether a manager has said which services there are.
  bool knows_all() const {
    return routes && routes->is_complete();
  }

  /// Returns the number of unknown services that were asked for.
  size_t count_unknown() const;

  /// @returns nullptr if there is no such service, or if it is unknown and too
  ///          many unknown ones were asked for.
  service_state* find(const std::string& name);

  /// @returns nullptr if the service is unknown.
  balance* places_of(const std::string& service);

  /// Returns whether *x* is held.
  bool holds(const forward_call& x) const;

  // -- member variables -------------------------------------------------------

  forwarder_options options;
  /// Null while there is no server. This and `newest` are for any thread.
  std::atomic<std::shared_ptr<boost::asio::io_context>> io;
  std::atomic<route_table_ptr> newest;
  std::optional<boost::asio::steady_timer> timer;
  std::unique_ptr<upstreams> links;
  route_table_ptr routes;
  std::map<std::string, service_state, std::less<>> services;
  /// All calls that are not answered.
  std::map<uint64_t, forward_call_ptr> calls;
  /// Those of them that are WebSockets or event streams.
  std::unordered_set<forward_call_ptr> streams;
  time next_stream_tick{};
  /// Any thread may read it.
  std::atomic<bool> has_slow_requests = false;
  uint64_t last_number = 0;
  /// The clients of all calls up to this number are watched.
  uint64_t last_watched = 0;
  bool draining = false;
  /// When requests that are still held are parked.
  time parks_at{};
  forward_counts counts;
  /// Null if nothing is kept on disk.
  std::unique_ptr<held_writer> writer;
  /// Calls of an earlier start whose services are not known yet.
  std::vector<forward_call_ptr> restored;
  /// How many of `counts.abandoned` were logged.
  uint64_t reported = 0;
};

/// One request, until it is answered.
class forward_call : public delivery_listener,
                     public std::enable_shared_from_this<forward_call> {
public:
  using time = std::chrono::steady_clock::time_point;

  forward_call(forwarder::core& owner, uint64_t number, http::request x,
               http::exchange_ptr to);

  // -- modifiers --------------------------------------------------------------

  /// Delivers it to *to*.
  void deliver(const service_route_ptr& route, const route_place& to);

  void answer(http::response x);

  /// Records that it waits for a place.
  void note_held(time now);

  /// Ends a request that has waited long enough.
  void give_up();

  /// Watches the client. Call this once.
  void watch();

  /// Ends a stream if that is due; see `relay`.
  void tick_stream(time now);

  /// Ends a stream whose place the service does not have any more: its node may
  /// be frozen or cut off.
  void check_place(time now);

  void on_room() override;

  void on_answer(delivered x) override;

  void on_part(std::string part, bool last) override;

  void on_failure(failed_delivery x) override;

  /// Closes everything without an answer. What is on disk stays there.
  void abort();

  // -- modifiers: what is on disk, see forward_keep.cpp -----------------------

  /// Takes over a call of an earlier start.
  void restore(held_request x);

  /// Writes the request to disk, unless it is there.
  void keep();

  /// Ends the wait because the process stops: a request on disk is left to the
  /// next start, and any other is given up.
  void park();

  /// Records after an unsuccessful delivery that the next start may deliver it,
  /// unless it may have had an effect.
  void unmark();

  // -- properties -------------------------------------------------------------

  uint64_t bytes() const;

  const http::header_list& headers() const {
    return request_.headers;
  }

  bool may_have_had_effect() const {
    return may_have_effect_;
  }

  bool is_on_disk() const {
    return record_ != record::none;
  }

  // -- member variables -------------------------------------------------------

  const uint64_t number;
  const time came;
  std::string service;
  std::string rest;
  std::string id;
  bool has_client_id = false;
  /// Not set until it is held, or a delivery fails, for the first time.
  std::optional<time> held_until;
  /// Whether it has counted as held.
  bool was_held = false;

private:
  /// State of its record on disk.
  enum class record : uint8_t { none, saving, saved };

  void send();

  /// Records on disk that it is being delivered, if it is there and must not be
  /// delivered twice.
  /// @returns whether to wait for that.
  bool note_delivery();

  void on_noted(const result<>& x);

  void on_kept(const result<>& x);

  /// Removes it from disk before its client hears that it was not handled.
  void withdraw();

  void on_withdrawn(const result<>& x);

  void erase_record();

  void set_record(record x);

  proto::HeldRequest to_row() const;

  /// Returns whether an answer ended early without a fault of its place.
  bool is_halted(delivery_end end) const;

  delivery_facts facts(delivery_end end) const;

  void say_given_up();

  void finish(unsigned status);

  void on_refused(delivered x);

  void on_gone();

  std::shared_ptr<relay> use_relay();

  void on_relayed(relay_end why);

  /// Lets go of the current delivery.
  void end_delivery();

  /// Makes a sticky client stay with the instance that answers.
  void add_cookie(http::response& x) const;

  /// Tells the balance that the place has room for another request.
  void give_back();

  /// Ends the current delivery, and tells the balance how it went.
  void release(place_verdict verdict);

  /// Decides what to do after an unsuccessful delivery.
  void decide(delivery_end end, const std::string& why);

  forwarder::core& owner_;
  http::request request_;
  std::shared_ptr<const std::string> body_;
  http::exchange_ptr reply_;
  service_route_ptr route_;
  /// Set until the answer ends.
  std::optional<route_place> place_;
  /// Whether the place still counts it as open.
  bool counts_ = false;
  /// When the last part of the answer arrived.
  time heard_{};
  /// Set for a WebSocket or an event stream: when it was answered.
  std::optional<time> streams_since_;
  upstream_ptr link_;
  /// Null until something comes in parts.
  std::shared_ptr<relay> relay_;
  /// Set while it is delivered to a process of this node.
  std::optional<process_visit> visit_;
  uint32_t deliveries_ = 0;
  uint32_t times_sent_ = 0;
  /// Whether a delivery may have had an effect.
  bool may_have_effect_ = false;
  bool needs_fresh_ = false;
  /// See `delivery_facts`.
  bool is_spent_ = false;
  bool gone_ = false;
  bool done_ = false;
  unsigned status_ = 0;
  record record_ = record::none;
  /// Whether the disk says that it is being delivered.
  bool marked_ = false;
  /// Whether it is being removed from disk.
  bool withdrawn_ = false;
  /// Whether its record stays on disk when it ends.
  bool stays_ = false;
};

} // namespace coppice::forward
