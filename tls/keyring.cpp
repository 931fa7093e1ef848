// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tls/keyring.hpp"

#include "runtime/access/identity.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/log.hpp"

#include <sys/socket.h>

#include <chrono>
#include <optional>
#include <set>

namespace coppice::tls {

namespace {

constexpr std::string_view revocations_file_name = "revoked";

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

result<proto::TrustRow> load_revocations(const std::filesystem::path& file) {
  proto::TrustRow x;
  if (std::error_code ignored; !std::filesystem::exists(file, ignored))
    return x;
  auto bytes = read_file(file);
  if (!bytes)
    return bytes.error();
  if (!x.ParseFromString(bytes.value()))
    return error{ec::corrupt_store,
                 file.string()
                   + " is damaged; remove it, and the managers send it again"};
  return x;
}

} // namespace

keyring::keyring(std::filesystem::path dir, bool takes_plain)
  : dir_(std::move(dir)),
    takes_plain_(takes_plain) {
  // nop
}

result<keyring_ptr> keyring::open(std::filesystem::path dir, bool takes_plain) {
  auto own = load_credential(dir / credential_file_name);
  if (!own)
    return own.error();
  auto trust = load_revocations(dir / revocations_file_name);
  if (!trust)
    return trust.error();
  keyring_ptr x{new keyring{std::move(dir), takes_plain}};
  if (auto done = x->use(std::move(own.value()), std::move(trust.value()));
      !done)
    return done.error();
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
  auto saved = save_private_file(dir_ / credential_file_name, to_pem(x));
  return saved ? use(std::move(x), get()->trust) : saved;
}

result<> keyring::reload() {
  auto file = dir_ / credential_file_name;
  std::error_code ignored;
  auto changed = std::filesystem::last_write_time(file, ignored);
  if (changed == changed_)
    return ok();
  auto found = load_credential(file);
  if (!found)
    return found.error();
  auto last = get();
  auto holder = found.value().holder();
  if (describe(holder) != describe(last->own.holder()))
    return error{ec::conflict,
                 file.string() + " is the credential of " + describe(holder)
                   + "; the node continues with its previous credential"};
  changed_ = changed;
  return use(std::move(found.value()), last->trust);
}

result<> keyring::revoke(const proto::TrustRow& x) {
  auto last = get();
  auto trust = last->trust;
  for (auto& y : x.revoked())
    add_revocation(trust, y);
  auto bytes = trust.SerializeAsString();
  if (auto done = use(last->own, std::move(trust)); !done || bytes.empty())
    return done;
  return save_private_file(dir_ / revocations_file_name, bytes);
}

result<> keyring::use(credential own, proto::TrustRow trust) {
  auto web = web_context(own.secret, chain_of(own));
  if (!web)
    return web.error();
  auto cluster = cluster_context(own);
  auto next = std::make_shared<contents>(contents{
    std::move(own), std::move(trust), std::move(cluster), web.value()});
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
