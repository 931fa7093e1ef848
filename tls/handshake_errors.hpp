// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <openssl/types.h>

#include <string>
#include <string_view>

// Says in plain words why TLS failed. The codes are those of
// `session::failure`.

namespace coppice::tls {

/// @param reason One of OpenSSL's X509_V_ERR_ numbers.
error explain_certificate(int reason, X509* x);

/// @param code From OpenSSL's queue of errors; 0 if that is empty.
error explain_failure(unsigned long code);

/// The reasons for which a node refuses a peer without TLS, as TLS alerts.
enum class plain_refusal : char { stranger = 49, tls_wanted = 70 };

/// Returns the alert, padded to the header size that BASP waits for.
std::string encode_refusal(plain_refusal x);

/// Returns the reason in such an alert, and what to do about it. The node may
/// have appended its own advice.
std::string explain_refusal(std::string_view bytes);

} // namespace coppice::tls
