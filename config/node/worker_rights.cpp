// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/worker_rights.hpp"

#include "config/node/private_folders.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

namespace coppice {

namespace {

/// Returns whether `close_folders` keeps *user* out of *dir*.
bool is_closed_at_start(const node_config& x, const system_user& user,
                        const std::filesystem::path& dir) {
  struct stat info{};
  return std::ranges::count(private_folders_of(x), dir) > 0
         && ::stat(dir.c_str(), &info) == 0 && info.st_uid != user.ids.uid();
}

result<system_user> load_user(const node_config& x) {
  auto refuse = [](std::string why) {
    return error{ec::invalid_argument, std::move(why)};
  };
  auto user = find_user(x.worker.user);
  if (!user)
    return user;
  if (::geteuid() != 0)
    return refuse("only a node that runs as root can run commands as another "
                  "user; with the package, run 'systemctl daemon-reload'");
  if (user.value().ids.uid() == 0)
    return refuse("that user is root, so commands could not be kept out of the "
                  "node's data; choose another user, or leave the option out");
  for (auto& dir : {x.data.dir, x.tls_folder(), x.worker.secrets})
    if (!dir.empty() && can_enter(user.value(), dir)
        && !is_closed_at_start(x, user.value(), dir))
      return refuse(x.worker.user + " can enter " + dir.string()
                    + "; make root its owner, and set its mode to 700");
  auto around = x.work_folder().parent_path();
  if (std::error_code ignored; std::filesystem::exists(around, ignored)
                               && !can_enter(user.value(), around))
    return refuse(x.worker.user + " cannot enter " + around.string()
                  + ", where tasks have their folders; give it and its parents "
                    "the mode 711 or 755");
  return user;
}

/// Returns how many processes and threads the kernel allows on this machine.
uint64_t count_process_ids() {
  uint64_t out = UINT32_MAX;
  for (auto* file :
       {"/proc/sys/kernel/pid_max", "/proc/sys/kernel/threads-max"})
    if (uint64_t limit = 0; std::ifstream{file} >> limit)
      out = std::min(out, limit);
  return out;
}

} // namespace

result<command_rights> load_rights(const node_config& x) {
  auto at = [&](const char* key, const error& why) {
    return error{ec::invalid_argument, x.where(key) + ": " + why.message};
  };
  command_rights out;
  if (!x.node.roles.worker)
    return out;
  if (!x.worker.user.empty()) {
    auto user = load_user(x);
    if (!user)
      return at("worker.user", user.error());
    out.user = std::move(user.value());
  }
  if (x.worker.run_as_owner && !out.user)
    return at("worker.run_as_owner",
              {ec::invalid_argument, "needs worker.user, for the tasks of "
                                     "people who have no account"});
  auto [first, last] = out.member_uids = x.worker.member_uids;
  if (out.user && out.user->ids.uid() >= first && out.user->ids.uid() <= last)
    return at(
      "worker.member_uids",
      {ec::invalid_argument, "must not include the uid of worker.user"});
  out.member_processes = x.worker.member_processes > 0
                           ? x.worker.member_processes
                           : count_process_ids() / 4;
  out.passed_variables = x.worker.pass_env;
  out.uses_accounts = x.worker.run_as_owner;
  out.closed_folders = {x.data.dir, x.tls_folder(), x.worker.secrets};
  auto secrets = secret_store::open(x.worker.secrets, x.data.dir / "masked");
  if (!secrets)
    return at("worker.secrets", secrets.error());
  out.secrets = std::move(secrets.value());
  return out;
}

} // namespace coppice
