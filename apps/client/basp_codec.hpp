// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/client/link_codec.hpp"
#include "runtime/link/sliced_link.hpp"

#include <caf/fwd.hpp>
#include <caf/node_id.hpp>

#include <optional>

namespace coppice {

/// Speaks CAF's protocol, BASP, to a node without TLS. The node sees an actor
/// system with a single actor that sends requests to the DIRECTORY. A real
/// actor system would cost a short command a third of its time.
class basp_codec final : public link_codec {
public:
  struct options {
    /// The application identifier that the node must have.
    std::string protocol;
    /// Must differ for each connection: the node routes its replies by this id.
    caf::node_id own_id;
    /// The node closes a connection that stays silent for much longer.
    time heartbeat;
  };

  basp_codec(options x, time now);

  bool is_ready() const override {
    return directory_ != 0;
  }

  result<> send(uint64_t number, const proto::Request& x, time now) override;

  /// @returns `protocol_violation` if the node refuses this client for good,
  ///          and `unreachable` if another connection may work.
  result<> receive(std::string_view bytes, time now,
                   std::vector<answer>& out) override;

  std::string take_output(time now) override;

private:
  /// Appends a frame whose payload consists of *fields*.
  template <class... Ts>
  void write(net::frame_header header, const Ts&... fields);

  result<> on_frame(std::string_view frame, std::vector<answer>& out);

  result<> on_handshake(caf::deserializer& payload);

  result<> on_message(const net::frame_header& header,
                      caf::deserializer& payload, std::vector<answer>& out);

  void answer_introduction(const net::frame_header& header);

  options options_;
  net::sliced_link link_{net::frame_guard::side::dialled};
  /// Received bytes that are fewer than *link_* wants.
  std::string input_;
  bool has_received_ = false;
  std::vector<char> output_;
  time next_heartbeat_;
  /// The id of the actor that answers requests; 0 before the handshake.
  uint64_t directory_ = 0;
};

} // namespace coppice
