// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace coppice {

/// A request to a service.
struct service_request {
  /// HTTP method: "GET", "POST" and so on.
  std::string method;
  /// Path and query after `/s/NAME`, unchanged: "/add?by=2".
  std::string target;
  /// Headers, with names in lower case.
  std::vector<std::pair<std::string, std::string>> headers;
  std::string body;
};

/// The answer of a service.
struct service_reply {
  /// HTTP status, 200 to 599.
  unsigned status = 200;
  /// Headers, except those that give the length of the body.
  std::vector<std::pair<std::string, std::string>> headers;
  std::string body;
};

/// The outcome of a request.
struct service_effect {
  service_reply reply;
  /// Changes, in any form that `apply` understands; empty if nothing changes.
  /// Together with the answer at most 768 KiB: larger ones are answered with
  /// 500 and change nothing.
  std::vector<std::string> events;
};

/// A service whose state survives its node: the state is the result of its
/// events ("event sourcing"). Events and answer are durable before the answer
/// is sent, so no crash loses what was acknowledged; a request that is repeated
/// with the same id is answered from the record.
///
/// Only one thread at a time uses an object. After a crash, another object on
/// another node gets the last saved state and the events after it.
class native_service {
public:
  virtual ~native_service() = default;

  /// Decides on a request. Must not change the state: events describe the
  /// changes. An exception is answered with 500 and changes nothing.
  virtual service_effect handle(const service_request& x) const = 0;

  /// Applies an event that `handle` returned, here or elsewhere, recently or
  /// long ago. Must depend only on the event and the state. After an exception,
  /// the request gets a 500, and a new object loads the state from before it.
  virtual void apply(std::string_view event) = 0;

  /// Returns the whole state for `load`, at most 256 MiB. Called on a separate
  /// object, so it may take its time.
  virtual std::string save() const = 0;

  /// Restores a state that `save` returned, in this or an older version.
  virtual result<> load(std::string_view state) = 0;
};

/// Factories for the service classes that a program knows, by name.
using service_classes
  = std::map<std::string, std::function<std::unique_ptr<native_service>()>>;

} // namespace coppice
