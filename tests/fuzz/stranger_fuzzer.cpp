// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Fuzzes what a manager reads from an unauthenticated peer, and how a client
// parses a pasted invitation.

#include "runtime/access/identity.hpp"
#include "runtime/os/frame.hpp"
#include "tests/fuzz/property.hpp"
#include "tls/invitation.hpp"

#include <google/protobuf/stubs/logging.h>

using namespace coppice;
using namespace coppice::fuzz;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const tls::dates when{0, std::chrono::hours{1}};
  static const auto manager = tls::found_cluster("a", {}, when).value();
  google::protobuf::SetLogHandler(nullptr);
  auto text = as_text(data, size);
  if (auto x = tls::parse_invitation(text))
    require(
      tls::parse_invitation(tls::encode_invitation(x.value())).has_value(),
      "an invitation can be written again");
  auto holder = identity_in(text);
  require(holder.name().empty() || to_uri(holder) == text,
          "an identity has one spelling");
  require(!tls::parse_credential(text), "a credential cannot be guessed");
  frame_reader frames;
  frames.append(text);
  auto frame = frames.next();
  proto::JoinRequest request;
  if (frame && frame.value()
      && request.ParseFromString(std::string{*frame.value()}))
    require(
      !tls::invitation_book{"/nonexistent"}.redeem(manager, request, {}, when),
      "nobody joins without an invitation");
  return 0;
}
