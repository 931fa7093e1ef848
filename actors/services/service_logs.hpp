// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/messages.hpp"
#include "actors/observed.hpp"
#include "runtime/error.hpp"
#include "runtime/os/secret_store.hpp"
#include "runtime/service/local_services.hpp"

#include <filesystem>
#include <string>

// The files with the output of process services.

namespace coppice {

/// Returns the log folder for a member's services. Each member has a separate
/// one, and so cannot read the output of another user's earlier service of the
/// same name.
/// @param member The member's number, as in `RunAs`; 0 for other users.
inline std::filesystem::path
service_log_folder(const std::filesystem::path& all, uint32_t member) {
  return member == 0 ? all : all / ("member-" + std::to_string(member));
}

std::filesystem::path service_log_file(const std::filesystem::path& folder,
                                       const service_instance& who);

/// Makes the folder of *file* before a start, and rotates the file if it is
/// large: it becomes FILE.1, which becomes FILE.2.
/// @returns The offset at which the new output will begin.
result<uint64_t> prepare_service_log(const std::filesystem::path& file);

/// Returns the last lines of *file* after the offset *from*, joined into one.
std::string end_of_service_log(const std::filesystem::path& file, uint64_t from,
                               const secret_store_ptr& secrets = nullptr);

/// Answers a request for the output in *folder*.
result<proto::ServiceLogReply>
read_service_logs(const std::filesystem::path& folder,
                  const proto::ServiceLogRequest& x,
                  const secret_store_ptr& secrets = nullptr);

/// The state of SERVICE_LOGS.
struct service_logs_state {
  explicit service_logs_state(api_actor::pointer) {}

  static constexpr const char* name = "service_logs";
};

/// Calls `read_service_logs`; needs a thread of its own.
/// @param self The actor itself.
api_actor::behavior_type
service_logs(observed_pointer<api_actor, service_logs_state> self,
             std::filesystem::path folder, secret_store_ptr secrets);

} // namespace coppice
