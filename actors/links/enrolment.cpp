// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/links/enrolment.hpp"

#include "actors/links/tcp_dial.hpp"
#include "runtime/os/unique_fd.hpp"
#include "tls/dial.hpp"

#include <thread>

namespace coppice {

namespace {

constexpr std::chrono::seconds join_timeout{5};

/// Connects to *manager*, and redeems *invitation* for a credential.
result<std::string> request_grant(const host_port& manager,
                                  const proto::Invitation& invitation,
                                  const proto::JoinRequest& request) {
  auto dialled
    = COPPICE_TRY(net::tcp_dial(manager.host, manager.port, join_timeout));
  unique_fd fd{dialled};
  return tls::join(fd.get(), invitation, request,
                   tls::deadline::clock::now() + join_timeout);
}

} // namespace

result<tls::credential> enrol(const std::vector<host_port>& managers,
                              const proto::Invitation& invitation,
                              proto::JoinRequest request,
                              std::chrono::milliseconds patience) {
  // Use one key for all tries: a manager accepts a repeated join request only
  // with the same key.
  auto secret = tls::make_key();
  auto as_issued = invitation;
  as_issued.clear_product();
  as_issued.clear_directions();
  request.set_public_key(tls::public_pem(secret));
  error last{ec::unreachable, "no manager is known"};
  for (auto end = tls::deadline::clock::now() + patience;;) {
    for (auto& manager : managers) {
      auto granted = request_grant(manager, as_issued, request);
      auto own
        = granted
            ? tls::parse_credential(tls::private_pem(secret) + granted.value())
            : granted.error();
      if (own)
        return own;
      if (last.code == ec::unreachable
          || own.error().code == ec::invalid_argument)
        last = {own.error().code, "cannot join at " + to_string(manager) + ": "
                                    + own.error().message};
      if (last.code == ec::invalid_argument)
        return last;
    }
    if (last.code != ec::unreachable || tls::deadline::clock::now() >= end)
      return last;
    std::this_thread::sleep_for(std::chrono::milliseconds{200});
  }
}

result<tls::credential> enrol_in_fleet(const node_config& x,
                                       std::chrono::milliseconds patience) {
  proto::JoinRequest request;
  request.set_name(x.node.id);
  return enrol(x.worker.managers, x.invitation, std::move(request), patience);
}

} // namespace coppice
