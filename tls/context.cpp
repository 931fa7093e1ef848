// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tls/context.hpp"

#include "tls/certificates.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>

namespace coppice::tls {

namespace {

context basic_context(int min_tls_version) {
  context x{SSL_CTX_new(TLS_method()), SSL_CTX_free};
  SSL_CTX_set_min_proto_version(x.get(), min_tls_version);
  SSL_CTX_set_mode(x.get(), SSL_MODE_ENABLE_PARTIAL_WRITE
                              | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER
                              | SSL_MODE_RELEASE_BUFFERS);
  // A missing close_notify is harmless: all protocols on top of TLS delimit
  // their own messages.
  SSL_CTX_set_options(x.get(),
                      SSL_OP_IGNORE_UNEXPECTED_EOF | SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_session_cache_mode(x.get(), SSL_SESS_CACHE_OFF);
  return x;
}

bool set_certificate_chain(const context& to, const key& secret,
                           const std::vector<certificate>& chain) {
  auto is_done = SSL_CTX_use_certificate(to.get(), chain.front().get()) == 1
                 && SSL_CTX_use_PrivateKey(to.get(), secret.get()) == 1;
  for (size_t i = 1; is_done && i < chain.size(); ++i)
    is_done = SSL_CTX_add1_chain_cert(to.get(), chain[i].get()) == 1;
  return is_done;
}

/// Accepts the first protocol that is offered, if it is one of ours.
int choose_protocol(SSL*, const unsigned char** out, unsigned char* size,
                    const unsigned char* offered, unsigned offered_size,
                    void*) {
  if (offered_size == 0 || offered[0] >= offered_size)
    return SSL_TLSEXT_ERR_ALERT_FATAL;
  *out = offered + 1;
  *size = offered[0];
  std::string_view first{reinterpret_cast<const char*>(*out), *size};
  for (auto x :
       {node_protocol, client_protocol, service_protocol, join_protocol})
    if (x == first)
      return SSL_TLSEXT_ERR_OK;
  return SSL_TLSEXT_ERR_ALERT_FATAL;
}

int choose_site_by_sni(SSL* link, int*, void* sites) {
  auto& all = *static_cast<const std::vector<site>*>(sites);
  auto* host = SSL_get_servername(link, TLSEXT_NAMETYPE_host_name);
  const site* found = nullptr;
  for (auto& x : all)
    if (host && has_host(x.own, host)
        && (!found || expires_at(x.own) > expires_at(found->own)))
      found = &x;
  if (found && found->settings)
    SSL_set_SSL_CTX(link, found->settings.get());
  return SSL_TLSEXT_ERR_OK;
}

void free_sites(void*, void* sites, CRYPTO_EX_DATA*, int, long, void*) {
  delete static_cast<std::vector<site>*>(sites);
}

} // namespace

context cluster_context(const credential& x) {
  auto out = basic_context(TLS1_3_VERSION);
  set_certificate_chain(out, x.secret, chain_of(x));
  for (auto& trusted : {x.issuer, x.former})
    if (trusted)
      X509_STORE_add_cert(SSL_CTX_get_cert_store(out.get()), trusted.get());
  SSL_CTX_set_verify(out.get(), SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_verify_depth(out.get(), 1);
  SSL_CTX_set_max_cert_list(out.get(), 32 << 10);
  // A resumed session would not be checked again.
  SSL_CTX_set_num_tickets(out.get(), 0);
  SSL_CTX_set_alpn_select_cb(out.get(), choose_protocol, nullptr);
  return out;
}

context unverified_context() {
  return basic_context(TLS1_3_VERSION);
}

result<context> web_context(const key& secret,
                            const std::vector<certificate>& chain) {
  auto out = basic_context(TLS1_2_VERSION);
  if (set_certificate_chain(out, secret, chain))
    return out;
  auto* reason = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return error{ec::invalid_argument, reason ? reason : "OpenSSL refuses it"};
}

std::vector<certificate> chain_of(const credential& x) {
  // The bridge and the issuer both contain the issuer's public key, which a
  // joining node checks.
  return {x.own, x.bridge ? x.bridge : x.issuer};
}

void choose_by_host(const std::vector<site>& xs) {
  // The context owns the list, because handshakes may outlive all other owners.
  static const auto slot
    = SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, free_sites);
  auto* first = xs.front().settings.get();
  auto* all = new std::vector<site>{xs};
  all->front().settings = nullptr;
  SSL_CTX_set_ex_data(first, slot, all);
  SSL_CTX_callback_ctrl(first, SSL_CTRL_SET_TLSEXT_SERVERNAME_CB,
                        reinterpret_cast<void (*)()>(choose_site_by_sni));
  SSL_CTX_set_tlsext_servername_arg(first, all);
}

} // namespace coppice::tls
