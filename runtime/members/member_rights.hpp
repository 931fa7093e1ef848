// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Authorization of members' requests. The DIRECTORY applies these rules to each
// request, however it arrived.

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"

#include <string>
#include <vector>

namespace coppice {

/// The objects that a request refers to, whose ownership must be checked before
/// the request proceeds.
struct named_objects {
  enum need {
    /// The tasks must be in a product of the member.
    to_read,
    /// The tasks must be the member's own, or runs that the member has started.
    to_stop,
    /// As `to_stop`, or the tasks name the member as an approver.
    to_decide,
    /// As `to_stop`, and the member must still have the tasks' product and
    /// account.
    to_change,
    /// If the tasks run under a separate uid, it must be the caller's.
    to_run_code,
  };

  /// The kind of access that the request needs to *tasks* and *service*.
  need tasks_are = to_read;
  std::vector<std::string> tasks{};

  /// Trees that a product of the member must have stored.
  std::vector<std::string> trees{};

  /// Checked like *tasks*; empty if there is none.
  std::string service{};
};

/// Makes the checks that need only the request itself, and fills in the
/// member's product where the request names none.
/// @returns The objects that remain to be checked, or `forbidden`.
result<named_objects> admit_member(const proto::PersonRow& member,
                                   proto::Request& x);

/// Returns the tasks or the service in which a request would run code. These
/// are checked even for callers who are not members.
named_objects code_targets_of(const proto::Request& x);

/// Checks that *caller* has the access *need* to a task.
/// @param owner Empty if the cluster has no row for the task's owner.
/// @returns `forbidden` if access is denied.
result<> check_task_access(const proto::PersonRow& caller,
                           named_objects::need need, const proto::Task& x,
                           const proto::PersonRow& owner);

/// Checks that *caller* has the access *need* to a service.
/// @returns `forbidden` if access is denied.
result<> check_service_access(const proto::PersonRow& caller,
                              named_objects::need need,
                              const proto::ServiceRow& x);

/// Checks that *member* may read an object that the store has returned.
/// @returns `forbidden` if access is denied.
result<> check_object_access(const proto::PersonRow& member,
                             const proto::FileObject& x);

} // namespace coppice
