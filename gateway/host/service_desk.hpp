// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/http/companion.hpp"
#include "gateway/http/message.hpp"
#include "gateway/http/server.hpp"
#include "runtime/service/local_services.hpp"

#include <memory>
#include <optional>

namespace coppice::forward {

/// Gets requests from forwarders answered by the services of this node, and
/// checks the health of processes. Runs on the thread of a server.
///
/// Requests for an instance that is not here are refused with a header that
/// says why (see head_rules.hpp): it tells the forwarder whether to retry.
class service_desk : public http::companion {
public:
  struct core;

  explicit service_desk(std::shared_ptr<local_services> services);

  ~service_desk() override;

  /// For `server_options::plan`: streams what the forwarder streams.
  static std::optional<http::body_plan> plan(const http::request& head);

  /// On the thread of the server.
  void serve(http::request x, http::exchange_ptr to);

  void begin(std::shared_ptr<boost::asio::io_context> io) override;

  void drain() override;

  void end() override;

private:
  std::shared_ptr<core> core_;
};

} // namespace coppice::forward
