// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/request/conversation.hpp"

namespace coppice {

/// Answers a `ListActionRequest`. Its requests must be sent with the rights of
/// the user. If one of them fails after some tasks were changed, the reply
/// counts those, and has the failure among its reasons.
conversation<proto::Reply> act_on_list(proto::Request x);

} // namespace coppice
