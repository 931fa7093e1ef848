// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tls/credential.hpp"

#include "runtime/os/files.hpp"
#include "runtime/os/unique_fd.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>

namespace coppice::tls {

namespace {

constexpr off_t max_credential_bytes = 64 << 10;

error file_error(const char* what, const std::filesystem::path& file) {
  return {ec::system_failure,
          what + (' ' + file.string()) + ": " + std::strerror(errno)};
}

std::filesystem::path folder_of(const std::filesystem::path& file) {
  return file.has_parent_path() ? file.parent_path() : ".";
}

/// When running as root, gives *x* to the owner of its parent folder, who is
/// the node's user.
bool hand_to_owner(const std::filesystem::path& x) {
  struct stat folder{};
  return ::geteuid() != 0 || ::stat(folder_of(x).c_str(), &folder) != 0
         || folder.st_uid == 0
         || ::lchown(x.c_str(), folder.st_uid, folder.st_gid) == 0;
}

} // namespace

std::string credential::authorities() const {
  return to_pem(issuer) + (former ? to_pem(former) : "");
}

std::string to_pem(const credential& x) {
  return private_pem(x.secret) + grant_of(x);
}

std::string grant_of(const credential& x) {
  return to_pem(x.own) + x.authorities() + (x.former ? to_pem(x.bridge) : "")
         + (x.issuer_secret ? private_pem(x.issuer_secret) : "");
}

result<credential> parse_credential(std::string_view text) {
  auto refuse
    = [](const char* why) { return error{ec::invalid_argument, why}; };
  auto secrets = read_private_keys(text);
  auto found = read_certificates(text);
  if (secrets.empty())
    return refuse("has no private key");
  if (found.size() != 2 && found.size() != 4)
    return refuse("is missing a certificate");
  secrets.resize(2);
  found.resize(4);
  credential x{secrets[0], found[0], found[1], found[2], found[3], secrets[1]};
  auto kind = x.holder().kind();
  if (kind == proto::Identity::STRANGER)
    return refuse("is not a credential of Coppice");
  if (!is_same_key(x.secret, key_of(x.own)) || !is_signed_by(x.own, x.issuer)
      || (x.former && !is_signed_by(x.bridge, x.former)))
    return refuse("has keys and certificates that do not belong together");
  if (kind == proto::Identity::MANAGER
      && !is_same_key(x.issuer_secret, key_of(x.issuer)))
    return refuse("is missing the key of the CA, which a manager needs");
  return x;
}

result<credential> load_credential(const std::filesystem::path& file) {
  struct stat info{};
  if (::stat(file.c_str(), &info) != 0 || ::access(file.c_str(), R_OK) != 0)
    return file_error("cannot read the credential", file);
  if (!S_ISREG(info.st_mode) || info.st_size > max_credential_bytes)
    return error{ec::invalid_argument, file.string() + " is not a credential"};
  if ((info.st_mode & S_IROTH) != 0)
    return error{ec::invalid_argument,
                 file.string()
                   + " has a private key, and all users can read it: chmod 600 "
                   + file.string()};
  auto text = COPPICE_TRY(read_file(file));
  auto x = parse_credential(text);
  if (!x)
    return error{x.error().code, file.string() + ' ' + x.error().message};
  return x;
}

result<> prepare_private_file(const std::filesystem::path& file) {
  auto dir = folder_of(file);
  if (::access(dir.c_str(), F_OK) != 0) {
    COPPICE_TRY(make_folders(folder_of(dir)));
    if ((::mkdir(dir.c_str(), 0700) != 0 && errno != EEXIST)
        || !hand_to_owner(dir))
      return file_error("cannot create", dir);
    COPPICE_TRY(sync_folder(folder_of(dir)));
  }
  if (::access(dir.c_str(), W_OK) != 0)
    return file_error("cannot write to", dir);
  return ok();
}

result<> save_private_file(const std::filesystem::path& file,
                           std::string_view text) {
  COPPICE_TRY(prepare_private_file(file));
  // Several clients may renew the same credential at once.
  auto next = file.string() + ".XXXXXX";
  unique_fd fd{::mkostemp(next.data(), O_CLOEXEC)};
  if (!fd)
    return file_error("cannot write", file);
  auto done = write_all(fd.get(), 0, text, next);
  if (done)
    done = sync_file(fd.get(), next);
  if (done
      && (!hand_to_owner(next) || ::rename(next.c_str(), file.c_str()) != 0))
    done = file_error("cannot replace", file);
  if (done)
    return sync_folder(folder_of(file));
  ::unlink(next.c_str());
  return done;
}

} // namespace coppice::tls
