// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/calendar/time_zones.hpp"
#include "runtime/error.hpp"

#include <google/protobuf/map.h>

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace coppice {

/// Kind of the task that represents a run of a flow.
inline constexpr std::string_view flow_kind = "flow";

using flow_parameters = google::protobuf::Map<std::string, std::string>;

/// Returns a flow by its name; null if there is none. The flow must stay
/// valid through later calls.
using flow_finder = std::function<const proto::Flow*(const std::string&)>;

/// Scheduled time of a run.
struct run_time {
  /// Unix time.
  int64_t seconds = 0;
  /// Time zone in which users see it; empty means UTC.
  std::string zone{};
};

/// Returns the part before the slash.
std::string product_of_flow(const std::string& name);

/// Checks that a flow has all parameters that are given.
/// @returns `invalid_argument`
result<> check_parameter_names(const proto::Flow& x,
                               const flow_parameters& given);

/// Creates the task for a run of a flow, with all the flows that its jobs run.
/// @param given Parameters; missing ones get their defaults.
/// @returns `invalid_argument` that says which parameter is missing, or what is
///          wrong with a flow.
result<proto::TaskSpec>
start_flow(const proto::Flow& x, const flow_parameters& given,
           const run_time& scheduled, const flow_finder& find);

/// Checks that all flows exist that the jobs of *x* run, directly or not, and
/// that a run of *x* stays within the limits.
/// @returns `invalid_argument`
result<> check_flows_below(const proto::Flow& x, const flow_finder& find);

/// Returns the time zone of a run.
/// @returns `invalid_argument` if this machine does not know it.
result<time_zone> zone_of(const proto::FlowRun& x);

/// Checks the payload of a run that was created elsewhere.
result<> check_run(const proto::TaskSpec& x);

/// Returns whether the jobs or the result of a run may need its time zone.
bool needs_zone(const proto::FlowRun& x);

} // namespace coppice
