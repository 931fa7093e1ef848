// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/client/basp_codec.hpp"

#include "runtime/link/bulk_messages.hpp"
#include "runtime/text/message_text.hpp"
#include "tls/handshake_errors.hpp"
#include "tls/session.hpp"

#include <caf/atom.hpp>
#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>
#include <caf/io/basp/message_type.hpp>
#include <caf/message_id.hpp>
#include <caf/sec.hpp>

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

using net::frame_header;
using net::frame_kind;

// The kinds of frames that only a client looks at.
constexpr auto monitor_frame
  = static_cast<frame_kind>(caf::io::basp::message_type::monitor_message);
constexpr auto down_frame
  = static_cast<frame_kind>(caf::io::basp::message_type::down_message);

/// The id of the client's only actor.
constexpr uint64_t client_actor = 1;

/// Every message begins with the number of actors that it is forwarded to, and
/// with the number of its built-in type. Both are 0.
constexpr uint8_t no_stages = 0;
constexpr uint16_t no_builtin_type = 0;

// The types of a message's elements follow.
constexpr auto request_types = "@<>+coppice::proto::Request";
constexpr auto reply_types = "@<>+coppice::proto::Reply";
constexpr auto error_types = "@<>+@error";
constexpr auto actor_info_types = "@<>+@atom+@str+@strong_actor_ptr+@str";

constexpr auto api_signature
  = "caf::replies_to<coppice::proto::Request>::with<coppice::proto::Reply>";

error foreign_program() {
  return {ec::unreachable, "the program there is not a Coppice manager"};
}

error directory_down() {
  return {ec::unreachable, "the node is stopping"};
}

/// Reads a response to a request, after its *types*.
result<proto::Reply> read_response(const std::string& types,
                                   caf::deserializer& payload) {
  if (types == reply_types) {
    proto::Reply reply;
    if (std::string bytes; !payload(bytes) && parse_message(reply, bytes))
      return reply;
  }
  uint8_t code = 0;
  auto category = caf::atom("");
  if (types != error_types || payload(code, category))
    return error{ec::protocol_violation, "the node sent an invalid reply"};
  if (caf::error{code, category} == caf::sec::request_receiver_down)
    return directory_down();
  auto name = category == caf::atom("system")
                ? to_string(static_cast<caf::sec>(code))
                : to_string(category) + " error " + std::to_string(code);
  return error{ec::protocol_violation,
               "the node does not understand the request: " + name};
}

} // namespace

template <class... Ts>
void basp_codec::write(frame_header header, const Ts&... fields) {
  auto begin = output_.size();
  output_.resize(begin + frame_header::size);
  if constexpr (sizeof...(fields) > 0) // Writing to memory cannot fail.
    static_cast<void>(caf::binary_serializer{nullptr, output_}(fields...));
  header.length
    = static_cast<uint32_t>(output_.size() - begin - frame_header::size);
  std::ranges::copy(header.bytes(), &output_[begin]);
}

basp_codec::basp_codec(options x, time now)
  : options_(std::move(x)),
    next_heartbeat_(now + options_.heartbeat) {
  write({frame_kind::client_handshake}, options_.own_id);
  link_.send(output_, std::nullopt, now);
}

result<> basp_codec::send(uint64_t number, const proto::Request& x, time now) {
  std::optional begin = output_.size();
  write({frame_kind::direct_message,
         0,
         caf::make_message_id(number).integer_value(),
         {client_actor, directory_}},
        no_stages, no_builtin_type, std::string{request_types},
        x.SerializeAsString());
  link_.send(output_, net::is_bulk(x) ? begin : std::nullopt, now);
  return ok();
}

result<> basp_codec::receive(std::string_view bytes, time now,
                             std::vector<answer>& out) {
  if (!std::exchange(has_received_, true) && bytes.starts_with(tls::alert_byte))
    return error{ec::protocol_violation, tls::explain_refusal(bytes)};
  input_ += bytes;
  std::string_view rest = input_;
  for (auto n = link_.wanted(); n <= rest.size(); n = link_.wanted()) {
    auto frame = link_.receive(rest.substr(0, n), output_, now);
    rest.remove_prefix(n);
    COPPICE_TRY(frame.empty() ? ok() : on_frame(frame, out));
  }
  input_.erase(0, input_.size() - rest.size());
  return ok();
}

std::string basp_codec::take_output(time now) {
  if (now >= next_heartbeat_) {
    next_heartbeat_ = now + options_.heartbeat;
    write({frame_kind::heartbeat});
  }
  std::string out{output_.begin(), output_.end()};
  output_.clear();
  return out;
}

result<> basp_codec::on_frame(std::string_view frame,
                              std::vector<answer>& out) {
  auto header = frame_header::read(frame);
  frame.remove_prefix(frame_header::size);
  caf::binary_deserializer payload{nullptr, frame.data(), frame.size()};
  if (!is_ready())
    return header.kind == frame_kind::server_handshake ? on_handshake(payload)
                                                       : foreign_program();
  if (header.kind == frame_kind::direct_message)
    return on_message(header, payload, out);
  // A response of another manager, which this one has passed on.
  if (caf::node_id from, to; header.kind == frame_kind::routed_message)
    return payload(from, to) ? foreign_program()
                             : on_message(header, payload, out);
  if (header.kind == down_frame && header.actors.first == directory_)
    return directory_down();
  if (header.kind == frame_kind::heartbeat || header.kind == monitor_frame
      || header.kind == down_frame)
    return ok();
  return foreign_program();
}

result<> basp_codec::on_handshake(caf::deserializer& payload) {
  caf::node_id node;
  std::vector<std::string> protocols;
  uint64_t actor = 0;
  std::vector<std::string> signatures;
  if (payload(node, protocols, actor, signatures))
    return foreign_program();
  if (std::ranges::count(protocols, options_.protocol) == 0)
    return error{ec::protocol_violation,
                 "the program there speaks another version of Coppice's "
                 "protocol than this client, "
                   + options_.protocol};
  if (actor == 0 || std::ranges::count(signatures, api_signature) == 0)
    return error{ec::protocol_violation, "the node there is not a manager"};
  directory_ = actor;
  // Requests to an actor that has ended may get no answer, so ask to be told.
  write({monitor_frame, 0, 0, {0, directory_}}, options_.own_id, node);
  return ok();
}

result<> basp_codec::on_message(const frame_header& header,
                                caf::deserializer& payload,
                                std::vector<answer>& out) {
  const caf::message_id id{header.value};
  if (!id.is_response()) {
    answer_introduction(header);
    return ok();
  }
  auto stages = no_stages;
  auto builtin_type = no_builtin_type;
  std::string types;
  if (payload(stages, builtin_type, types) || stages != no_stages)
    return foreign_program();
  auto reply = read_response(types, payload);
  if (!reply && reply.error().code == ec::unreachable)
    return reply.error();
  out.push_back({id.request_id().integer_value(), std::move(reply)});
  return ok();
}

// CAF starts an actor for each new peer, which asks for the peer's "SpawnServ".
// With an answer, that actor ends with the connection; without one, it stays in
// the node's memory for five minutes.
void basp_codec::answer_introduction(const frame_header& header) {
  auto [sender, receiver] = header.actors;
  if (header.kind == frame_kind::direct_message
      && receiver == static_cast<uint64_t>(caf::atom("SpawnServ")))
    write({frame_kind::direct_message,
           0,
           caf::make_message_id().integer_value(),
           {client_actor, sender}},
          no_stages, no_builtin_type, std::string{actor_info_types},
          caf::atom("ok"), std::string{"info"}, client_actor, options_.own_id,
          std::string{"client"});
}

} // namespace coppice
