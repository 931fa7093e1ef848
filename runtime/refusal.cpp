// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/refusal.hpp"

#include "runtime/text/utf8.hpp"

#include <utility>

namespace coppice {

void set_error(proto::Error& out, const error& x) {
  out.set_code(static_cast<uint32_t>(x.code));
  // It may contain a path, which need not be valid UTF-8.
  out.set_message(to_valid_utf8(x.message));
}

error to_error(const proto::Error& x) {
  return {code_of(x), x.message()};
}

proto::Reply refusal(const error& x) {
  proto::Reply result;
  set_error(*result.mutable_error(), x);
  return result;
}

proto::Reply refusal(ec code, std::string message) {
  return refusal(error{code, std::move(message)});
}

} // namespace coppice
