// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "runtime/link/bulk_window.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Translates between a client's requests and the bytes of one connection. It
/// does no I/O.
class link_codec {
public:
  using time = net::bulk_window::time;

  /// The outcome of the request with that number.
  struct answer {
    uint64_t number;
    result<proto::Reply> reply;
  };

  virtual ~link_codec() = default;

  /// Returns whether the handshake is complete.
  virtual bool is_ready() const = 0;

  /// Adds a request to the output.
  /// @pre `is_ready() && number > 0`
  virtual result<> send(uint64_t number, const proto::Request& x, time now) = 0;

  /// Takes bytes from the node, and appends the complete answers to *out*.
  /// @returns An error if the connection is of no further use. The answers that
  ///          came before the error are valid.
  virtual result<> receive(std::string_view bytes, time now,
                           std::vector<answer>& out) = 0;

  /// Returns the bytes to write next, and forgets them.
  virtual std::string take_output(time now) = 0;
};

} // namespace coppice
