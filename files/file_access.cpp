// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/file_access.hpp"

#include "runtime/refusal.hpp"

#include <utility>

namespace coppice {

result<std::vector<proto::Reply>> ask_all(const file_access& how,
                                          std::vector<proto::Request> xs) {
  if (how.is_cancelled())
    return error{ec::deadline_exceeded, "the transfer was stopped"};
  auto out = xs.empty() ? std::vector<proto::Reply>{} : how.ask(std::move(xs));
  for (auto& x : out)
    if (x.has_error())
      return to_error(x.error());
  return out;
}

result<proto::Reply> send_one_request(const file_access& how,
                                      proto::Request x) {
  std::vector<proto::Request> xs;
  xs.push_back(std::move(x));
  auto out = COPPICE_TRY(ask_all(how, std::move(xs)));
  return std::move(out.front());
}

bool may_pass(const error& x) {
  return x.code != ec::invalid_argument && x.code != ec::not_found
         && x.code != ec::conflict && x.code != ec::corrupt_store
         && x.code != ec::fenced && x.code != ec::forbidden;
}

} // namespace coppice
