// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tls/keyring.hpp"

#include "runtime/access/identity.hpp"
#include "runtime/os/log.hpp"
#include "tls/saved_revocations.hpp"

#include <sys/socket.h>

#include <chrono>
#include <optional>
#include <set>

namespace coppice::tls {

namespace {

constexpr size_t max_distinct_warnings = 30;

/// Returns why a peer that has shown a valid certificate is not trusted.
std::optional<std::string> distrust(const keyring::contents& x,
                                    const proto::Identity& peer,
                                    uint32_t authority) {
  if (is_revoked(x.trust, peer))
    return revocation_message(peer);
  if (authority + (x.own.former ? 1 : 0) < x.own.generation())
    return "the connection of " + describe(peer)
           + " was authenticated by a CA that has been replaced";
  return std::nullopt;
}

} // namespace

keyring::keyring(std::filesystem::path dir, bool takes_plain)
  : dir_(std::move(dir)),
    takes_plain_(takes_plain) {
  // nop
}

result<keyring_ptr> keyring::open(std::filesystem::path dir, bool takes_plain) {
  auto own = COPPICE_TRY(load_credential(dir / credential_file_name));
  auto trust = COPPICE_TRY(load_revocations(dir));
  trust.clear_tokens();
  keyring_ptr x{new keyring{std::move(dir), takes_plain}};
  COPPICE_TRY(x->use(std::move(own), std::move(trust)));
  return x;
}

std::shared_ptr<const keyring::contents> keyring::get() const {
  std::lock_guard guard{mutex_};
  return contents_;
}

result<> keyring::admit(session& x, std::string_view protocol) {
  auto refuse = [](std::string why) {
    return error{ec::protocol_violation, std::move(why)};
  };
  admitted link{x.fd(), x.peer().holder(), x.peer_authority()};
  if (link.peer.kind() == proto::Identity::STRANGER)
    return refuse("no credential was presented");
  if (x.protocol() != protocol)
    return refuse("this port is for another protocol");
  if (is_node(link.peer) == (protocol == client_protocol))
    return refuse("the credential of " + describe(link.peer) + " is not for a "
                  + (is_node(link.peer) ? "client" : "node"));
  std::unique_lock guard{mutex_};
  if (auto why = distrust(*contents_, link.peer, link.authority))
    return refuse(std::move(*why));
  auto at = links_.insert(links_.end(), std::move(link));
  guard.unlock();
  x.hold({nullptr, [self = shared_from_this(), at](void*) {
            std::lock_guard ending{self->mutex_};
            self->links_.erase(at);
          }});
  return ok();
}

result<> keyring::replace(credential x) {
  COPPICE_TRY(save_private_file(dir_ / credential_file_name, to_pem(x)));
  return use(std::move(x), get()->trust);
}

result<> keyring::reload() {
  auto file = dir_ / credential_file_name;
  std::error_code ignored;
  auto changed = std::filesystem::last_write_time(file, ignored);
  if (changed == changed_)
    return ok();
  auto found = COPPICE_TRY(load_credential(file));
  auto last = get();
  auto holder = found.holder();
  if (describe(holder) != describe(last->own.holder()))
    return error{ec::conflict,
                 file.string() + " is the credential of " + describe(holder)
                   + "; the node continues with its previous credential"};
  changed_ = changed;
  return use(std::move(found), last->trust);
}

result<> keyring::revoke(const proto::TrustRow& x) {
  auto last = get();
  auto trust = last->trust;
  for (auto& y : x.revoked())
    add_revocation(trust, y);
  return use(last->own, std::move(trust));
}

result<> keyring::use(credential own, proto::TrustRow trust) {
  auto web = COPPICE_TRY(web_context(own.secret, chain_of(own)));
  auto cluster = cluster_context(own);
  auto next = std::make_shared<contents>(
    contents{std::move(own), std::move(trust), std::move(cluster), web});
  std::lock_guard guard{mutex_};
  contents_ = next;
  for (auto& x : links_)
    if (auto why = distrust(*next, x.peer, x.authority)) {
      complain("closed a connection: " + *why);
      ::shutdown(x.fd, SHUT_RDWR);
    }
  return ok();
}

void complain(const std::string& line) {
  using clock = std::chrono::steady_clock;
  static std::mutex mutex;
  static std::set<std::string> said;
  static clock::time_point forgets;
  std::lock_guard guard{mutex};
  if (clock::now() >= forgets) {
    said.clear();
    forgets = clock::now() + std::chrono::minutes{1};
  }
  if (said.size() < max_distinct_warnings && said.insert(line).second)
    log::warn("{}", line);
}

} // namespace coppice::tls
