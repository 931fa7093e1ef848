// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// Calls into the classes of native services, which may throw.

#include "runtime/error.hpp"
#include "runtime/service/native_service.hpp"

#include <functional>
#include <memory>
#include <string>

namespace coppice {

/// Calls code of a service, and turns exceptions into `corrupt_store`.
/// @param doing Description of the failure, for the message.
result<> call_guarded(const std::string& doing,
                      const std::function<result<>()>& f);

/// Returns an object of a service class, without state.
result<std::unique_ptr<native_service>>
instantiate(const service_classes::mapped_type& make);

/// Returns the state of *x* once a new object has loaded it, because a snapshot
/// erases the events that it replaces.
result<std::string> save_and_verify(std::unique_ptr<native_service> x,
                                    const service_classes::mapped_type& make);

} // namespace coppice
