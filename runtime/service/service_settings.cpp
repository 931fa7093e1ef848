// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/service_settings.hpp"

#include "runtime/task/clocks.hpp"
#include "runtime/text/duration.hpp"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>

namespace coppice {

namespace {

using std::chrono::milliseconds;

milliseconds duration_or_default(int64_t x, int64_t fallback) {
  return milliseconds{x > 0 ? x : fallback};
}

/// Clears the keys that only managers and gateways read.
void clear_non_worker_keys(proto::ServiceSpec& x) {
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
  x.clear_data_is_cache();
}

} // namespace

milliseconds request_timeout_of(const proto::ServiceSpec& x) {
  return duration_or_default(x.request_timeout_ms(), 30'000);
}

milliseconds start_timeout_of(const proto::ServiceSpec& x) {
  return duration_or_default(x.start_timeout_ms(), 30'000);
}

milliseconds hang_timeout_of(const proto::ServiceSpec& x) {
  if (x.has_hang_timeout_ms())
    return milliseconds{x.hang_timeout_ms()};
  // No default: a restart would lose the work since the last saved state.
  if (!x.state_path().empty() || x.without_port())
    return milliseconds{0};
  return std::max(milliseconds{30'000}, 2 * request_timeout_of(x));
}

milliseconds min_healthy_time_of(const proto::ServiceSpec& x) {
  return milliseconds{x.has_min_healthy_ms() ? x.min_healthy_ms() : 10'000};
}

milliseconds unhealthy_timeout_of(const proto::ServiceSpec& x) {
  return std::max(min_healthy_time_of(x), milliseconds{10'000});
}

milliseconds drain_of(const proto::ServiceSpec& x) {
  return milliseconds{x.has_drain_ms() ? x.drain_ms() : 3'000};
}

milliseconds stop_timeout_of(const proto::ServiceSpec& x,
                             milliseconds term_grace) {
  return duration_or_default(x.stop_timeout_ms(), term_grace.count());
}

proto::TaskSpec task_options_of(const proto::ServiceSpec& x) {
  proto::TaskSpec out;
  out.set_kind("exec");
  auto& exec = *out.mutable_exec();
  if (x.has_files())
    *exec.mutable_files() = x.files();
  if (x.has_resources())
    *exec.mutable_resources() = x.resources();
  if (x.has_runs_in())
    *exec.mutable_runs_in() = x.runs_in();
  *exec.mutable_env() = x.environment();
  exec.set_stop_signal(x.stop_signal());
  if (x.stop_timeout_ms() != 0)
    *out.mutable_timeouts()->mutable_stop()
      = to_proto(milliseconds{x.stop_timeout_ms()});
  return out;
}

void set_task_options(const proto::TaskSpec& from, proto::ServiceSpec& to) {
  auto& exec = from.exec();
  if (exec.has_files())
    *to.mutable_files() = exec.files();
  if (exec.has_resources())
    *to.mutable_resources() = exec.resources();
  if (exec.has_runs_in())
    *to.mutable_runs_in() = exec.runs_in();
  to.set_stop_signal(exec.stop_signal());
  to.set_stop_timeout_ms(to_milliseconds(from.timeouts().stop()).count());
}

resources size_of(const proto::ServiceSpec& x) {
  auto& own = x.resources();
  return {own.cpus(), ram_to_book(own.ram_bytes()), own.gpus()};
}

std::string describe_size(const resources& x) {
  std::string out;
  for (auto what : all_resources)
    if (x[what] > 0)
      out += (out.empty() ? "" : " and ") + describe_amount(what, x[what]);
  return out;
}

bool can_keep_instances(proto::ServiceSpec x, proto::ServiceSpec y) {
  clear_non_worker_keys(x);
  clear_non_worker_keys(y);
  return google::protobuf::util::MessageDifferencer::Equals(x, y);
}

proto::ServiceSpec with_known_digest(const proto::ServiceSpec& x,
                                     const proto::ServiceRow& row) {
  if (x.runs_in().image().empty() || !x.runs_in().digest().empty())
    return x;
  auto out = x;
  out.mutable_runs_in()->set_digest(row.spec().runs_in().digest());
  return can_keep_instances(row.spec(), out) ? out : x;
}

const std::string& class_of(const proto::ServiceSpec& x) {
  return x.native_class().empty() ? x.name() : x.native_class();
}

bool has_code_for(
  const proto::ServiceSpec& x,
  const google::protobuf::RepeatedPtrField<std::string>& classes) {
  return x.form() != proto::NATIVE_SERVICE
         || std::ranges::contains(classes, class_of(x));
}

std::string describe_missing_class(const proto::ServiceSpec& x) {
  return "the workers' program has no service class '" + class_of(x) + "'";
}

} // namespace coppice
