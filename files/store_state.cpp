// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/store_state.hpp"

#include <utility>

namespace coppice {

result<proto::SweepFilesReply> query_store(const file_access& how,
                                           proto::SweepFilesRequest x) {
  proto::Request request;
  *request.mutable_sweep_files() = std::move(x);
  auto reply = COPPICE_TRY(send_one_request(how, std::move(request)));
  return std::move(*reply.mutable_sweep_files());
}

result<> change_store(const file_access& how, proto::SweepFilesCommand x) {
  proto::SweepFilesRequest request;
  *request.mutable_change() = std::move(x);
  COPPICE_TRY(query_store(how, std::move(request)));
  return ok();
}

result<store_state> read_store(const file_access& how) {
  // Send an empty command first, which brings the state time up to date.
  proto::Request nothing;
  nothing.mutable_store_files();
  auto terms = COPPICE_TRY(send_one_request(how, std::move(nothing)));
  auto state = COPPICE_TRY(query_store(how, {}));
  return store_state{state.now_ms(), terms.store_files().grace_ms(),
                     state.head(), terms.store_files().takes_parts()};
}

} // namespace coppice
