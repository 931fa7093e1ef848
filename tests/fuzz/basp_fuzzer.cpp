// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/client/basp_codec.hpp"
#include "tests/fuzz/property.hpp"

using namespace coppice;
using namespace coppice::fuzz;

namespace {

/// Returns what a client makes of *input* when it arrives in parts of *step*
/// bytes: the answers, and the error that ends the connection.
std::string outcome_of(std::string_view input, size_t step) {
  basp_codec codec{{"coppice-4", {}, std::chrono::seconds{1}}, {}};
  std::vector<link_codec::answer> answers;
  result<> state = ok();
  for (size_t at = 0; state && at < input.size(); at += step)
    state = codec.receive(input.substr(at, step), {}, answers);
  require(answers.empty() || codec.is_ready(), "answers follow the handshake");
  auto out = state ? "" : state.error().message;
  for (auto& [number, reply] : answers)
    out += std::to_string(number)
           + (reply ? std::to_string(reply.value().ByteSizeLong())
                    : reply.error().message);
  return out;
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input{reinterpret_cast<const char*>(data), size};
  require(outcome_of(input, size) == outcome_of(input, 1 + size % 50),
          "it does not matter how the network cuts the input");
  return 0;
}
