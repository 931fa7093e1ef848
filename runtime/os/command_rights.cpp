// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/command_rights.hpp"

#include "runtime/text/spelling.hpp"

#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>

#include <algorithm>
#include <vector>

namespace coppice {

result<system_user> find_user(const std::string& name) {
  passwd entry{};
  passwd* found = nullptr;
  std::vector<char> room(size_t{64} << 10);
  ::getpwnam_r(name.c_str(), &entry, room.data(), room.size(), &found);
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
    struct stat facts {};
    if (::stat((at /= step).c_str(), &facts) != 0)
      return false;
    auto is_member = std::ranges::count(user.ids.groups(), facts.st_gid) > 0;
    // An owner can change the mode.
    if (facts.st_uid != user.ids.uid()
        && (facts.st_mode & (is_member ? S_IXGRP : S_IXOTH)) == 0)
      return false;
  }
  return !err;
}

result<> add_rights(const command_rights& rights, const secret_list& wanted,
                    proto::StartCommand& to) {
  if (!rights.user && wanted.empty())
    return ok();
  // Later entries win, so the spec may change those of the user.
  auto own = std::move(*to.mutable_environment());
  to.clear_environment();
  auto add = [&](const std::string& name, const std::string& value) {
    auto& x = *to.add_environment();
    x.set_name(name);
    x.set_value(value);
  };
  if (auto& user = rights.user) {
    *to.mutable_user() = user->ids;
    add("HOME", user->home);
    add("USER", user->name);
    add("LOGNAME", user->name);
  }
  for (auto& name : wanted) {
    if (!rights.secrets)
      return error{ec::not_found, "this node has no secret " + name};
    auto text = rights.secrets->hand_out(name);
    if (!text)
      return text.error();
    add(name, text.value());
  }
  to.mutable_environment()->MergeFrom(own);
  return ok();
}

} // namespace coppice
