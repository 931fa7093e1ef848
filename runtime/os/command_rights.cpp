// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/command_rights.hpp"

#include "runtime/text/spelling.hpp"

#include <grp.h>
#include <pwd.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <vector>

namespace coppice {

namespace {

/// Uids below this belong to system accounts, and so does that of `nobody`.
constexpr uid_t first_person_uid = 1'000;
constexpr uid_t nobody_uid = 65'534;

/// The node's variables that commands of another user inherit, as listed in
/// docs/reference/task-protocol.md. No pattern may match a password or token.
constexpr std::array usual_variables{
  // Paths.
  "*PATH", "JAVA_HOME", "TMPDIR",
  // Locale.
  "LANG", "LANGUAGE", "LC_*", "TZ", "TZDIR",
  // Proxies and certificates.
  "*_proxy", "*_PROXY", "SSL_CERT_*", "*_CA_BUNDLE", "NODE_EXTRA_CA_CERTS",
  // GPUs.
  "*_VISIBLE_DEVICES", "CUDA_*", "HIP_*", "HSA_*",
  // Networks.
  "NCCL_*", "GLOO_*", "UCX_*", "FI_*", "OMPI_MCA_*", "I_MPI_*",
  // Runtimes.
  "*_NUM_THREADS", "PYTHONUNBUFFERED"};

result<system_user> find_account(const command_rights& node,
                                 const std::string& name) {
  auto user = find_user(name);
  if (!user)
    return user;
  auto refuse = [&](const std::string& why) {
    return error{ec::invalid_argument, "the account " + name + ' ' + why};
  };
  auto& ids = user.value().ids;
  if (ids.uid() < first_person_uid || ids.uid() == nobody_uid || ids.gid() == 0
      || std::ranges::count(ids.groups(), 0u) > 0)
    return refuse("is one of the system, or is in the group of root");
  if (ids.uid() == node.user->ids.uid()
      || (ids.uid() >= node.member_uids.first
          && ids.uid() <= node.member_uids.last))
    return refuse("has the uid of worker.user, or one of worker.member_uids");
  for (auto& dir : node.closed_folders)
    if (can_enter(user.value(), dir))
      return refuse("can enter " + dir.string());
  return user;
}

result<system_user> make_member_user(const command_rights& node,
                                     const proto::RunAs& who) {
  auto [first, last] = node.member_uids;
  if (who.member() > last - first + 1)
    return error{ec::invalid_argument,
                 "worker.member_uids has no uid for member " + who.owner()
                   + ", who is number " + std::to_string(who.member())};
  auto uid = first + who.member() - 1;
  passwd entry{};
  passwd* found = nullptr;
  std::vector<char> buffer(size_t{64} << 10);
  ::getpwuid_r(uid, &entry, buffer.data(), buffer.size(), &found);
  if (found)
    return error{ec::invalid_argument,
                 "the account " + std::string{entry.pw_name}
                   + " has a uid of worker.member_uids; choose another range"};
  system_user out{who.owner(), "", {}};
  out.ids.set_uid(uid);
  out.ids.set_gid(uid);
  // sudo and crontab would take the member for an account of the same name.
  out.ids.set_made_up_name(find_user(who.owner())
                             ? who.owner() + '-' + std::to_string(uid)
                             : who.owner());
  return out;
}

/// Sets the file system ids of the calling thread. Uses the raw system call for
/// the groups, because libc would change all threads.
void set_file_ids(const proto::CommandUser& x) {
  const std::vector<gid_t> groups{x.groups().begin(), x.groups().end()};
  ::syscall(SYS_setgroups, groups.size(), groups.data());
  ::setfsgid(x.gid());
  ::setfsuid(x.uid());
}

} // namespace

result<std::string> command_rights::secret(const std::string& name) const {
  auto own = product + '/' + name;
  auto has = [&](auto& x) { return secrets && secrets->names().contains(x); };
  if (has(own))
    return secrets->hand_out(own);
  if (secrets && member == 0 && secrets->has_folder())
    return secrets->hand_out(name);
  return error{ec::not_found,
               "this node has no secret " + (member != 0 ? own : name)};
}

result<command_rights> rights_for(command_rights node, const proto::RunAs& who,
                                  std::string product) {
  node.product = std::move(product);
  node.member = who.member();
  auto has_account = node.uses_accounts && !who.account().empty();
  if (node.member == 0 && !has_account)
    return node;
  if (!node.user)
    return error{ec::invalid_argument,
                 "this node has no worker.user, so it runs no work of members"};
  node.user = COPPICE_TRY(has_account ? find_account(node, who.account())
                                      : make_member_user(node, who));
  node.is_apart = true;
  return node;
}

acting_as::acting_as(const std::optional<system_user>& user) {
  // An invalid id changes nothing, and returns the current one.
  auto uid = static_cast<uid_t>(::setfsuid(static_cast<uid_t>(-1)));
  if (::geteuid() != 0 || (!user && uid == 0))
    return;
  before_.emplace().set_uid(uid);
  before_->set_gid(static_cast<gid_t>(::setfsgid(static_cast<gid_t>(-1))));
  std::vector<gid_t> groups(static_cast<size_t>(::getgroups(0, nullptr)));
  if (::getgroups(static_cast<int>(groups.size()), groups.data()) > 0)
    before_->mutable_groups()->Add(groups.begin(), groups.end());
  set_file_ids(user ? user->ids : proto::CommandUser{});
}

acting_as::~acting_as() {
  if (before_)
    set_file_ids(*before_);
}

result<system_user> find_user(const std::string& name) {
  passwd entry{};
  passwd* found = nullptr;
  std::vector<char> buffer(size_t{64} << 10);
  ::getpwnam_r(name.c_str(), &entry, buffer.data(), buffer.size(), &found);
  if (!found)
    return error{ec::not_found, "there is no user " + in_quotes(name)};
  system_user out{name, entry.pw_dir, {}};
  out.ids.set_uid(entry.pw_uid);
  out.ids.set_gid(entry.pw_gid);
  auto count = 65'536;
  std::vector<gid_t> groups(static_cast<size_t>(count));
  ::getgrouplist(name.c_str(), entry.pw_gid, groups.data(), &count);
  out.ids.mutable_groups()->Add(groups.begin(), groups.begin() + count);
  return out;
}

bool can_enter(const system_user& user, const std::filesystem::path& dir) {
  std::error_code err;
  std::filesystem::path at;
  for (auto& step : std::filesystem::canonical(dir, err)) {
    struct stat info{};
    if (::stat((at /= step).c_str(), &info) != 0)
      return false;
    auto is_member = std::ranges::count(user.ids.groups(), info.st_gid) > 0;
    // An owner can change the mode.
    if (info.st_uid != user.ids.uid()
        && (info.st_mode & (is_member ? S_IXGRP : S_IXOTH)) == 0)
      return false;
  }
  return !err;
}

result<> add_rights(const command_rights& rights, const secret_list& wanted,
                    proto::StartCommand& to) {
  if (!rights.user && wanted.empty())
    return ok();
  // Later entries win, so the spec can override HOME, USER and LOGNAME.
  auto own = std::move(*to.mutable_environment());
  to.clear_environment();
  auto add = [&](const std::string& name, const std::string& value) {
    auto& x = *to.add_environment();
    x.set_name(name);
    x.set_value(value);
  };
  if (auto& user = rights.user) {
    auto& ids = *to.mutable_user() = user->ids;
    for (const auto* name : usual_variables)
      ids.add_inherits(name);
    for (const auto& name : rights.passed_variables)
      ids.add_inherits(name);
    ids.set_hides_others(rights.member != 0);
    if (rights.member != 0)
      to.mutable_limits()->set_processes(rights.member_processes);
    add("HOME", user->home.empty() ? to.working_folder() : user->home);
    // A shell would leave what was typed among the task's files.
    if (user->home.empty())
      add("HISTFILE", "");
    add("USER", user->name);
    add("LOGNAME", user->name);
  }
  for (auto& name : wanted) {
    auto text = COPPICE_TRY(rights.secret(name));
    add(name, text);
  }
  to.mutable_environment()->MergeFrom(own);
  return ok();
}

} // namespace coppice
