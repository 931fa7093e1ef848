// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/service_settings.hpp"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>

namespace coppice {

namespace {

using std::chrono::milliseconds;

milliseconds span_or(int64_t x, int64_t fallback) {
  return milliseconds{x > 0 ? x : fallback};
}

/// Clears the keys that only managers and gateways read.
void clear_outer_keys(proto::ServiceSpec& x) {
  x.clear_instances();
  x.clear_held();
  x.clear_hold_requests();
  x.clear_hold_bytes();
  x.clear_hold_ms();
  x.clear_min_healthy_ms();
  x.clear_overlap();
  x.clear_is_public();
  x.clear_sticky();
  x.clear_max_pending();
  x.clear_max_body();
}

} // namespace

milliseconds request_timeout_of(const proto::ServiceSpec& x) {
  return span_or(x.request_timeout_ms(), 30'000);
}

milliseconds start_timeout_of(const proto::ServiceSpec& x) {
  return span_or(x.start_timeout_ms(), 30'000);
}

milliseconds hang_timeout_of(const proto::ServiceSpec& x) {
  if (x.has_hang_timeout_ms())
    return milliseconds{x.hang_timeout_ms()};
  // A restart would lose what it did since its state was last saved.
  if (!x.state_path().empty() || x.without_port())
    return milliseconds{0};
  return std::max(milliseconds{30'000}, 2 * request_timeout_of(x));
}

milliseconds min_healthy_of(const proto::ServiceSpec& x) {
  return milliseconds{x.has_min_healthy_ms() ? x.min_healthy_ms() : 10'000};
}

milliseconds unwell_patience_of(const proto::ServiceSpec& x) {
  return std::max(min_healthy_of(x), milliseconds{10'000});
}

milliseconds drain_of(const proto::ServiceSpec& x) {
  return milliseconds{x.has_drain_ms() ? x.drain_ms() : 3'000};
}

bool has_deploy_keys(const proto::ServiceSpec& x) {
  return x.gauges_size() > 0 || x.has_hang_timeout_ms()
         || x.has_min_healthy_ms() || x.overlap() || x.without_port()
         || x.is_public() || x.hosts_size() > 0 || x.sticky()
         || x.max_pending() > 0 || x.has_drain_ms() || x.max_body() > 0;
}

bool runs_alike(proto::ServiceSpec x, proto::ServiceSpec y) {
  clear_outer_keys(x);
  clear_outer_keys(y);
  return google::protobuf::util::MessageDifferencer::Equals(x, y);
}

} // namespace coppice
