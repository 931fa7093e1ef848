// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/client/client_credential.hpp"

#include "runtime/access/identity.hpp"
#include "runtime/os/wall_clock.hpp"
#include "tls/renewal.hpp"

namespace coppice {

namespace {

/// How long a command waits for its credential to be renewed. After a timeout,
/// the next command tries again.
constexpr std::chrono::milliseconds client_renewal_timeout{1'000};

} // namespace

result<tls::credential>
load_client_credential(const std::filesystem::path& file) {
  auto own = tls::load_credential(file);
  if (!own)
    return own;
  auto usable = tls::check_dates(own.value().own.get(), wall_clock_ms());
  if (is_node(own.value().holder()))
    usable
      = error{ec::invalid_argument,
              "it is for " + describe(own.value().holder())
                + "; a client needs its own ('coppice tls invite client')"};
  if (!usable)
    return error{ec::invalid_argument,
                 file.string() + ": " + usable.error().message};
  return own;
}

result<tls::credential>
renew_client_credential(client_link& link, const tls::credential& own,
                        const std::filesystem::path& file) {
  COPPICE_TRY(tls::prepare_private_file(file));
  tls::renewal renewal{own, {}};
  proto::Request request;
  *request.mutable_renew() = renewal.request();
  auto answer = link.send(request);
  if (answer.wait_for(client_renewal_timeout) != std::future_status::ready)
    return error{ec::unreachable, "the cluster does not answer"};
  auto reply = answer.get();
  if (!reply || reply.value().has_error())
    return error{ec::unreachable, reply ? reply.value().error().message()
                                        : reply.error().message};
  auto next = COPPICE_TRY(renewal.finish(reply.value().renew().grant()));
  COPPICE_TRY(tls::save_private_file(file, to_pem(next)));
  return next;
}

} // namespace coppice
