// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/render/render.hpp"
#include "proto/api.pb.h"
#include "runtime/shown/trigger_words.hpp"

#include <string>

// Renders triggers for a terminal.

namespace coppice {

std::string render_triggers(const proto::TriggersReply& x, unix_ms now);

/// Renders one trigger like its definition file.
std::string render_trigger(const proto::TriggersReply::Item& x, unix_ms now);

std::string render_firings(const proto::FiringsReply& x, unix_ms now);

} // namespace coppice
