// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tls/certificates.hpp"

#include "runtime/access/identity.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <cstdlib>
#include <ctime>

namespace coppice::tls {

namespace {

/// Certificates are backdated by this much to tolerate clock skew.
constexpr int64_t backdating_ms = 3'600'000;

constexpr int64_t authority_life_ms = int64_t{3'653} * 86'400'000;

bool is_ip_address(const std::string& x) {
  in6_addr unused{};
  return ::inet_pton(AF_INET, x.c_str(), &unused) == 1
         || ::inet_pton(AF_INET6, x.c_str(), &unused) == 1;
}

int64_t time_of(const ASN1_TIME* x) {
  std::tm parts{};
  return ASN1_TIME_to_tm(x, &parts) == 1 ? int64_t{::timegm(&parts)} * 1'000
                                         : 0;
}

uint64_t random_serial() {
  uint64_t out = 0;
  for (unsigned char c : random_bytes(sizeof(out)))
    out = out << 8 | c;
  return out | 1;
}

/// Returns a certificate without names, extensions and signature.
certificate blank_certificate(const key& of, int64_t issued, int64_t expires) {
  certificate x{X509_new(), X509_free};
  X509_set_version(x.get(), X509_VERSION_3);
  ASN1_INTEGER_set_uint64(X509_get_serialNumber(x.get()), random_serial());
  ASN1_TIME_set(X509_getm_notBefore(x.get()), (issued - backdating_ms) / 1'000);
  ASN1_TIME_set(X509_getm_notAfter(x.get()), expires / 1'000);
  X509_set_pubkey(x.get(), of.get());
  return x;
}

void set_common_name(const certificate& x, const std::string& name) {
  X509_NAME_add_entry_by_NID(
    X509_get_subject_name(x.get()), NID_commonName, MBSTRING_UTF8,
    reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1, 0);
}

using extension_list = std::vector<std::pair<int, const char*>>;

/// Adds the extensions, and signs.
/// @returns False if OpenSSL refuses.
bool seal(const certificate& x, const authority& by, extension_list xs) {
  X509_set_issuer_name(x.get(), X509_get_subject_name(by.own.get()));
  xs.emplace_back(NID_subject_key_identifier, "hash");
  xs.emplace_back(NID_authority_key_identifier, "keyid");
  X509V3_CTX context{};
  X509V3_set_ctx(&context, by.own.get(), x.get(), nullptr, nullptr, 0);
  for (auto& [id, text] : xs) {
    auto made = owned<X509_EXTENSION_free>(
      X509V3_EXT_conf_nid(nullptr, &context, id, text));
    if (!made || X509_add_ext(x.get(), made.get(), -1) != 1)
      return false;
  }
  return X509_sign(x.get(), by.secret.get(), EVP_sha256()) > 0;
}

/// A path length of 1 allows one cross-signed CA in the chain; see
/// `make_bridge`.
extension_list extensions_of_authority() {
  return {{NID_basic_constraints, "critical,CA:TRUE,pathlen:1"},
          {NID_key_usage, "critical,keyCertSign"}};
}

bool add_subject_alt_names(const certificate& to, const terms& x) {
  auto names = owned<GENERAL_NAMES_free>(GENERAL_NAMES_new());
  auto add = [&](int type, const std::string& text) {
    auto* name
      = a2i_GENERAL_NAME(nullptr, nullptr, nullptr, type, text.c_str(), 0);
    return name && sk_GENERAL_NAME_push(names.get(), name) > 0;
  };
  for (auto& host : x.hosts)
    if (!add(is_ip_address(host) ? GEN_IPADD : GEN_DNS, host))
      return false;
  return add(GEN_URI, to_uri(x.holder))
         && X509_add1_ext_i2d(to.get(), NID_subject_alt_name, names.get(), 0, 0)
              == 1;
}

result<> check_terms(const terms& x) {
  if (!x.public_key)
    return error{ec::invalid_argument, "the request has no usable key"};
  if (x.hosts.size() > max_hosts || (!x.hosts.empty() && !is_node(x.holder)))
    return error{ec::invalid_argument, "the request names too many hosts"};
  for (auto& host : x.hosts)
    if (!is_host(host))
      return error{ec::invalid_argument,
                   in_quotes(host) + " is not a host name or an address"};
  return check_identity(x.holder);
}

} // namespace

bool is_host(const std::string& x) {
  return is_name(x, 253, "._-:")
         && (is_ip_address(x) || (is_name(x, 253) && x.front() != '.'));
}

authority make_authority(uint32_t generation, int64_t now) {
  authority x{nullptr, make_key()};
  x.own = blank_certificate(x.secret, now, now + authority_life_ms);
  // The random part keeps the CAs of different clusters apart.
  set_common_name(x.own, "Coppice CA " + std::to_string(generation) + " ("
                           + std::to_string(random_serial()) + ')');
  seal(x.own, x, extensions_of_authority());
  return x;
}

certificate make_bridge(const authority& former, const certificate& next) {
  auto x = blank_certificate(key_of(next), issued_at(next), expires_at(next));
  X509_set_subject_name(x.get(), X509_get_subject_name(next.get()));
  seal(x, former, extensions_of_authority());
  return x;
}

result<certificate> issue(const authority& by, const terms& x) {
  COPPICE_TRY(check_terms(x));
  auto out = blank_certificate(x.public_key, x.now, x.now + x.validity.count());
  set_common_name(out, x.holder.name());
  auto* uses = is_node(x.holder) ? "serverAuth,clientAuth" : "clientAuth";
  if (add_subject_alt_names(out, x)
      && seal(out, by,
              {{NID_basic_constraints, "critical,CA:FALSE"},
               {NID_key_usage, "critical,digitalSignature"},
               {NID_ext_key_usage, uses}}))
    return out;
  ERR_clear_error();
  return error{ec::invalid_argument, "OpenSSL cannot make this certificate"};
}

proto::Identity holder_of(X509* x) {
  auto names = owned<GENERAL_NAMES_free>(static_cast<GENERAL_NAMES*>(
    x ? X509_get_ext_d2i(x, NID_subject_alt_name, nullptr, nullptr) : nullptr));
  for (auto i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    auto type = 0;
    auto* text = static_cast<ASN1_STRING*>(
      GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names.get(), i), &type));
    if (type == GEN_URI)
      return identity_in(
        {reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
         static_cast<size_t>(ASN1_STRING_length(text))});
  }
  return {};
}

int64_t issued_at(const certificate& x) {
  return time_of(X509_get0_notBefore(x.get())) + backdating_ms;
}

int64_t expires_at(const certificate& x) {
  return time_of(X509_get0_notAfter(x.get()));
}

uint32_t generation_of(X509* x) {
  constexpr std::string_view prefix = "Coppice CA ";
  char name[65] = {};
  X509_NAME_get_text_by_NID(X509_get_issuer_name(x), NID_commonName, name,
                            sizeof(name));
  if (!std::string_view{name}.starts_with(prefix))
    return 0;
  return static_cast<uint32_t>(leading_c_integer(name + prefix.size()));
}

proto::CredentialRow row_of(const certificate& x) {
  proto::CredentialRow out;
  *out.mutable_holder() = holder_of(x.get());
  out.set_issued_ms(issued_at(x));
  out.set_expires_ms(expires_at(x));
  out.set_generation(generation_of(x.get()));
  return out;
}

bool has_host(const certificate& x, const std::string& host) {
  return (is_ip_address(host)
            ? X509_check_ip_asc(x.get(), host.c_str(), 0)
            : X509_check_host(x.get(), host.data(), host.size(),
                              X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, nullptr))
         == 1;
}

bool is_signed_by(const certificate& x, const certificate& issuer) {
  auto is_valid = X509_verify(x.get(), X509_get0_pubkey(issuer.get())) == 1;
  ERR_clear_error();
  return is_valid;
}

result<> check_dates(X509* x, int64_t now) {
  auto holder = holder_of(x);
  auto what = holder.name().empty() ? std::string{"the certificate of the CA"}
                                    : "the credential of " + describe(holder);
  auto here = ", and it is " + format_utc_minute(now) + " here: ";
  if (auto begins = time_of(X509_get0_notBefore(x)); now < begins)
    return error{ec::protocol_violation, what + " is valid from "
                                           + format_utc_minute(begins) + here
                                           + "a clock is wrong"};
  if (auto ends = time_of(X509_get0_notAfter(x)); now >= ends)
    return error{ec::protocol_violation,
                 what + " expired at " + format_utc_minute(ends) + here
                   + "unless this clock is wrong, it needs a new invitation "
                     "('coppice tls invite')"};
  return ok();
}

std::string format_utc_minute(int64_t time) {
  std::time_t seconds = time / 1'000;
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  char out[32] = {};
  return {out, std::strftime(out, sizeof(out), "%Y-%m-%d %H:%M UTC", &parts)};
}

} // namespace coppice::tls
