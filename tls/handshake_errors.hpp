// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <openssl/types.h>

// Says in plain words why TLS failed. The codes are those of
// `session::failure`.

namespace coppice::tls {

/// @param reason One of OpenSSL's X509_V_ERR_ numbers.
error explain_certificate(int reason, X509* x);

/// @param code From OpenSSL's queue of errors; 0 if that is empty.
error explain_failure(unsigned long code);

} // namespace coppice::tls
