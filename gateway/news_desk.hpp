// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/messages.hpp"
#include "actors/observed.hpp"
#include "gateway/api/news_board.hpp"
#include "gateway/http/message.hpp"
#include "runtime/status/survey.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/atom.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace coppice {

/// A client that follows what changes in the cluster.
struct news_reader {
  http::exchange_ptr to;
  /// Returns whether the client may continue: its token may be revoked.
  std::function<bool()> may_go_on;
  std::string_view operation;
  /// See `Request.by`.
  std::string by{};
};

using news_reader_ptr = std::shared_ptr<news_reader>;

/// To NEWS_DESK: the news was sent to a reader, or the reader is gone.
struct news_sent {
  uint64_t reader = 0;
  bool sent = true;
};

/// NEWS_DESK: sends all readers the same news, once a second.
using news_desk_actor = caf::typed_actor<caf::reacts_to<news_reader_ptr>>;

/// NEWS_DESK with its messages to itself.
using news_desk_impl = news_desk_actor::extend<caf::reacts_to<news_sent>,
                                               caf::reacts_to<caf::tick_atom>>;

/// Start options of NEWS_DESK.
struct news_desk_options {
  api_actor cluster;
  std::chrono::milliseconds pause{1'000};
  /// Time limit for one answer.
  std::chrono::milliseconds patience{5'000};
  /// Data that is long or changes slowly is in one of this many looks.
  uint32_t seldom = 10;

  /// As whom it asks the cluster; by default, as the node.
  proto::TokenRole role = proto::TOKEN_ROLE_UNKNOWN;
  std::string by{};
};

/// The state of NEWS_DESK. While there are readers, it looks at the cluster
/// once for all of them.
struct news_desk_state {
  // -- member types -----------------------------------------------------------

  struct reader {
    news_reader_ptr who;
    api::news_board::bookmark seen;
    /// Whether the last news is still being sent.
    bool is_busy = false;
  };

  // -- constructors, destructors, and assignment operators --------------------

  explicit news_desk_state(news_desk_impl::pointer selfptr) : self(selfptr) {}

  // -- handlers ---------------------------------------------------------------

  void on_reader(const news_reader_ptr& x);

  void on_sent(const news_sent& x);

  void on_tick();

  // -- parts of the handlers --------------------------------------------------

  void begin_look();

  /// Asks the cluster, and passes the answer to *take*, even if it is a
  /// refusal.
  void ask(const proto::Request& x,
           std::function<void(const proto::Reply&)> take);

  /// Asks what the current look wants to know.
  void ask_on();

  void end_look();

  /// Posts the results of a look on the board.
  void put_look();

  void tell(uint64_t number, reader& x);

  void tell_all();

  std::chrono::milliseconds age() const;

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "news_desk";

  news_desk_impl::pointer self;

  news_desk_options options;

  /// Whether it looks at the cluster regularly.
  bool is_at_work = false;

  /// Whether the last list of nodes was incomplete.
  bool are_nodes_stale = false;

  std::map<uint64_t, reader> readers;

  uint64_t last_reader = 0;

  api::news_board board;

  /// The current or last look.
  std::optional<survey> all;

  /// Number of unanswered questions.
  size_t open = 0;

  uint32_t looks = 0;

  /// Triggers that are due next, as of the last look that listed them.
  proto::Status next;

  /// Time of the cluster's last answer.
  caf::actor_clock::time_point heard{};
};

/// Tells clients that follow the cluster what changes.
/// @param self The actor itself.
news_desk_impl::behavior_type
news_desk(observed_pointer<news_desk_impl, news_desk_state> self,
          news_desk_options options);

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::news_reader_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::news_sent)
