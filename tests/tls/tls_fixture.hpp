// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/access/identity.hpp"
#include "runtime/os/wall_clock.hpp"
#include "tests/support/temp_folder.hpp"
#include "tls/keyring.hpp"
#include "tls/renewal.hpp"

#include <chrono>
#include <string>

namespace coppice::test {

/// A cluster CA with credentials for the manager "a", the worker "w" and the
/// client "ann".
struct tls_fixture {
  static constexpr int64_t hour_ms = 3'600'000;

  /// Returns an identity for a certificate. A client gets the role VIEWER.
  static proto::Identity who(proto::Identity::Kind kind, std::string name) {
    proto::Identity x;
    x.set_kind(kind);
    x.set_name(std::move(name));
    x.set_since_ms(1);
    if (kind == proto::Identity::CLIENT)
      x.set_role(proto::VIEWER);
    return x;
  }

  /// Returns the dates for a credential that is issued *hours* after `now` and
  /// is valid for three hours.
  tls::dates after(int64_t hours) const {
    return {now + hours * hour_ms, std::chrono::hours{3}};
  }

  tls::credential signed_by(const tls::credential& by, proto::Identity holder,
                            int64_t hours = 0) const {
    auto secret = tls::make_key();
    auto [time, validity] = after(hours);
    auto text = tls::grant(by, {std::move(holder), secret, {}, time, validity});
    return tls::parse_credential(tls::private_pem(secret) + text.value())
      .value();
  }

  tls::keyring_ptr keyring_with(const tls::credential& x) {
    auto dir = folder.path() / std::to_string(++keyrings);
    tls::save_private_file(dir / tls::credential_file_name, to_pem(x)).value();
    return tls::keyring::open(dir, false).value();
  }

  /// Returns a trust row that revokes *name* until the time *until*.
  static proto::TrustRow revoking(const std::string& name, int64_t until) {
    proto::Revocation x;
    x.set_name(name);
    x.set_until_ms(until);
    proto::TrustRow out;
    add_revocation(out, x);
    return out;
  }

  template <class T>
  static bool fails_with(const result<T>& x, std::string_view text) {
    return !x && x.error().message.find(text) != std::string::npos;
  }

  temp_folder folder;
  int keyrings = 0;
  int64_t now = wall_clock_ms();
  tls::credential manager = tls::found_cluster("a", {}, after(0)).value();
  tls::credential worker
    = signed_by(manager, who(proto::Identity::WORKER, "w"));
  tls::credential client
    = signed_by(manager, who(proto::Identity::CLIENT, "ann"));
};

} // namespace coppice::test
