// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tls/handshake_errors.hpp"

#include "runtime/access/identity.hpp"
#include "runtime/link/frame_header.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/text/printable.hpp"
#include "tls/certificates.hpp"
#include "tls/session.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>

namespace coppice::tls {

error explain_certificate(int reason, X509* x) {
  auto refuse = [](std::string why) {
    return error{ec::protocol_violation, std::move(why)};
  };
  switch (reason) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
      COPPICE_TRY(check_dates(x, wall_clock_ms()));
      break;
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
      return refuse(
        "the credentials of the two ends belong to different clusters, or one "
        "was issued by a CA that has been replaced");
    case X509_V_ERR_INVALID_PURPOSE:
      return refuse("the other end presented the credential of "
                    + describe(holder_of(x)) + ", which is not a node");
    default:
      break;
  }
  return refuse(std::string{"the certificate of the other end is refused: "}
                + X509_verify_cert_error_string(reason));
}

error explain_failure(unsigned long code) {
  auto refuse = [](std::string why) {
    return error{ec::protocol_violation, std::move(why)};
  };
  switch (ERR_GET_LIB(code) == ERR_LIB_SSL ? ERR_GET_REASON(code) : 0) {
    case 0:
    case SSL_R_UNEXPECTED_EOF_WHILE_READING:
      return {ec::unreachable, "the connection was closed"};
    case SSL_R_WRONG_VERSION_NUMBER:
    case SSL_R_HTTP_REQUEST:
    case SSL_R_PACKET_LENGTH_TOO_LONG:
      return {ec::conflict, "the other end does not use TLS"};
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
      return refuse("according to the other end's clock, the local credential "
                    "has expired or is not valid yet; the time here is "
                    + format_utc_minute(wall_clock_ms()));
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
      return explain_certificate(X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT, nullptr);
    case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
      return refuse("the other end rejected the local credential, because it "
                    "is not a node's credential");
    case SSL_R_NO_APPLICATION_PROTOCOL:
    case SSL_R_TLSV1_ALERT_NO_APPLICATION_PROTOCOL:
      return refuse("the other end speaks another protocol; this port is "
                    "not for HTTPS");
    default:
      auto* reason = ERR_reason_error_string(code);
      return refuse(std::string{"TLS failed: "} + (reason ? reason : "?"));
  }
}

std::string encode_refusal(plain_refusal x) {
  std::string out{alert_byte, 3, 3, 0, 2, 2, static_cast<char>(x)};
  out.resize(net::frame_header::size);
  return out;
}

std::string explain_refusal(std::string_view bytes) {
  auto alert = encode_refusal(plain_refusal::stranger);
  if (!bytes.starts_with(alert))
    return "it accepts only TLS, and there is no credential here; an admin "
           "invites people and nodes with 'coppice invite ROLE NAME'";
  auto advice = bytes.substr(alert.size());
  return "it admits only root and its own user; "
         + (advice.empty() ? "for other accounts, an admin turns on TLS "
                             "(docs/reference/security.md), or sets "
                             "node.insecure = yes to let everybody in"
                           : printable(advice));
}

} // namespace coppice::tls
