// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/text/message_text.hpp"

#include "proto/command.pb.h"

#include <caf/test/unit_test.hpp>

#include <random>
#include <string>

using namespace coppice;

namespace {

/// Returns a message with text three levels deep, and bytes that are not text.
proto::Entry entry() {
  proto::Entry x;
  auto& row = *x.add_commands()->mutable_service()->mutable_applied();
  row.set_name("web");
  (*row.mutable_environment())["TITLE"] = "Caf\xE9";
  row.add_command("a\xC3\x28z");
  x.add_commands()->mutable_checkpoint()->set_data("\xFF\xFE");
  return x;
}

} // namespace

CAF_TEST(text that is not UTF
         - 8 is read with a mark in place of each bad byte) {
  auto bytes = entry().SerializeAsString();
  proto::Entry x;
  CAF_CHECK(!x.ParseFromString(bytes));
  CAF_REQUIRE(parse_message(x, bytes));
  auto& spec = x.commands(0).service().applied();
  CAF_CHECK_EQUAL(spec.environment().at("TITLE"), "Caf?");
  CAF_CHECK_EQUAL(spec.command(0), "a?(z");
  CAF_CHECK_EQUAL(x.commands(1).checkpoint().data(), "\xFF\xFE");
  // Any parser accepts it after that.
  CAF_CHECK(x.ParseFromString(x.SerializeAsString()));
}

CAF_TEST(what is damaged otherwise is refused) {
  auto bytes = entry().SerializeAsString();
  proto::Entry x;
  CAF_CHECK(!parse_message(x, bytes.substr(0, bytes.size() - 1)));
  CAF_CHECK(!parse_message(x, "\x07"));
  CAF_CHECK(parse_message(x, ""));
}

CAF_TEST(no bytes do any harm) {
  std::minstd_rand rng{7};
  auto good = entry().SerializeAsString();
  size_t read = 0;
  for (auto i = 0; i < 20'000; ++i) {
    auto bytes = good;
    for (auto n = 1 + rng() % 3; n > 0; --n)
      bytes[rng() % bytes.size()] = static_cast<char>(rng());
    proto::Entry x;
    if (!parse_message(x, bytes))
      continue;
    ++read;
    proto::Entry again;
    if (!again.ParseFromString(x.SerializeAsString()))
      CAF_FAIL("a message that was read cannot be written");
  }
  CAF_CHECK(read > 1'000);
}
