// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/messages.hpp"
#include "proto/launcher.pb.h"
#include "proto/service.pb.h"
#include "runtime/service/local_services.hpp"
#include "runtime/service/native_service.hpp"
#include "runtime/service/service_room.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace coppice {

/// An instance of a service for this node to run.
struct instance_start {
  service_instance who;
  uint64_t epoch = 0;
  /// Number and shard of the service.
  uint32_t number = 0;
  uint32_t shard = 0;
  proto::ServiceSpec spec;
  /// Set if it is exclusive: nothing of it may run after the lease ends.
  lease_end_ptr lease{};
  /// See ServicePlace.
  bool is_adoptable = false;
  /// Null if it books nothing.
  std::shared_ptr<service_room> room{};
  /// It must not start if its data folder is gone.
  bool has_data = false;
};

/// An instance that an earlier incarnation has left with the launcher.
struct kept_instance {
  uint64_t launch_id = 0;
  proto::InstanceNote note;
  /// It was told to stop.
  bool is_stopped = false;
  std::shared_ptr<service_room> room{};
};

/// To SERVICE_HOST: the status of an instance.
struct instance_news {
  service_instance who;
  uint64_t epoch = 0;
  proto::ServiceStatus status = proto::SERVICE_STARTING;
  /// Human-readable reason for the status.
  std::string why;
  /// See ServicePlace.
  std::string warning{};
  bool is_stopping = false;
  /// See ServiceReport.
  std::optional<bool> has_data{};
};

/// Receives the news of an instance.
using instance_observer = caf::typed_actor<caf::reacts_to<instance_news>>;

/// To an instance: accept no more requests, finish, and report SERVICE_STOPPED.
struct leave_service {
  /// It has lost its place, and with that its requests and its saved state.
  bool is_dismissed = false;
};

/// To an instance: end at once, and report SERVICE_STOPPED with this reason
/// once nothing of it runs.
struct end_service {
  std::string why;
};

/// To an instance: the cluster confirmed that it was the owner at this time.
struct still_owner {
  std::chrono::steady_clock::time_point since{};
};

/// Runs an instance of a service; ends after it reported SERVICE_STOPPED or
/// SERVICE_FAILED. If killed, it leaves nothing behind.
using instance_actor
  = caf::typed_actor<caf::reacts_to<leave_service>, caf::reacts_to<end_service>,
                     caf::reacts_to<still_owner>>;

/// What the instances on a node share.
struct instance_surroundings {
  api_actor cluster;
  std::shared_ptr<local_services> services;
  instance_observer observer;
};

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::end_service)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::instance_news)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::leave_service)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::still_owner)
