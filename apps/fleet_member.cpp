// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/fleet_member.hpp"

#include "actors/links/enrolment.hpp"
#include "apps/keeper/keeper_lock.hpp"
#include "config/node/fleet_config.hpp"
#include "config/node/node_credential.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/folder_walk.hpp"
#include "runtime/os/journal.hpp"
#include "tls/invitation.hpp"
#include "worker/folders/unsaved_work.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

namespace coppice {

namespace {

/// Returns where a fleet's node keeps its own copy of the invitation.
std::filesystem::path kept_invitation_of(const node_config& x) {
  return x.tls_folder() / "invitation";
}

/// Creates the node's folder, and checks that this user owns it. In a shared
/// folder such as /var/tmp, another user may have created it first.
result<> make_home(const std::filesystem::path& dir) {
  COPPICE_TRY(make_folders(dir.parent_path()));
  if (::mkdir(dir.c_str(), 0700) != 0 && errno != EEXIST)
    return file_refusal(dir, "cannot be created", errno);
  struct stat file_info{};
  // `worker.user` must be able to pass through it.
  if (::lstat(dir.c_str(), &file_info) != 0 || !S_ISDIR(file_info.st_mode)
      || file_info.st_uid != ::geteuid() || ::chmod(dir.c_str(), 0711) != 0)
    return error{ec::conflict, dir.string() + " belongs to another user"};
  return ok();
}

} // namespace

result<> enter_fleet(const node_config& x) {
  if (has_credential(x) && x.node.join == kept_invitation_of(x))
    return ok();
  auto own = enrol_in_fleet(x, {});
  if (!own && own.error().code == ec::unreachable) {
    log::print(log::level::warn, "coppice node: " + own.error().message
                                   + "; retrying for up to two minutes");
    constexpr node_config::ms join_timeout = std::chrono::minutes{2};
    own = enrol_in_fleet(x, x.worker.lifetime.count() > 0
                              ? std::min(join_timeout, x.worker.lifetime / 2)
                              : join_timeout);
  }
  if (!own)
    return error{own.error().code,
                 x.node.join.string() + ": " + own.error().message};
  auto done = make_home(home_of(x));
  if (done)
    done = tls::save_private_file(kept_invitation_of(x),
                                  tls::encode_invitation(x.invitation));
  return done
           ? tls::save_private_file(credential_file_of(x), to_pem(own.value()))
           : done;
}

std::vector<std::string> lasting_arguments(const node_arguments& given,
                                           const node_config& x) {
  std::vector<std::string> out{"--node.id=" + x.node.id,
                               "--node.join=" + kept_invitation_of(x).string()};
  if (!given.config_file.empty())
    out.push_back("--config=" + given.config_file.string());
  for (auto& y : given.overrides)
    if (y.key != "node.id" && y.key != "node.join")
      out.push_back("--" + y.key + '=' + y.value);
  return out;
}

void leave_fleet(const node_config& x) {
  // Another process runs under the same node name, and uses the folder.
  if (is_data_folder_in_use(x.data.dir))
    return;
  if (!has_unstored_outputs(x))
    return remove_folder(home_of(x));
  remove_folder(x.tls_folder());
  log::print(log::level::warn, "coppice node: " + home_of(x).string()
                                 + " was not deleted, because it contains task "
                                   "outputs that have not been uploaded");
}

} // namespace coppice
