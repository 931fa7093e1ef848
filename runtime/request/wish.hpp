// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <string>

namespace coppice {

/// Describes what a request asks to change in the cluster as a whole, for the
/// list of events: "drain node w1". Returns an empty string for all
/// other requests. Changes to tasks are too many for that list.
std::string wish_of(const proto::Request& x);

/// Returns the name of the service that *x* is about.
std::string service_in(const proto::ServiceRequest& x);

/// Returns the product of all flows and triggers in *x*; empty if they have
/// several.
std::string only_product_in(const proto::DefinitionCommand& x);

} // namespace coppice
