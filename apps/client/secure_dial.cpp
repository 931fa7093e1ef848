// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// How a client chooses between TLS, a local socket and BASP (CAF's unencrypted
// protocol).

#include "actors/links/tcp_dial.hpp"
#include "apps/client/secure_link.hpp"
#include "runtime/access/identity.hpp"
#include "runtime/os/journal.hpp"
#include "runtime/os/wall_clock.hpp"
#include "tls/local_socket.hpp"
#include "tls/renewal.hpp"

#include <unistd.h>

#include <cstdlib>
#include <utility>

namespace coppice {

namespace {

constexpr auto credential_variable = "COPPICE_CREDENTIAL";

/// Time limit for one handshake, so that the client can try other managers.
constexpr std::chrono::milliseconds client_handshake_timeout{2'000};

/// How long a command waits for its credential to be renewed. After a timeout,
/// the next command tries again.
constexpr std::chrono::milliseconds client_renewal_timeout{1'000};

std::filesystem::path path_in(const char* variable) {
  auto* value = std::getenv(variable);
  return value ? value : "";
}

/// A connection that the node has accepted.
struct greeted_link {
  std::unique_ptr<secure_link> link;
  proto::Greeting greeting;
};

result<greeted_link> await_greeting(unique_fd fd, tls::session io,
                                    const host_port& target) {
  tls::link line{std::move(fd), std::move(io)};
  auto greeting = tls::greet(line.io, tls::deadline::clock::now()
                                        + client_handshake_timeout);
  if (!greeting)
    return greeting.error();
  return greeted_link{
    std::make_unique<secure_link>(std::move(line), to_string(target)),
    greeting.value()};
}

result<greeted_link> dial_with(const tls::credential& own,
                               const host_port& target,
                               const std::string& host) {
  auto fd = net::tcp_dial(host, target.port, client_handshake_timeout);
  if (!fd)
    return fd.error();
  return await_greeting(
    unique_fd{fd.value()},
    {tls::cluster_context(own), fd.value(), tls::client_protocol}, target);
}

/// Renews a credential, and saves it.
result<tls::credential> renew(secure_link& link, const tls::credential& own,
                              const std::filesystem::path& file) {
  if (auto ready = tls::prepare_private_file(file); !ready)
    return ready.error();
  tls::renewal renewal{own, {}};
  auto request = std::make_shared<proto::Request>();
  *request->mutable_renew() = renewal.request();
  auto sending = std::make_shared<link_sending>();
  sending->request = request;
  auto answer = sending->answer.get_future();
  link.send(sending);
  if (answer.wait_for(client_renewal_timeout) != std::future_status::ready)
    return error{ec::unreachable, "the cluster does not answer"};
  auto reply = answer.get();
  if (!reply || reply.value().has_error())
    return error{ec::unreachable, reply ? reply.value().error().message()
                                        : reply.error().message};
  auto next = renewal.finish(reply.value().renew().grant());
  auto saved
    = next ? tls::save_private_file(file, to_pem(next.value())) : next.error();
  return saved ? next : saved.error();
}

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

result<greeted_link> dial_with_file(const std::filesystem::path& file,
                                    const host_port& target,
                                    const std::string& host) {
  auto own = load_client_credential(file);
  if (!own)
    return own.error();
  auto x = dial_with(own.value(), target, host);
  if (!x
      || !tls::needs_renewal(own.value(), x.value().greeting, wall_clock_ms()))
    return x;
  auto next = renew(*x.value().link, own.value(), file);
  // Connecting with the new credential confirms to the cluster that it is
  // saved.
  if (next)
    return dial_with(next.value(), target, host);
  if (next.error().code != ec::unreachable)
    log::print(log::level::warn,
               "coppice: warning: the credential expires at "
                 + tls::format_utc_minute(tls::expires_at(own.value().own))
                 + ", and cannot be renewed: " + next.error().message);
  return x;
}

} // namespace

std::filesystem::path client_credential_file() {
  if (auto named = path_in(credential_variable); !named.empty())
    return named;
  auto settings = path_in("XDG_CONFIG_HOME");
  if (auto home = path_in("HOME"); settings.empty() && !home.empty())
    settings = home / ".config";
  return settings.empty() ? settings : settings / "coppice" / "credential.pem";
}

std::filesystem::path find_client_credential() {
  auto file = client_credential_file();
  return !path_in(credential_variable).empty()
             || ::access(file.c_str(), F_OK) == 0
           ? file
           : "";
}

result<std::unique_ptr<secure_link>>
dial_securely(const client_options& options, const host_port& target,
              const std::string& host) {
  auto is_socket = target.host.starts_with('@');
  auto is_local = is_socket || options.credential.empty();
  result<greeted_link> x = error{ec::unreachable, "nothing is listening there"};
  if (!is_local) {
    x = dial_with_file(options.credential, target, host);
  } else if (auto fd = is_socket ? tls::dial_locally(target.host)
                                 : tls::dial_beside(host, target.port);
             !fd) {
    x = fd.error();
    is_socket = true;
  } else if (fd.value()) {
    tls::session plain{fd.value().get()};
    x = await_greeting(std::move(fd.value()), std::move(plain), target);
    // The node exists but did not answer, so falling back to BASP would not
    // help.
    is_socket = is_socket || (!x && x.error().code == ec::unreachable);
  }
  if (x)
    return std::move(x.value().link);
  auto why = x.error();
  auto speaks_no_tls = why.code == ec::conflict;
  // Fall back to BASP only locally, where no attacker can force a downgrade.
  if ((is_local && !is_socket) || (speaks_no_tls && is_loopback(target)))
    return nullptr;
  if (speaks_no_tls)
    why = {ec::unreachable,
           "the node does not use TLS, but this client has the credential "
             + options.credential.string()};
  return error{why.code, "no cluster reached at " + to_string(target) + ": "
                           + why.message};
}

} // namespace coppice
