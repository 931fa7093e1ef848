// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

namespace coppice {

/// Parses `coppice tls invite KIND NAME [ROLE]`.
result<action> prepare_tls_invite(const arguments& args);

} // namespace coppice
