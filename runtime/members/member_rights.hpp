// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What a member may ask. The DIRECTORY applies these rules to each request,
// whichever way it came.

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"

#include <string>
#include <vector>

namespace coppice {

/// What a request names, and must be looked up before it may go on.
struct named_objects {
  enum need {
    /// The tasks must be in a product of the member.
    to_read,
    /// They must be the member's own.
    to_stop,
    /// The member must also still have their product and account.
    to_change,
    /// If they run under a uid of their own, that must be the caller's.
    to_run_code,
  };

  need tasks_are = to_read;
  std::vector<std::string> tasks{};

  /// A product of the member must have stored them.
  std::vector<std::string> trees{};

  /// Checked like *tasks*; empty if there is none.
  std::string service{};
};

/// Checks what a request shows by itself, and fills in the member's product
/// where it names none.
/// @returns `forbidden`
result<named_objects> admit_member(const proto::PersonRow& member,
                                   proto::Request& x);

/// Returns what a request of somebody else would run code in.
named_objects code_targets_of(const proto::Request& x);

/// @param owner Empty if the cluster has no row for the task's owner.
/// @returns `forbidden`
result<> check_task_access(const proto::PersonRow& caller,
                           named_objects::need need, const proto::Task& x,
                           const proto::PersonRow& owner);

/// @returns `forbidden`
result<> check_service_access(const proto::PersonRow& caller,
                              named_objects::need need,
                              const proto::ServiceRow& x);

/// Checks an object that the store has returned.
/// @returns `forbidden`
result<> check_object_access(const proto::PersonRow& member,
                             const proto::FileObject& x);

} // namespace coppice
