// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "proto/cluster.pb.h"
#include "proto/command.pb.h"
#include "proto/health.pb.h"
#include "proto/peer.pb.h"
#include "runtime/link/bulk_messages.hpp"
#include "runtime/text/message_text.hpp"

#include <caf/detail/stringification_inspector.hpp>
#include <caf/error.hpp>
#include <caf/meta/load_callback.hpp>
#include <caf/meta/type_name.hpp>
#include <caf/replies_to.hpp>
#include <caf/sec.hpp>
#include <caf/type_id.hpp>
#include <caf/typed_actor.hpp>

#include <google/protobuf/message.h>
#include <google/protobuf/util/message_differencer.h>

#include <string>
#include <type_traits>
#include <vector>

// All messages between actors of different nodes are protobuf messages; this
// header makes CAF carry them.

namespace coppice::proto {

/// Carries any protobuf message in a CAF message, as its encoded bytes. If they
/// do not parse, the deserializer fails and the message is dropped.
template <class Inspector, class T>
std::enable_if_t<std::is_base_of_v<google::protobuf::Message, T>,
                 typename Inspector::result_type>
inspect(Inspector& f, T& x) {
  std::string bytes;
  if constexpr (Inspector::reads_state) {
    x.SerializeToString(&bytes);
    net::has_written_bulk = net::is_bulk(x);
    // Only text needs the name, whose first use builds the descriptors of the
    // whole schema.
    if constexpr (std::is_same_v<Inspector,
                                 caf::detail::stringification_inspector>)
      return f(caf::meta::type_name(T::descriptor()->name().c_str()), bytes);
    else
      return f(bytes);
  } else {
    auto parse = [&]() -> caf::error {
      if (!parse_message(x, bytes))
        return caf::make_error(caf::sec::invalid_argument);
      return caf::none;
    };
    return f(bytes, caf::meta::load_callback(parse));
  }
}

template <class T>
std::enable_if_t<std::is_base_of_v<google::protobuf::Message, T>, bool>
operator==(const T& x, const T& y) {
  return google::protobuf::util::MessageDifferencer::Equals(x, y);
}

} // namespace coppice::proto

namespace coppice {

/// The EXECUTOR of a worker node, as managers see it.
using worker_actor = caf::typed_actor<
  // Tasks to run, never more than the worker pulled for.
  caf::reacts_to<proto::Assignments>,
  // Attempts to stop. How they end is reported as for any other attempt.
  caf::reacts_to<proto::StopAttempts>,
  // Returns a part of the output of an attempt that ran on this node.
  caf::replies_to<proto::LogRequest>::with<proto::Reply>>;

/// The JOB_SCHEDULER: accepts tasks and gives them to workers.
using job_scheduler_actor = caf::typed_actor<
  // Submit, explain, nodes and release. A submit is durable once answered.
  // Requests to explain a task that is not in the queue are passed on. Which
  // nodes are quarantined is kept in memory only.
  caf::replies_to<proto::Request>::with<proto::Reply>,
  // Replaces the worker's standing offer. Answered with Assignments as tasks
  // become ready.
  caf::reacts_to<proto::Pull, worker_actor>>;

/// The TASK_TRACKER: tracks leased tasks, and knows every task.
using task_tracker_actor = caf::typed_actor<
  // Client requests about tasks, except those for the JOB_SCHEDULER.
  caf::replies_to<proto::Request>::with<proto::Reply>,
  // A worker's report. Everything in it is durable once answered.
  caf::replies_to<proto::Report>::with<proto::ReportAck>,
  // A chunk of a checkpoint. Durable once answered.
  caf::replies_to<proto::SaveCheckpoint>::with<proto::CheckpointOutcome>,
  caf::replies_to<proto::LoadCheckpoint>::with<proto::CheckpointChunk>>;

/// The STATE_MONITOR of a node, as the INFORMATION_CENTRE sees it.
using state_monitor_actor = caf::typed_actor<
  // Part of an event, or of the answer to a query.
  caf::reacts_to<proto::NodeChangesPart>>;

/// The INFORMATION_CENTRE: knows which nodes are healthy, and tells those that
/// have registered with it.
using information_centre_actor = caf::typed_actor<
  // A node's keep-alive.
  caf::replies_to<proto::KeepAlive>::with<proto::KeepAliveAck>,
  // Answered with messages to the registered STATE_MONITOR.
  caf::reacts_to<proto::NodeQuery>,
  // A node shuts down cleanly. Durable once answered.
  caf::replies_to<proto::Leave>::with<proto::LeaveAck>>;

/// The STATE_REPLICATOR of a group, as the other managers' replicators see it.
using peer_actor = caf::typed_actor<caf::reacts_to<proto::PeerMessage>>;

using peer_actors = std::vector<peer_actor>;

/// The DIRECTORY of a node: the only actor published at the node port. Knows
/// who answers a request, and asks other managers where they lead.
using directory_actor = caf::typed_actor<
  // Any request of a client.
  caf::replies_to<proto::Request>::with<proto::Reply>,
  // Connects a worker. If the Welcome has an error, both handles are invalid.
  caf::replies_to<proto::Hello, worker_actor>::with<
    proto::Welcome, job_scheduler_actor, task_tracker_actor>,
  // Introduces another manager with its DIRECTORY and its replicas, in the
  // order of the groups in the hello. The answer does the same for this one.
  caf::replies_to<proto::ManagerHello, caf::strong_actor_ptr,
                  peer_actors>::with<proto::ManagerHello, peer_actors>,
  // Registers a node. Durable once answered. If the reply has an error, the
  // handle is invalid.
  caf::replies_to<proto::Registration, state_monitor_actor>::with<
    proto::RegistrationReply, information_centre_actor>>;

/// The part of a DIRECTORY that clients need.
using api_actor
  = caf::typed_actor<caf::replies_to<proto::Request>::with<proto::Reply>>;

/// Version of the protocol between nodes, and between clients and nodes.
inline constexpr uint32_t protocol_version = 4;

/// Application identifier that peers must share to connect at all (CAF's
/// `middleman.app-identifiers`).
inline constexpr const char* app_identifier = "coppice-4";

} // namespace coppice

// All types that may cross a node boundary. CAF 0.17 puts the *name* of a type
// on the wire: renaming one breaks the protocol, reordering does not.
CAF_BEGIN_TYPE_ID_BLOCK(coppice, caf::first_custom_type_id)

  CAF_ADD_TYPE_ID(coppice, (coppice::proto::Request))
  CAF_ADD_TYPE_ID(coppice, (coppice::proto::Reply))
  CAF_ADD_TYPE_ID(coppice, (coppice::proto::Hello))
  CAF_ADD_TYPE_ID(coppice, (coppice::proto::Welcome))
  CAF_ADD_TYPE_ID(coppice, (coppice::proto::Pull))
  CAF_ADD_TYPE_ID(coppice, (coppice::proto::Assignments))
  CAF_ADD_TYPE_ID(coppice, (coppice::proto::Report))
  CAF_ADD_TYPE_ID(coppice, (coppice::proto::ReportAck))
  CAF_ADD_TYPE_ID(coppice, (coppice::proto::StopAttempts))
  CAF_ADD_TYPE_ID(coppice, (coppice::proto::SaveCheckpoint))
  CAF_ADD_TYPE_ID(coppice, (coppice::proto::CheckpointOutcome))
  CAF_ADD_TYPE_ID(coppice, (coppice::proto::LoadCheckpoint))
  CAF_ADD_TYPE_ID(coppice, (coppice::proto::CheckpointChunk))
  CAF_ADD_TYPE_ID(coppice, (coppice::proto::LogRequest))
  CAF_ADD_TYPE_ID(coppice, (coppice::proto::PeerMessage))
  CAF_ADD_TYPE_ID(coppice, (coppice::proto::ManagerHello))
  CAF_ADD_TYPE_ID(coppice, (coppice::proto::Registration))
  CAF_ADD_TYPE_ID(coppice, (coppice::proto::RegistrationReply))
  CAF_ADD_TYPE_ID(coppice, (coppice::proto::KeepAlive))
  CAF_ADD_TYPE_ID(coppice, (coppice::proto::KeepAliveAck))
  CAF_ADD_TYPE_ID(coppice, (coppice::proto::NodeQuery))
  CAF_ADD_TYPE_ID(coppice, (coppice::proto::NodeChangesPart))
  CAF_ADD_TYPE_ID(coppice, (coppice::proto::Leave))
  CAF_ADD_TYPE_ID(coppice, (coppice::proto::LeaveAck))
  CAF_ADD_TYPE_ID(coppice, (coppice::state_monitor_actor))
  CAF_ADD_TYPE_ID(coppice, (coppice::information_centre_actor))
  CAF_ADD_TYPE_ID(coppice, (coppice::peer_actor))
  CAF_ADD_TYPE_ID(coppice, (coppice::peer_actors))
  CAF_ADD_TYPE_ID(coppice, (coppice::worker_actor))
  CAF_ADD_TYPE_ID(coppice, (coppice::job_scheduler_actor))
  CAF_ADD_TYPE_ID(coppice, (coppice::task_tracker_actor))
  CAF_ADD_TYPE_ID(coppice, (coppice::directory_actor))

CAF_END_TYPE_ID_BLOCK(coppice)
