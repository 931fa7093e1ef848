// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/access/trust_concerns.hpp"

#include "runtime/access/identity.hpp"
#include "runtime/text/duration.hpp"

#include <algorithm>
#include <chrono>

namespace coppice {

namespace {

constexpr int64_t one_day_ms = 86'400'000;

/// Maximum number of names in a sentence, and of sentences about credentials.
constexpr size_t max_names_listed = 5;

proto::Concern trust_concern(proto::Concern::Weight weight, std::string text,
                             std::string hint) {
  proto::Concern x;
  x.set_weight(weight);
  x.set_text(std::move(text));
  x.set_hint(std::move(hint));
  return x;
}

std::string describe_time_to_expiry(int64_t ms) {
  if (ms <= 0)
    return "has expired";
  if (ms >= 2 * one_day_ms)
    return "expires in " + std::to_string(ms / one_day_ms) + " days";
  auto unit = ms >= 3'600'000 ? 3'600'000 : 1'000;
  return "expires in "
         + format_duration(std::chrono::milliseconds{ms / unit * unit});
}

/// Holders renew after a third of the lifetime, so a credential this close to
/// expiry has long failed to renew. Expired credentials of clients count as
/// abandoned.
bool expires_soon(const proto::CredentialRow& x, int64_t now_ms) {
  auto left = x.expires_ms() - now_ms;
  auto life = x.expires_ms() - x.issued_ms();
  return !x.is_revoked() && x.holder().kind() != proto::Identity::FLEET
         && left < std::min(life / 3, 30 * one_day_ms)
         && (left > 0 || is_node(x.holder()));
}

} // namespace

std::vector<std::string> holders_on_former_ca(const credential_rows& xs,
                                              uint32_t generation,
                                              int64_t now_ms) {
  std::vector<std::string> out;
  for (auto& x : xs)
    if (!x.is_revoked() && x.expires_ms() > now_ms
        && x.generation() + 1 == generation
        && x.holder().kind() != proto::Identity::FLEET)
      out.push_back(describe(x.holder()));
  return out;
}

std::string some_names(const std::vector<std::string>& xs) {
  std::string out;
  for (size_t i = 0; i < std::min(xs.size(), max_names_listed); ++i)
    out += (i == 0 ? "" : ", ") + xs[i];
  if (xs.size() > max_names_listed)
    out += " and " + std::to_string(xs.size() - max_names_listed) + " more";
  return out;
}

std::vector<proto::Concern> credential_concerns(const credential_rows& xs,
                                                const authority_info& ca,
                                                int64_t now_ms) {
  std::vector<proto::Concern> out;
  for (auto& x : xs)
    if (out.size() < max_names_listed && expires_soon(x, now_ms))
      out.push_back(trust_concern(
        proto::Concern::WARNING,
        "The credential of " + describe(x.holder()) + ' '
          + describe_time_to_expiry(x.expires_ms() - now_ms)
          + ". It is renewed while it is in use; if it is no longer needed, "
            "revoke it.",
        "coppice tls list"));
  if (ca.generation > 0 && ca.expires_ms - now_ms < 365 * one_day_ms)
    out.push_back(
      trust_concern(proto::Concern::WARNING,
                    "The CA of the cluster "
                      + describe_time_to_expiry(ca.expires_ms - now_ms) + '.',
                    "coppice tls replace"));
  if (!ca.trusts_former)
    return out;
  auto behind = holders_on_former_ca(xs, ca.generation, now_ms);
  out.push_back(trust_concern(
    proto::Concern::NOTICE,
    "The CA is being replaced; "
      + (behind.empty() ? "all credentials are renewed."
                        : "not renewed yet: " + some_names(behind) + '.'),
    behind.empty() ? "coppice tls finish" : "coppice tls list"));
  return out;
}

bool uses_tls(const proto::NodesReply& x) {
  return std::ranges::any_of(x.nodes(),
                             [](auto& y) { return y.tls() != proto::NO_TLS; });
}

std::vector<proto::Concern> plain_concerns(const proto::NodesReply& x) {
  std::vector<std::string> names;
  for (auto& node : x.nodes())
    if (node.state() == "healthy" && node.tls() != proto::ONLY_TLS)
      names.push_back(node.name());
  if (names.empty() || !uses_tls(x))
    return {};
  return {trust_concern(proto::Concern::WARNING,
                        "Connections without TLS are still accepted by "
                          + some_names(names) + '.',
                        "coppice nodes")};
}

} // namespace coppice
