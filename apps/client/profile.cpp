// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/client/profile.hpp"

#include "apps/client/client.hpp"
#include "config/node/state_folder.hpp"
#include "runtime/json/proto_json.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/text/user_text.hpp"
#include "tls/credential.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <optional>
#include <string>
#include <utility>

namespace coppice {

namespace {

constexpr auto credential_variable = "COPPICE_CREDENTIAL";

std::filesystem::path path_in(const char* variable) {
  auto* value = std::getenv(variable);
  return value ? value : "";
}

std::string profile_file(const std::filesystem::path& credential) {
  return credential.string() + ".json";
}

std::string announced_file(const std::filesystem::path& credential) {
  return credential.string() + ".addresses";
}

/// Locks the folder of a profile against other writers, Python included.
/// On a file system without such locks, the last writer wins.
///
/// @returns Nothing if *how* has LOCK_NB and the lock is taken.
std::optional<unique_fd> lock_profile(const std::filesystem::path& credential,
                                      int how) {
  auto folder = credential.parent_path() / ".";
  unique_fd fd{::open(folder.c_str(), O_RDONLY | O_CLOEXEC)};
  if (::flock(fd.get(), how) != 0 && errno == EWOULDBLOCK)
    return std::nullopt;
  return fd;
}

/// Writes the profile first. If the process dies in between, the next one
/// repeats the update.
result<> write_profile(const std::filesystem::path& credential,
                       const proto::ClientProfile& x,
                       const proto::ClusterAddresses& announced) {
  COPPICE_TRY(
    tls::save_private_file(profile_file(credential), to_json(x) + '\n'));
  return tls::save_private_file(announced_file(credential),
                                to_json(announced) + '\n');
}

using address_texts = google::protobuf::RepeatedPtrField<std::string>;

struct address_change {
  const address_texts& before;
  const address_texts& after;
};

/// Keeps the order of the addresses that stay, and never leaves *xs* empty.
void change_addresses(address_texts& xs, const address_change& change) {
  auto has = [](auto& ys, auto& y) { return std::ranges::count(ys, y) != 0; };
  address_texts out;
  for (auto& x : xs)
    if (has(change.after, x) || !has(change.before, x))
      *out.Add() = x;
  for (auto& x : change.after)
    if (!has(out, x))
      *out.Add() = x;
  if (!out.empty())
    xs = std::move(out);
}

} // namespace

std::filesystem::path client_credential_file() {
  if (auto named = path_in(credential_variable); !named.empty())
    return named;
  auto settings = path_in("XDG_CONFIG_HOME");
  if (auto home = path_in("HOME"); settings.empty() && !home.empty())
    settings = home / ".config";
  return settings.empty() ? settings : settings / "coppice" / "credential.pem";
}

std::filesystem::path find_client_credential() {
  auto file = client_credential_file();
  if (!path_in(credential_variable).empty()
      || ::access(file.c_str(), F_OK) == 0)
    return file;
  file = own_credential_file();
  return ::access(file.c_str(), F_OK) == 0 ? file : "";
}

result<proto::ClientProfile>
load_profile(const std::filesystem::path& credential) {
  proto::ClientProfile out;
  auto file = profile_file(credential);
  if (std::error_code ignored;
      credential.empty() || !std::filesystem::exists(file, ignored))
    return out;
  auto text = COPPICE_TRY(read_file(file));
  text = COPPICE_TRY(read_user_text(std::move(text), file));
  if (auto read = from_json(text, out); !read)
    return error{ec::invalid_argument, file + ": " + read.error().message};
  return out;
}

result<> save_profile(const std::filesystem::path& credential,
                      const proto::ClientProfile& x,
                      const proto::ClusterAddresses& announced) {
  auto lock = lock_profile(credential, LOCK_EX);
  return write_profile(credential, x, announced);
}

proto::ClusterAddresses
load_announced(const std::filesystem::path& credential) {
  proto::ClusterAddresses out;
  auto bytes = read_file(announced_file(credential));
  return bytes && from_json(bytes.value(), out) ? out
                                                : proto::ClusterAddresses{};
}

bool may_replace(const proto::ClusterAddresses& known,
                 const proto::ClusterAddresses& x) {
  return known.cluster_id() == 0
         || (x.cluster_id() == known.cluster_id()
             && (x.lineage() != known.lineage() || x.index() >= known.index()));
}

void update_profile(const std::filesystem::path& credential,
                    const proto::ClusterAddresses& x) {
  // A rename would also replace a link, or a file that is read-only.
  struct stat file = {};
  if (::lstat(profile_file(credential).c_str(), &file) != 0
      || !S_ISREG(file.st_mode) || (file.st_mode & S_IWUSR) == 0
      || file.st_uid != ::geteuid())
    return;
  auto lock = lock_profile(credential, LOCK_EX | LOCK_NB);
  auto profile = load_profile(credential);
  auto known = load_announced(credential);
  if (!lock || !profile || !may_replace(known, x))
    return;
  auto& out = profile.value();
  change_addresses(*out.mutable_managers(), {known.managers(), x.managers()});
  change_addresses(*out.mutable_urls(), {known.urls(), x.urls()});
  // After a failure, the next command tries again.
  static_cast<void>(write_profile(credential, out, x));
}

} // namespace coppice
