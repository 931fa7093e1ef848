// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/current_actor.hpp"
#include "actors/messages.hpp"
#include "actors/observed.hpp"
#include "gateway/api/routes.hpp"
#include "gateway/api/stream.hpp"
#include "gateway/http/message.hpp"
#include "runtime/names/named_request.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/atom.hpp>
#include <caf/duration.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace coppice {

/// A request of the API that a client waits for.
struct api_call {
  api::routed_call request;
  http::exchange_ptr reply;
  /// For an answer in parts: whether its reader still has access.
  std::function<bool()> may_go_on = [] { return true; };
};

/// To HTTP_BRIDGE: always answered through the exchange.
using api_call_ptr = std::shared_ptr<api_call>;

/// To HTTP_BRIDGE, after part of an answer: it was sent, or the client is gone.
/// Also from itself, after a pause.
struct bridge_resume {
  uint64_t stream = 0;
  bool sent = true;
  std::chrono::milliseconds pause{0};
};

/// To HTTP_BRIDGE: reads the tokens of the cluster, then calls *then*, even if
/// no manager answered.
struct token_refresh {
  std::function<void(const proto::Error&)> then;

  /// If set, only this token of an attempt is checked, and *then* gets the
  /// refusal, if there is one.
  std::string task_token{};
};

/// HTTP_BRIDGE: gets answers to requests of the HTTP API from the cluster.
using http_bridge_actor = caf::typed_actor<caf::reacts_to<api_call_ptr>,
                                           caf::reacts_to<token_refresh>>;

/// HTTP_BRIDGE with its messages to itself.
using http_bridge_impl
  = http_bridge_actor::extend<caf::reacts_to<bridge_resume>,
                              // Polls tokens.
                              caf::reacts_to<caf::tick_atom>>;

/// Start options of HTTP_BRIDGE.
struct http_bridge_options {
  api_actor cluster;
  /// Time limit for checking whether the node is ready.
  std::chrono::milliseconds probe{500};
  /// Called with the tokens of the cluster at first and then every *refresh*,
  /// as long as a manager answers; may be null.
  std::function<void(const proto::TokensReply&)> on_tokens;
  std::chrono::milliseconds refresh{2'000};
};

/// The state of HTTP_BRIDGE.
struct http_bridge_state {
  // -- member types -----------------------------------------------------------

  using reply_handler = std::function<void(const proto::Reply&)>;

  /// An answer that comes in parts.
  struct streaming {
    api::stream_ptr what;
    http::exchange_ptr to;
    std::string_view operation;
    std::string by;
    proto::TokenRole role;
    std::function<bool()> may_go_on;
    /// Set until the head is sent.
    std::optional<proto::KnownAddresses> known_addresses;
    bool wants_shown = false;
  };

  // -- constructors, destructors, and assignment operators --------------------

  explicit http_bridge_state(http_bridge_impl::pointer selfptr)
    : self(selfptr) {}

  // -- handlers ---------------------------------------------------------------

  void on_call(const api_call_ptr& x);

  void on_resume(const bridge_resume& x);

  void on_token_refresh(const token_refresh& x);

  void on_tick();

  // -- parts of the handlers --------------------------------------------------

  void ask_tokens();

  void check_task_token(const token_refresh& x);

  /// Calls `on_tokens` with those of the cluster and of attempts.
  void publish_tokens();

  /// Serves *x* only if its object has the version that it names.
  void serve_if_unchanged(const api_call_ptr& x);

  void serve(const api_call_ptr& x);

  void answer_question(const api_call_ptr& x, const api::question& how);

  void begin_stream(const api_call_ptr& x, const api::streaming& how);

  /// Replaces the name of a task in the URL with its id, so that all parts of
  /// the stream are about the same task. Then begins the stream.
  void pin_task(const api_call_ptr& x, const api::streaming& how);

  /// Asks for the next part of an answer.
  void advance(uint64_t number);

  void on_part(uint64_t number, const proto::Reply& x,
               std::chrono::milliseconds least_pause);

  /// Asks the cluster; names and paths may stand for ids.
  /// @param f Called once, with the answer or why there is none.
  void ask(proto::Request x, caf::duration longest, reply_handler f);

  /// Takes the next step of a request with names.
  void look_up(const std::shared_ptr<named_request>& x, reply_handler f);

  void ask_as_is(proto::Request x, caf::duration longest, reply_handler f);

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "http_bridge";

  http_bridge_impl::pointer self;

  http_bridge_options options;

  /// Whether a question for tokens is unanswered.
  bool asks_tokens = false;

  /// Who waits for the answer to the next question.
  std::vector<std::function<void(const proto::Error&)>> token_waiters;

  /// The last answer of the cluster.
  proto::TokensReply tokens;

  /// Those that were confirmed lately.
  std::vector<proto::TokenRow> task_tokens;

  /// Whether the last such question failed, which was logged.
  bool lacks_tokens = false;

  std::map<uint64_t, streaming> streams;

  uint64_t last_stream = 0;
};

/// Returns a check whether the token of an attempt is still valid. Each call
/// returns the last known answer, and asks *bridge* again if that is too old.
std::function<bool()>
watch_task_token(const current_actor<http_bridge_impl>& bridge,
                 std::string token);

/// Gets answers to requests of the HTTP API from the cluster.
/// @param self The actor itself.
http_bridge_impl::behavior_type
http_bridge(observed_pointer<http_bridge_impl, http_bridge_state> self,
            http_bridge_options options);

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::api_call_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::bridge_resume)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::token_refresh)
