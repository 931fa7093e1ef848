// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/setup/former_node.hpp"

#include "apps/cli/task_pages.hpp"
#include "apps/commands/setup/node_launch.hpp"
#include "apps/keeper/keeper_lock.hpp"
#include "config/node/data_folder.hpp"
#include "config/node/state_folder.hpp"
#include "runtime/os/command_rights.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/other_programs.hpp"
#include "runtime/text/printable.hpp"

#include <unistd.h>

#include <cerrno>

namespace coppice {

namespace {

bool has_unfinished_tasks() {
  client own{{}};
  auto reply = own.ask(unfinished_tasks());
  return !reply || reply.value().has_error()
         || !reply.value().list().tasks().empty();
}

/// Returns whether the service's single node may have unfinished tasks,
/// services or triggers. Starts the node, so that it can answer.
bool has_ongoing_work(const node_site& site) {
  if (!is_data_folder(site.data))
    return false;
  if (!run_to_success({"systemctl", "start", "coppice"})
      || has_unfinished_tasks())
    return true;
  client own{{}};
  proto::Request request;
  request.mutable_services();
  auto services = own.ask(request);
  request.mutable_triggers();
  auto triggers = own.ask(request);
  return !services || !services.value().has_services()
         || services.value().services().services_size() > 0 || !triggers
         || !triggers.value().has_triggers()
         || triggers.value().triggers().triggers_size() > 0;
}

std::string unused_suffix(const node_config& x) {
  auto is_used
    = [](const std::string& path) { return ::access(path.c_str(), F_OK) == 0; };
  std::string out = ".before-join";
  for (auto n = 2; is_used(x.data.dir.string() + out)
                   || is_used(x.tls_folder().string() + out);
       ++n)
    out = ".before-join-" + std::to_string(n);
  return out;
}

} // namespace

result<> check_former_node(const node_site& site, const node_config& next) {
  if (!is_data_folder_in_use(next.data.dir)
      || (site.is_service && !has_unfinished_tasks()))
    return ok();
  return error{
    ec::conflict,
    std::string{"a single node runs on this machine, and its tasks "
                "do not move to the cluster; stop it with '"}
      + (site.is_service ? "systemctl stop coppice" : "coppice stop --wait")
      + "', then repeat the command"};
}

std::string choose_worker_user(const node_site& site, bool keeps_data) {
  constexpr auto account = "coppice-task";
  if (site.config && !site.is_replaceable)
    return site.config->worker.user;
  return site.is_service && find_user(account)
             && !(keeps_data && has_ongoing_work(site))
           ? account
           : "";
}

result<> set_former_node_aside(context& ctx, const node_site& site,
                               const node_config& next) {
  if (site.is_service)
    COPPICE_TRY(run_to_success({"systemctl", "stop", "coppice"}));
  auto suffix = unused_suffix(next);
  auto own = own_credential_file().string();
  for (auto& path :
       {next.data.dir.string(), next.tls_folder().string(), own + ".json", own})
    if (::rename(path.c_str(), (path + suffix).c_str()) != 0) {
      if (errno != ENOENT)
        return file_refusal(path, "cannot be renamed", errno);
    } else if (path == next.data.dir) {
      ctx.out << "the data of this machine's single node is kept in "
              << printable(path + suffix) << '\n';
    }
  return ok();
}

} // namespace coppice
