// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/client/profile.hpp"

#include "apps/client/client.hpp"
#include "config/node/state_folder.hpp"
#include "runtime/json/proto_json.hpp"
#include "runtime/os/files.hpp"
#include "runtime/text/text_decoder.hpp"
#include "tls/credential.hpp"

#include <unistd.h>

#include <cstdlib>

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
  auto text = read_file(file);
  if (!text)
    return text.error();
  if (auto read = from_json(decode_lines(text.value()), out); !read)
    return error{ec::invalid_argument, file + ": " + read.error().message};
  return out;
}

result<> save_profile(const std::filesystem::path& credential,
                      const proto::ClientProfile& x) {
  return tls::save_private_file(profile_file(credential), to_json(x) + '\n');
}

} // namespace coppice
