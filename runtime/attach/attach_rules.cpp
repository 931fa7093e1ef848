// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/attach/attach_rules.hpp"

#include "runtime/text/printable.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/utf8.hpp"

#include <csignal>
#include <cstring>

namespace coppice {

namespace {

constexpr size_t max_session_bytes = 64;

constexpr size_t max_exec_bytes = size_t{128} << 10;

constexpr size_t max_described_access = 300;

} // namespace

result<int> parse_signal(std::string_view text) {
  auto name = to_upper(text);
  if (name.starts_with("SIG"))
    name.erase(0, 3);
  for (auto i = 1; i < NSIG; ++i)
    if (auto* known = sigabbrev_np(i);
        text == std::to_string(i) || (known && name == known))
      return i;
  return error{ec::invalid_argument,
               in_quotes(text) + " is not a signal such as USR1"};
}

result<> check_attach(const proto::AttachRequest& x) {
  if (x.session().empty() || x.session().size() > max_session_bytes
      || (!opens_session(x) && x.attempt() == 0 && x.service().empty()))
    return error{ec::invalid_argument, "the request names no session"};
  if (x.exec().ByteSizeLong() > max_exec_bytes)
    return error{ec::invalid_argument, "the command is longer than 128 KiB"};
  if (x.port() > 65'535)
    return error{ec::invalid_argument, "a port is at most 65535"};
  COPPICE_TRY(x.has_signal() ? parse_signal(x.signal().name()) : 0);
  return ok();
}

std::string describe_access(const proto::AttachRequest& x) {
  if (x.has_signal())
    return "signal " + x.signal().name()
           + (x.signal().to_group() ? " to all its processes" : "");
  if (x.has_port())
    return x.port() == 0 ? "forward"
                         : "forward port " + std::to_string(x.port());
  std::string out = x.exec().argv().empty() ? "exec a shell" : "exec";
  for (auto& word : x.exec().argv())
    out += ' ' + word;
  return printable(clean_utf8(out, max_described_access));
}

} // namespace coppice
