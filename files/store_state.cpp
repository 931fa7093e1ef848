// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/store_state.hpp"

#include <utility>

namespace coppice {

result<proto::SweepFilesReply> query_store(const file_access& how,
                                           proto::SweepFilesRequest x) {
  proto::Request request;
  *request.mutable_sweep_files() = std::move(x);
  auto reply = send_one_request(how, std::move(request));
  if (!reply)
    return reply.error();
  return std::move(*reply.value().mutable_sweep_files());
}

result<> change_store(const file_access& how, proto::SweepFilesCommand x) {
  proto::SweepFilesRequest request;
  *request.mutable_change() = std::move(x);
  auto reply = query_store(how, std::move(request));
  return reply ? result<>{ok()} : reply.error();
}

result<store_state> read_store(const file_access& how) {
  // Send an empty command first, which brings the state time up to date.
  proto::Request nothing;
  nothing.mutable_store_files();
  auto terms = send_one_request(how, std::move(nothing));
  auto state = terms ? query_store(how, {}) : terms.error();
  if (!state)
    return state.error();
  return store_state{state.value().now_ms(),
                     terms.value().store_files().grace_ms(),
                     state.value().head(), state.value().keeps_marks(),
                     terms.value().store_files().takes_parts()};
}

} // namespace coppice
